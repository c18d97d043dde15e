namespace Quorum.Managed.Tests;

public sealed class ConfigVersionsTests : RecordedCmapFixture
{
    private static readonly string[] Announced =
        ["runtime.members.1.config_version=2", "runtime.members.2.config_version=1"];

    [TestCase("totem.config_version=2", ExpectedResult = true)]
    [TestCase("totem.config_version=3", ExpectedResult = false)]
    [TestCase(ExpectedResult = false)]
    public async Task<bool> Versions_are_compared_only_if_this_node_has_announced_its_own(params string[] file) =>
        (await ReadAsync("two", [.. Announced, .. file])).Versions is not null;

    [Test]
    public async Task Versions_from_before_a_refused_reload_are_not_kept()
    {
        _ = await ReadAsync("three", [.. Announced, "totem.config_version=2"]);

        Assert.That((await ReadAsync("three-refused-without-node3")).Versions, Is.Null);
    }
}
