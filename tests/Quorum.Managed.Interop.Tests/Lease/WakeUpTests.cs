using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>
/// A node whose daemon is stopped, excluded by the others and continued: its daemon answers from its old state, and the
/// monitor must not say yes before the daemon knows the truth. Neither must a monitor that starts at that moment, one
/// whose process stood still too, and one whose thread pool was blocked.
/// </summary>
/// <remarks>
/// QUORUM_LONG plays each state of the links with each moment for another ring. Every third wake-up comes after a
/// reload that made corosync's timeouts longer, and the next one after a reload that made them shorter.
/// </remarks>
[Category(Lane.Leases)]
public sealed partial class WakeUpTests : CorosyncFixture
{
    private static readonly int WakeUps = Rounds.Count(2, inLongRun: 50);

    private static readonly LeaseLinks[] Links =
        Rounds.IsLong ? Enum.GetValues<LeaseLinks>() : [LeaseLinks.Cut, LeaseLinks.Up];

    private static readonly LeaseRings[] Rings =
        [LeaseRings.Before, LeaseRings.None, LeaseRings.During, LeaseRings.After];

    private static IEnumerable<TestCaseData> Cases => LeaseSettings.Cases(
        (2, ClusterTransport.Udpu),
        (2, ClusterTransport.Knet),
        (3, ClusterTransport.Udpu),
        (5, ClusterTransport.Udpu),
        (5, ClusterTransport.Knet),
        (8, ClusterTransport.Udpu),
        (8, ClusterTransport.Knet),
        (16, ClusterTransport.Udpu),
        (16, ClusterTransport.Knet));

    [TestCaseSource(nameof(Cases))]
    public async Task A_woken_node_is_never_quorate_before_its_daemon_knows_the_truth(
        int nodes, ClusterTransport transport)
    {
        await using LeaseCluster lease = await LeaseCluster.StartAsync(nodes, transport);
        int violations = 0;
        for (int i = 0; i < WakeUps; i++)
        {
            lease.TakeTimeline();
            string reload = (i % 3) switch
            {
                1 => await ReloadAsync(lease, "token: 6000"),
                2 => await ReloadAsync(lease, "token: 3000"),
                _ => "",
            };
            (string line, bool wrong) = await WakeAsync(
                lease, Links[i % Links.Length], Rings[i / Links.Length % Rings.Length], 1 + (i % nodes));
            line += reload;
            await TestContext.Progress.WriteLineAsync($"{nodes} nodes, {transport}, {line}");
            if (wrong)
            {
                violations++;
                await TestContext.Progress.WriteLineAsync(lease.TakeTimeline());
            }
        }

        Assert.That(violations, Is.Zero, $"wake-ups of {WakeUps} after which a yes was wrong");
    }

