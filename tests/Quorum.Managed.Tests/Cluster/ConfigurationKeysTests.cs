namespace Quorum.Managed.Tests;

// Settings as people type them. The expected values are what real daemons made of them.
public sealed class ConfigurationKeysTests : RecordedCmapFixture
{
    [TestCase("2 1", "2 1")]
    [TestCase("2\t1", "2 1")]
    [TestCase("02   01", "2 1")]
    [TestCase("2 1 # not 3", "2 1")]
    [TestCase("2+1", "2 1")]
    [TestCase("2, 1", "2")]
    [TestCase("2,1", "2")]
    [TestCase("2\u00a01", "2")]
    [TestCase("2#node2", "2")]
    [TestCase("+2", "2")]
    [TestCase("2 + 1", "2")]
    [TestCase("2 0 1", "2")]
    [TestCase("9 1", "9 1")]
    [TestCase("-1 1", "4294967295 1")]
    [TestCase("4294967297", "1")]
    [TestCase("0 1", "")]
    [TestCase("", "")]
    [TestCase("node2", "")]
    [TestCase("\"2 1\"", "")]
    [TestCase("Highest", "")]
    [TestCase("highest\u00a0", "")]
    [TestCase("lowest # 1", "")]
    public async Task Explanation_has_the_list_of_corosync_and_a_lease_only_its_first_node(string text, string ids)
    {
        ClusterConfiguration read = await ReadAsync("tie_breaker", $"quorum.auto_tie_breaker_node={text}");

        Assert.That(string.Join(' ', read.Settings!.TieBreaker.Ids), Is.EqualTo(ids));
        Assert.That($"{read.Votes!.TieBreaker}", Is.EqualTo(ids.Split(' ')[0]));
    }

    [TestCase(0, false)]
    [TestCase(1, true)]
    [TestCase(2, true)]
    public async Task Each_number_but_zero_turns_an_option_on(int value, bool isOn)
    {
        Assert.That((await ReadAsync("two", $"quorum.two_node={value}")).Votes!.IsTwoNode, Is.EqualTo(isOn));
        Assert.That(
            (await ReadAsync("two", $"quorum.auto_tie_breaker={value}")).Votes!.TieBreaker.HasValue, Is.EqualTo(isOn));
    }

    [Test]
    public async Task Empty_model_is_no_device() =>
        Assert.That((await ReadAsync("three", "quorum.device.model=")).Votes!.HasDevice, Is.False);

    [TestCase("off", ExpectedResult = false)]
    [TestCase("Off", ExpectedResult = false)]
    [TestCase("no", ExpectedResult = false)]
    [TestCase("0", ExpectedResult = false)]
    [TestCase("yes", ExpectedResult = true)]
    [TestCase("Sync", ExpectedResult = true)]
    public async Task<bool> Heuristics_are_off_in_each_spelling_that_the_device_accepts(string mode) =>
        (await ReadAsync("device", $"quorum.device.heuristics.mode={mode}")).Settings!.HasHeuristics;
}
