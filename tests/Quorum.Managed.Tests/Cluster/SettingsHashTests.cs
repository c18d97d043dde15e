namespace Quorum.Managed.Tests;

public sealed class SettingsHashTests : RecordedCmapFixture
{
    [TestCase("three", "runtime.config.totem.token=3001")]
    [TestCase("three", "runtime.config.totem.consensus=3601")]
    [TestCase("three", "nodelist.node.2.nodeid=4")]
    [TestCase("three", "nodelist.node.3.nodeid=4", "nodelist.node.3.quorum_votes=0")]
    [TestCase("weighted", "nodelist.node.0.quorum_votes", "nodelist.node.1.quorum_votes=3")]
    [TestCase("four", "quorum.auto_tie_breaker=1")]
    [TestCase("tie_breaker", "quorum.auto_tie_breaker_node=lowest")]
    [TestCase("tie_breaker", "quorum.auto_tie_breaker_node=Highest")]
    [TestCase("device", "quorum.device.model")]
    [TestCase("device", "quorum.device.votes=2")]
    public async Task Setting_that_a_lease_needs_changes_it(string recording, params string[] edits) =>
        Assert.That((await ReadAsync(recording, edits)).Hash, Is.Not.Null.And.Not.EqualTo(await HashAsync(recording)));

    [TestCase("three", "nodelist.node.0.quorum_votes=1", "quorum.expected_votes=3", "quorum.auto_tie_breaker=0")]
    [TestCase("three", "nodelist.node.0.nodeid=3", "nodelist.node.2.nodeid=1")]
    [TestCase("three", "nodelist.node.0.name=db1", "logging.debug=on", "totem.config_version=7")]
    [TestCase("three", "runtime.votequorum.ev_barrier=1", "runtime.members.3.status=left")]
    [TestCase("four", "quorum.auto_tie_breaker_node=highest")]
    [TestCase("tie_breaker", "quorum.auto_tie_breaker_node=04")]
    public async Task Spelling_and_other_keys_do_not_change_it(string recording, params string[] edits) =>
        Assert.That((await ReadAsync(recording, edits)).Hash, Is.EqualTo(await HashAsync(recording)));

    [TestCase("three", "runtime.config.totem.token")]
    [TestCase("three", "runtime.config.totem.consensus")]
    [TestCase("three-refused-without-node3")]
    public async Task It_is_absent_if_a_setting_cannot_be_read(string recording, params string[] edits) =>
        Assert.That((await ReadAsync(recording, edits)).Hash, Is.Null);

    [Test]
    public async Task After_a_refused_reload_it_has_the_remembered_votes_and_the_running_timeouts()
    {
        const string Longer = "runtime.config.totem.token=9000";
        uint? running = (await ReadAsync("three", Longer)).Hash;
        _ = await ReadAsync("three");

        Assert.That((await ReadAsync("three-refused-without-node3", Longer)).Hash, Is.EqualTo(running));
    }

    private async Task<uint> HashAsync(string recording) => (await ReadAsync(recording)).Hash!.Value;
}
