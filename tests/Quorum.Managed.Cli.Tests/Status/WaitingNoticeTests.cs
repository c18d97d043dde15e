using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

// What stderr says while quorum is awaited.
public sealed class WaitingNoticeTests
{
    [Test]
    public async Task Wait_says_why_it_waits_and_says_it_again_when_the_reason_changes()
    {
        string endpoint = "abstract:quorum-test-" + Guid.NewGuid().ToString("N");
        await using NodeProcess wait = CommandProcess.Start("wait", "--endpoint", endpoint);
        await Wait.UntilAsync(() => Lines(wait).Length == 1, "a line");
        Assert.That(
            Lines(wait)[0],
            Does.StartWith("quorum: still waiting for quorum: there is no connection to corosync. Nobody listens"));

        await using QuorumSimulator simulator = QuorumSimulator.Start(new()
        {
            Address = QuorumEndpoint.Parse(endpoint).Addresses[0],
        });
        simulator.Cluster.Partition([1], [2, 3]);
        await Wait.UntilAsync(
            () => Lines(wait)[^1].Contains("this node is not quorate (ring 1.", StringComparison.Ordinal),
            "the new reason");

        simulator.Cluster.Heal();
        CommandResult end = await wait.WaitAsync(Wait.Bound);
        Assert.That(end.ExitCode, Is.Zero, end.Error);
    }

    // The message names the random folder of each connection.
    [Test]
    [Category(Lane.Slow)]
    public async Task Reason_whose_text_changes_at_each_attempt_is_reported_once()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        string empty = Directory.CreateTempSubdirectory("quorum-test-").FullName;
        CommandRun run = await GrowingLimit.RunAsync(
            TimeSpan.FromSeconds(5),
            limit => CommandRun.InvokeAsync(
                "wait", "--endpoint", simulator.Endpoint, "--shm-dir", empty, "--timeout", $"{limit.TotalSeconds}s"),
            run => NamesFolder(run).Contains(true));
        Directory.Delete(empty);

        // If the first attempt is slow, a line without its error comes first.
        Assert.That(NamesFolder(run), Has.Member(true).And.Unique, run.Error);

        IEnumerable<bool> NamesFolder(CommandRun run) => run.Error.Split('\n')
            .Where(static line => line.Contains("still waiting"))
            .Select(line => line.Contains(empty));
    }

    [Test]
    public void Codes_of_a_failure_make_the_reason_and_not_its_text()
    {
        Assert.That(Failed(2, "folder 1"), Is.EqualTo(Failed(2, "folder 2")));
        Assert.That(Failed(2, "folder"), Is.Not.EqualTo(Failed(24, "folder")));

        static StateReason Failed(int errno, string text) => StateReason.Of(new QuorumSnapshot
        {
            State = QuorumState.Unknown,
            UnknownReason = QuorumUnknownReason.Disconnected,
            Error = new QuorumConnectException(default, errno, Ipc.IpcStage.Map, text),
        });
    }

    [Test]
    public void Reason_of_a_quorate_node_is_none() =>
        Assert.That(WaitingReason.Of(new QuorumSnapshot { State = QuorumState.Quorate }), Is.Null);

    [TestCase(QuorumUnknownReason.Settling, "may be outdated")]
    [TestCase(QuorumUnknownReason.Stale, "no recent answer")]
    [TestCase(QuorumUnknownReason.Starting, "has not answered yet")]
    [TestCase(QuorumUnknownReason.Disconnected, "there is no connection")]
    public void Reason_of_an_unknown_state_says_what_is_missing(QuorumUnknownReason reason, string text) =>
        Assert.That(
            WaitingReason.Of(new QuorumSnapshot { State = QuorumState.Unknown, UnknownReason = reason })!.Text,
            Does.Contain(text));

    [Test]
    public void Normal_wait_for_a_lease_casts_no_doubt_on_corosync()
    {
        QuorumSnapshot settling = new() { State = QuorumState.Unknown, UnknownReason = QuorumUnknownReason.Settling };
        Assert.That(
            WaitingReason.Of(settling, isLeased: true)!.Text, Does.Contain("first lease").And.Not.Contain("outdated"));
    }

    [Test]
    public void Another_reason_of_an_election_is_news_although_it_has_the_same_type()
    {
        Assert.That(CodesOf("no resource"), Is.Not.EqualTo(CodesOf("no Pacemaker")));
        Assert.That(CodesOf("no /dev/shm/qb-7-8-9-aaaaaa"), Is.EqualTo(CodesOf("no /dev/shm/qb-7-8-9-bbbbbb")));

        static object CodesOf(string text) => WaitingReason.Of(new InvalidOperationException(text), null, text).Codes;
    }

    private static string[] Lines(NodeProcess process) =>
        process.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries);
}
