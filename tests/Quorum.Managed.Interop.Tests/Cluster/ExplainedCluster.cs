using System.Globalization;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Cluster;

/// <summary>How nodes leave a cluster.</summary>
internal enum Leaving
{
    /// <summary>Their links are cut, all at once. They go on to run, each alone.</summary>
    CutOff,

    /// <summary>Their daemons die, all at once.</summary>
    Killed,

    /// <summary>Their daemons end one after the other, with pauses or without.</summary>
    InOrder,
}

/// <summary>
/// A real cluster of which nodes leave and come back. Before each step a node explains what will become of quorum, and
/// after it corosync is asked.
/// </summary>
internal sealed class ExplainedCluster(CorosyncCluster cluster, Random random, ClaimCount claims)
{
    // How long corosync has to make a claim true: a quorum device votes some seconds after a change.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private readonly SortedSet<int> _present = [.. cluster.Nodes.Select(static node => node.Id)];

    public int[] All { get; } = [.. cluster.Nodes.Select(static node => node.Id)];

    private bool Forgets => cluster.Options.Quorum.Contains("last_man_standing", StringComparison.Ordinal);

    /// <summary>
    /// From a whole cluster: these nodes leave, and then others, until quorum is lost. Some come back, and then all.
    /// </summary>
    public async Task PlayAsync(int[] first, Leaving way)
    {
        string story = $"{way}:";
        int[] leaving = first;
        int asked = Pick(All.Except(leaving));
        QuorumExplanation now = await ReadAsync(asked, wanted: true);
        while (leaving.Length > 0)
        {
            QuorumForecast forecast = now.Without(leaving.Select(static id => new NodeId((uint)id)));
            await LeaveAsync(leaving, way);
            now = await ReadAsync(asked, forecast.StaysQuorate);
            story += $" without {string.Join(' ', leaving)}, asked {asked}:";
            claims.Foretold(forecast.StaysQuorate, IsQuorate(now), $"{story} {forecast.Text} Then: {now.Text}");
            int[] others = [.. _present.Where(id => id != asked)];
            random.Shuffle(others);
            leaving = IsQuorate(now) && others.Length > 0 ? others[..random.Next(1, others.Length + 1)] : [];
        }

        if (!IsQuorate(now))
        {
            int[] absent = [.. All.Where(id => !_present.Contains(id))];
            random.Shuffle(absent);
            int[] back = absent[..random.Next(1, absent.Length + 1)];
            bool isEnough = now.WaysBack.Any(one => one.All(id => back.Contains((int)id.Value)));
            string before = now.Text;
            await ReturnAsync(back, way);
            now = await ReadAsync(asked, isEnough);
            story += $" {before} Back: {string.Join(' ', back)}.";
            claims.Returned(isEnough, IsQuorate(now), $"{story} Then: {now.Text}");
        }

        await ReturnAsync([.. All.Where(id => !_present.Contains(id))], way);
        await cluster.HealAsync();
        await cluster.WaitMembersAsync(All, quorate: true);
    }

    private static bool IsQuorate(QuorumExplanation explanation) =>
        explanation.Text.StartsWith("Quorate", StringComparison.Ordinal);

    private int Pick(IEnumerable<int> nodes) => nodes.ToArray() is var all ? all[random.Next(all.Length)] : 0;

    private async Task LeaveAsync(int[] nodes, Leaving way)
    {
        _present.ExceptWith(nodes);
        switch (way)
        {
            case Leaving.CutOff:
                await PartitionAsync();
                break;
            case Leaving.Killed:
                await Task.WhenAll(nodes.Select(cluster.KillAsync));
                break;
            default:
                await StopInOrderAsync(nodes);
                break;
        }

        await cluster.WaitMembersAsync(_present);
    }

    private async Task StopInOrderAsync(int[] nodes)
    {
        bool pauses = random.Next(2) == 0;
        SortedSet<int> left = [.. _present, .. nodes];
        foreach (int node in nodes)
        {
            await cluster.StopAsync(node);
            left.Remove(node);
            await cluster.WaitMembersAsync(left);
            if (pauses && left.Count > _present.Count)
            {
                _ = await ReadAsync(left.Min, null, left.Count);
            }
        }
    }

