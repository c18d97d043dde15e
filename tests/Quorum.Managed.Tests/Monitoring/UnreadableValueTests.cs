using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>A value of an unexpected type in cmap ends nothing, and is never a sign that all is well.</summary>
public sealed class UnreadableValueTests : EvaluatorFixture
{
    private const string StallEnd = "stats.schedmiss.0.timestamp";

    private static readonly CmapValue[] OddValues =
    [
        CmapValue.Of("many"), new(CmapValueType.F64, "1"), new(CmapValueType.I32, "-1"),
        new(CmapValueType.Binary, "00"),
    ];

    private static readonly string[] KeysOfVotes =
    [
        "nodelist.node.2.nodeid", "nodelist.node.2.quorum_votes", "quorum.two_node", "quorum.expected_votes",
        "quorum.auto_tie_breaker", "quorum.device.model",
    ];

    private RecordedCmap _cmap = null!;

    [SetUp]
    public void StartCmap()
    {
        _cmap = new();
        _cmap.Show("three");
    }

    [TearDown]
    public void StopCmap() => _cmap.Dispose();

    [Test]
    public async Task Unreadable_record_of_stalls_is_neither_empty_nor_missing(
        [Values(StallEnd, "stats.srp.operational_entered")] string key,
        [ValueSource(nameof(OddValues))] CmapValue value)
    {
        _cmap.Set(key, value);
        await AssertStallIsUnreadableAsync(key);
    }

    [Test]
    public async Task Stall_without_a_readable_length_is_not_taken_for_a_short_one()
    {
        _cmap.Set(StallEnd, CmapValue.Of(1_800_000_000_000ul));
        _cmap.Set("stats.schedmiss.0.delay", CmapValue.Of("long"));
        await AssertStallIsUnreadableAsync("stats.schedmiss.0.delay");
    }

    [Test]
    public async Task Stall_at_an_impossible_time_is_not_taken_for_none()
    {
        _cmap.Set(StallEnd, CmapValue.Of(ulong.MaxValue));
        await AssertStallIsUnreadableAsync(StallEnd);
    }

    [Test]
    public async Task Unreadable_counter_fails_the_reading_and_keeps_the_connection()
    {
        _cmap.Set("stats.srp.commit_entered", CmapValue.Of("many"));
        using DaemonRecords records = new(_cmap.Options, Wait.Bound);
        await Assert.ThatAsync(
            async () => await records.ReadTokenAsync(CancellationToken.None), Throws.InstanceOf<QuorumException>());

        // This service accepts only one connection.
        Assert.That((await records.ReadConfigurationAsync(true, CancellationToken.None)).Timing, Is.Not.Null);
    }

    [Test]
    public async Task Unreadable_timeout_costs_only_the_lease([ValueSource(nameof(OddValues))] CmapValue value)
    {
        _cmap.Set("runtime.config.totem.consensus", value);
        DaemonConfiguration read = await ReadAsync(All);
        Assert.That(read.Timing, Is.Null);
        Assert.That(Judge(read, Options, All).FencingToken, Is.Not.Null);
    }

    [Test]
    public async Task Unreadable_votes_give_no_lease_and_no_fencing_token([ValueSource(nameof(KeysOfVotes))] string key)
    {
        _cmap.Set(key, new CmapValue(CmapValueType.F64, "1"));
        DaemonConfiguration read = await ReadAsync(Nodes(1, 2));

        QuorumSnapshot leased = Judge(read, Options with { Assurance = QuorumAssurance.Leased }, Nodes(1, 2));
        Assert.That(leased.UnknownReason, Is.EqualTo(QuorumUnknownReason.LeaseUnavailable));
        Assert.That(leased.Error?.Message, Does.Contain(key).And.Not.Contain("refused"));

        QuorumSnapshot live = Judge(read, Options, All);
        Assert.That((live.IsQuorate, live.FencingToken), Is.EqualTo((true, (ulong?)null)));
        Assert.That(live.Error?.Message, Does.Contain(key));
    }

    [TestCase("quorum.two_node=yes")]
    [TestCase("quorum.two_node=1 runtime.votequorum.two_node=1 nodelist.node.2.nodeid=third")]
    [TestCase("runtime.votequorum.ev_barrier=765 nodelist.node.2.quorum_votes=many")]
    [TestCase("runtime.votequorum.ev_barrier=many")]
    public async Task Unreadable_value_that_may_hide_a_mistaken_quorum_makes_it_unknown(string edits)
    {
        _cmap.Edit(edits.Split(' '));
        QuorumSnapshot now = Judge(await ReadAsync(Nodes(1)), Options, Nodes(1));
        Assert.That(now.UnknownReason, Is.EqualTo(QuorumUnknownReason.NotExclusive));
        Assert.That(now.Error?.Message, Does.Contain(edits.Split(' ')[^1].Split('=')[0]));
    }

    [Test]
    public async Task Single_question_does_not_take_an_unreadable_two_node_for_none()
    {
        _cmap.Edit(["quorum.two_node=yes"]);
        QuorumSnapshot now = Judge(await ReadAsync(Third, asksOnce: true), Options with { AsksOnce = true }, Third);
        Assert.That(now.UnknownReason, Is.EqualTo(QuorumUnknownReason.NotExclusive));
    }

    [Test]
    public async Task Unreadable_value_does_not_stop_a_majority_that_corosync_counts_right()
    {
        _cmap.Edit(["nodelist.node.2.quorum_votes=many"]);
        Assert.That(Judge(await ReadAsync(Nodes(1, 2)), Options, Nodes(1, 2)).IsQuorate);
    }

    [Test]
    public async Task Names_are_read_beside_unreadable_values([ValueSource(nameof(KeysOfVotes))] string key)
    {
        _cmap.Set(key, new CmapValue(CmapValueType.F64, "1"));
        await using CmapConnection cmap = await CmapConnection.ConnectAsync(_cmap.Options);
        ClusterConfiguration read =
            await new ConfigurationReader(ConfigurationDetail.Names).ReadAsync(cmap, CancellationToken.None);
        Assert.That(read.Nodes[new NodeId(1)].Name, Is.EqualTo("node1"));
    }

    private async Task AssertStallIsUnreadableAsync(string key)
    {
        using DaemonRecords records = new(_cmap.Options, Wait.Bound);
        await Assert.ThatAsync(
            async () => await records.ReadStallAsync(CancellationToken.None),
            Throws.InstanceOf<QuorumException>().With.Message.Contains(key));
    }

    private async Task<DaemonConfiguration> ReadAsync(NodeList members, bool asksOnce = false)
    {
        using DaemonRecords records = new(_cmap.Options, Wait.Bound, readsVotes: !asksOnce) { Members = () => members };
        return await records.ReadConfigurationAsync(onlyTiming: false, CancellationToken.None);
    }

    private QuorumSnapshot Judge(DaemonConfiguration read, QuorumMonitorOptions options, NodeList members)
    {
        QuorumEvaluator evaluator = new(options, Time);
        evaluator.Connected(Time.Now());
        evaluator.Notified(new QuorumChanged(true, A, members), Time.Now());
        evaluator.ConfigurationRead(read with { Notifications = evaluator.Notifications });
        evaluator.Answered(true, Time.Now(), evaluator.Notifications);
        return evaluator.Snapshot;
    }
}