    // Nodes 1 and 2 have no other node that could leave and come back without an end of quorum.
    private static async Task<(string Line, bool Wrong)> WakeAsync(
        LeaseCluster lease, LeaseLinks links, LeaseRings rings, int node)
    {
        // As many daemons stand still as the others can do without. The askers are at the first of them.
        int[] nodes = [.. lease.Ids];
        int[] still = [.. Enumerable.Range(0, Math.Max(1, (nodes.Length - 1) / 2))
            .Select(i => nodes[(node - 1 + i) % nodes.Length])];
        int[] others = [.. lease.Others(still)];
        int guest = others[^1];
        rings = others.Length > 1 ? rings : LeaseRings.None;
        await using WakeUpAsker stopped = await WakeUpAsker.StartAsync(lease.Cluster.Node(node), starves: false);
        await using WakeUpAsker starved = await WakeUpAsker.StartAsync(lease.Cluster.Node(node), starves: true);
        if (rings == LeaseRings.Before)
        {
            // The daemon tells two rings, and the askers read of them after the stall.
            await HoldAsync();
            await LeaveAndReturnAsync(lease, guest, node);
        }

        Dictionary<int, (int Losses, long Version)> before = others.ToDictionary(
            static other => other, other => (lease.LossesOf(other), lease.Monitor(other).Current.Version));
        long stoppedAt = lease.Tell(0, $"SIGSTOP {string.Join(' ', still)}");
        await Task.WhenAll(still.Select(lease.Cluster.PauseAsync));
        if (rings != LeaseRings.Before)
        {
            await HoldAsync();
        }

        await (links switch
        {
            LeaseLinks.Cut => CutAsync(lease, still),
            LeaseLinks.SendingCut => Task.WhenAll(still.Select(lease.Cluster.CutSendingAsync)),
            LeaseLinks.ReceivingCut => Task.WhenAll(still.Select(lease.Cluster.CutReceivingAsync)),
            _ => Task.CompletedTask,
        });
        LeaseNews exclusion = await lease.WaitAsync(
            news => !still.Contains(news.Node) && news.IsQuorateWithout(still), "a quorate ring without them");
        if (rings == LeaseRings.During)
        {
            await LeaveAndReturnAsync(lease, guest, others[0]);
        }

        // What the daemon told before its stall. Nothing comes while it stands still.
        ulong old = lease.ToldSince(0).Where(news => still.Contains(news.Node))
            .Max(static news => news.Notification is NodeListChanged list ? list.RingId.Sequence : 0);
        long[] versions = [.. still.Select(one => lease.Monitor(one).Current.Version)];
        if (links == LeaseLinks.CutLate)
        {
            await CutAsync(lease, still);
        }

        long woken = lease.Tell(0, $"SIGCONT, links {links}, another ring {rings}");
        QuorumMonitor[] late = [.. still.Select(lease.CreateMonitor)];
        using YesSampler lateSampler = new(late);
        Array.ForEach(late, static monitor => monitor.Start());
        await Task.WhenAll(
            [.. still.Select(lease.Cluster.ContinueAsync), stopped.ReleaseAsync(), starved.ReleaseAsync()]);
        Task change = rings == LeaseRings.After ? RestartAsync(lease, guest) : Task.CompletedTask;

        // With its links up, the node may go from the old ring right to one with all nodes.
        LeaseNews truth = await lease.WaitAsync(
            news => news.Node == node && (links == LeaseLinks.Up
                ? news.Notification is NodeListChanged
                : news.Lists(node)),
            $"the truth on node {node}");
        await change;
        long healed = lease.Tell(0, "heal");
        await lease.Cluster.HealAsync();
        await lease.AgreeAsync();

        // A yes in an old ring is wrong from the exclusion until the daemon knows.
        YesSpan[] yes = [.. lease.YesOf(node).Where(span => span.Ring!.Value.Sequence <= old)];
        TimeSpan[] wrong =
        [
            .. still.SelectMany(one => Between(
                lease.YesOf(one).Where(span => span.Ring!.Value.Sequence <= old), exclusion.Time, TruthOf(one))),
        ];
        TimeSpan[] lateWrong =
        [
            .. still.SelectMany((one, i) => Between(
                lateSampler.SpansOf(i).Where(span => span.Ring!.Value.Sequence <= old), woken, TruthOf(one))),
        ];
        TimeSpan[] stoppedWrong = await WrongOfAsync(stopped);
        TimeSpan[] starvedWrong = await WrongOfAsync(starved);

        // A yes that is too short for a sample is announced nevertheless.
        bool announced = still.Where((one, i) => lease.AnnouncedBy(one, versions[i]).Any(
            said => said.IsQuorate && said.RingId!.Value.Sequence <= old)).Any();
        foreach (QuorumMonitor monitor in late)
        {
            await monitor.DisposeAsync();
        }

        // A survivor whose daemon did not answer for two seconds runs on a busy machine.
        int lost = others
            .Where(other => lease.AnnouncedBy(other, before[other].Version)
                .All(static said => said.UnknownReason != QuorumUnknownReason.Stale))
            .Sum(other => lease.LossesOf(other) - before[other].Losses);
        lost = rings == LeaseRings.None ? lost : 0;
        long again = lease.YesOf(node).First(span => span.Ring!.Value.Sequence > old && span.From > woken).From;
        string line = string.Create(
            CultureInfo.InvariantCulture,
            $"{still.Length} woke: {string.Join(' ', still)}, links {links}, another ring {rings}: "
            + $"wrong {Sum(wrong)} ms; started at the wake: {Sum(lateWrong)} ms; "
            + $"stopped: {Sum(stoppedWrong)} ms; starved: {Sum(starvedWrong)} ms; "
            + $"excluded {Span(stoppedAt, exclusion.Time)} after the stop, "
            + $"truth {Span(woken, truth.Time)} after the wake, "
            + $"old yes for {Sum(Between(yes, truth.Time, long.MaxValue))} ms after the truth, "
            + $"quorate again {Span(healed, again)} after the heal; "
            + $"losses of the other nodes: {lost}");
        return (
            line,
            announced
            || wrong.Length + lateWrong.Length + stoppedWrong.Length + starvedWrong.Length > 0
            || (lost > 0 && others.Length > 1));

        // When the daemon of a node told its next ring.
        long TruthOf(int one) => lease.ToldSince(woken)
            .First(news => news.Node == one && news.Notification is NodeListChanged).Time;

        Task HoldAsync() => Task.WhenAll(stopped.HoldAsync(), starved.HoldAsync());

        // Of one that stood still, a yes counts that it gave after the wake: nobody acted on those before.
        async Task<TimeSpan[]> WrongOfAsync(WakeUpAsker asker) => Between(
            (await asker.TakeAsync()).Where(span => span.Ring <= old)
                .Select(static span => new YesSpan(span.From, span.To, null, NodeList.Empty)),
            woken,
            truth.Time);
    }