    private async Task ReturnAsync(int[] nodes, Leaving way)
    {
        // With a device, corosync can abort if several nodes join at once: protocol-docs/daemon-behaviour.md.
        if (cluster.Options.NetDevice && nodes.Length > 1)
        {
            await ReturnAsync(nodes[..1], way);
            await ReturnAsync(nodes[1..], way);
            return;
        }

        _present.UnionWith(nodes);
        if (way == Leaving.CutOff)
        {
            await PartitionAsync();
        }
        else
        {
            await Task.WhenAll(nodes.Select(cluster.StartNodeAsync));
        }

        await cluster.WaitMembersAsync(_present);
    }

    // Nodes that are cut off are alone: together they could be quorate themselves.
    private Task PartitionAsync() => cluster.PartitionAsync(
    [
        string.Join(' ', _present),
        .. All.Where(id => !_present.Contains(id)).Select(static id => id.ToString(CultureInfo.InvariantCulture)),
    ]);

    // What a node says when its services agree, a device has voted, and the window of last_man_standing is over. Waits
    // a while for what was foretold.
    private async Task<QuorumExplanation> ReadAsync(int node, bool? wanted, int? members = null)
    {
        ClusterViewReader reader = new(PatientOptions.At(QuorumEndpoint.Path(cluster.Node(node).SocketPath)));
        await using (reader)
        {
            ClusterView view = await reader.ReadAsync();
            QuorumExplanation explanation = view.Explain();
            using CancellationTokenSource limit = new(Patience);
            while (!IsSettled()
                || (!limit.IsCancellationRequested
                    && (IsForgetting() || IsVoteDue() || wanted == !IsQuorate(explanation))))
            {
                await Wait.BeforeAskingAgainAsync();
                view = await reader.ReadAsync();
                explanation = view.Explain();
                if (limit.IsCancellationRequested && !IsSettled())
                {
                    throw new TimeoutException($"node {node}, {members ?? _present.Count} members: {explanation.Text}");
                }
            }

            return explanation;

            bool IsSettled() =>
                view.Nodes.Count(static one => one.State == ClusterNodeState.Member) == (members ?? _present.Count)
                && explanation.VotesToSpare is not null;

            // A node that has just started is a member before its device votes, and a forecast then counts no vote.
            bool IsVoteDue() => cluster.Options.NetDevice && view.Quorate == true && view.Nodes.Any(static one =>
                one.State == ClusterNodeState.Member
                && one.VoteFlags?.HasFlag(VoteQuorumFlags.DeviceCastsVote) != true);

            bool IsForgetting() => Forgets && view is { Quorate: true, Votes: { } votes }
                && votes.Flags.HasFlag(VoteQuorumFlags.LastManStanding)
                && !votes.Flags.HasFlag(VoteQuorumFlags.AllowDownscale) && votes.Expected != votes.Total;
        }
    }
}

/// <summary>How many claims came true, and the story of each that did not. Thread-safe.</summary>
internal sealed class ClaimCount
{
    private readonly Lock _mutex = new();
    private readonly List<string> _wrong = [];
    private int _yes;
    private int _no;
    private int _open;
    private int _ways;
    private int _notEnough;

    public IReadOnlyList<string> Wrong => _wrong;

    public void Foretold(bool? stays, bool stayed, string story)
    {
        _yes += stays == true ? 1 : 0;
        _no += stays == false ? 1 : 0;
        _open += stays is null ? 1 : 0;
        Judge(stays is null || stays == stayed, story);
    }

    public void Returned(bool isEnough, bool isBack, string story)
    {
        _ways += isEnough ? 1 : 0;
        _notEnough += isEnough ? 0 : 1;
        Judge(isEnough == isBack, story);
    }

    public void Add(ClaimCount other)
    {
        lock (_mutex)
        {
            _wrong.AddRange(other._wrong);
            _yes += other._yes;
            _no += other._no;
            _open += other._open;
            _ways += other._ways;
            _notEnough += other._notEnough;
        }
    }

    public override string ToString() =>
        $"{_yes} stay, {_no} lose quorum, {_open} not known; {_ways} ways back, {_notEnough} not enough; "
        + $"{_wrong.Count} wrong";

    private void Judge(bool isRight, string story)
    {
        TestContext.Out.WriteLine((isRight ? "right: " : "WRONG: ") + story);
        if (!isRight)
        {
            _wrong.Add(story);
        }
    }
}