    // Two rings are formed: one without the guest, and one with it.
    private static async Task LeaveAndReturnAsync(LeaseCluster lease, int guest, int witness)
    {
        lease.Tell(0, $"node {guest} leaves");
        Task<LeaseNews> without = lease.WaitAsync(
            news => news.Node == witness && news.Excludes(guest), $"a node list without {guest}");
        await lease.Cluster.StopAsync(guest);
        await without;
        Task<LeaseNews> with = lease.WaitAsync(
            news => news.Node == witness && news.Includes(guest), $"a node list with {guest}");
        await lease.Cluster.StartNodeAsync(guest);
        lease.Follow(guest);
        await with;
    }

    private static async Task RestartAsync(LeaseCluster lease, int guest)
    {
        await lease.Cluster.StopAsync(guest);
        await lease.Cluster.StartNodeAsync(guest);
        lease.Follow(guest);
    }

    // Changes the token time-out on all nodes. It takes effect at once, and corosync tells nobody.
    private static async Task<string> ReloadAsync(LeaseCluster lease, string token)
    {
        lease.Tell(0, token);
        foreach (CorosyncNode node in lease.Cluster.Nodes)
        {
            string file = string.Create(
                CultureInfo.InvariantCulture, $"{lease.Cluster.StateDirectory}/node{node.Id}/etc/corosync.conf");
            string text = TokenLine().Replace(await File.ReadAllTextAsync(file), "");
            text = text.Replace("totem {", $"totem {{\n    {token}", StringComparison.Ordinal);
            await File.WriteAllTextAsync(file, text);
        }

        await lease.Cluster.Node(1).SucceedAsync("corosync-cfgtool", "-R");
        return $"; after a reload, {token}";
    }

    [GeneratedRegex("\n *token: .*")]
    private static partial Regex TokenLine();

    private static TimeSpan[] Between(IEnumerable<YesSpan> yes, long from, long to) =>
        [.. yes.Select(span => span.Within(from, to)).OfType<TimeSpan>()];

    private static string Sum(TimeSpan[] spans) =>
        spans.Sum(span => span.TotalMilliseconds).ToString("F0", CultureInfo.InvariantCulture);

    // Each is alone then.
    private static Task CutAsync(LeaseCluster lease, int[] nodes) =>
        lease.Cluster.PartitionAsync([.. nodes.Select(static node => node.ToString(CultureInfo.InvariantCulture))]);

    private static string Span(long from, long to) => string.Create(
        CultureInfo.InvariantCulture, $"{(to - from) * 1000.0 / Stopwatch.Frequency:F0} ms");
}
