using System.Diagnostics;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Cli;

// What status and check found out. What they could not find out is null.
internal sealed record StatusReport
{
    public QuorumState State { get; init; }

    // Null too with model V0, which tells the ring's sequence number only.
    public RingId? RingId { get; init; }

    public ulong? RingSequence { get; init; }

    public NodeList? Members { get; init; }

    public DaemonInfo? Daemon { get; init; }

    public string? Error { get; init; }

    // What the answer rests on besides the daemon's word: the word for a QuorumBasis.
    public string? Basis { get; init; }

    // What corosync's other services reported. It does not affect the answer about quorum.
    public StatusDetails Details { get; init; } = new();

    // Null without the question check --without.
    public WithoutAnswer? Without { get; init; }

    // Pacemaker's answer affects only that of check --without.
    public PacemakerAnswer Pacemaker { get; init; } = PacemakerAnswer.None;

    public IReadOnlyList<ClusterProblem> Problems => ClusterProblems.Of(Details.View, Pacemaker.View);

    // Null if another side of the cluster could have the same fencing token.
    public ulong? FencingToken =>
        State == QuorumState.Quorate && Details.Explanation is { IsExclusive: true } ? RingSequence : null;

    public int ExitCode => Without?.ExitCode ?? ExitCodes.For(State);

    // Whether corosync has to be asked again, because a longer --timeout gave Pacemaker more time than usual.
    public static bool IsOld(long answered) => Stopwatch.GetElapsedTime(answered) > CrmMon.Patience * 1.5;

    public static StatusReport Failed(string error) => new() { Error = error };

    public static StatusReport Of(QuorumSnapshot snapshot) => new()
    {
        State = snapshot.State,
        RingId = snapshot.RingId,
        RingSequence = snapshot.RingSequence,
        Members = snapshot.RingSequence is null ? null : snapshot.Members,
        Error = snapshot.Error is { } error ? CommandHost.OneLine(error.Message) : null,
        Basis = QuorumStateNames.NameOf(snapshot.Basis),
    };

    // With Pacemaker's answer, and with its names for nodes that have none in corosync.conf.
    public StatusReport With(PacemakerAnswer pacemaker)
    {
        if (pacemaker.View is not { } known || Details.View.Nodes.All(static node => node.Name is not null))
        {
            return this with { Pacemaker = pacemaker };
        }

        ClusterView view = known.AddNames(Details.View);
        return this with
        {
            Pacemaker = pacemaker,
            Details = Details with { View = view, Explanation = Details.Explanation is null ? null : view.Explain() },
        };
    }
}

// What status adds to its answer if the daemon's other services tell it. What they do not tell is null or missing.
internal sealed record StatusDetails
{
    public ClusterView View { get; init; } = new();

    // Null when nothing was told of the votes, or when they are of another membership than the answer.
    public QuorumExplanation? Explanation { get; init; }

    public StallRecord? Stall { get; init; }

    public IReadOnlyList<LinkStatistics> Links { get; init; } = [];

    // Never fails: a service that refuses, does not exist or is slow leaves its part out.
    public static async ValueTask<StatusDetails> ReadAsync(
        QuorumConnectionOptions options, StatusReport report, CmapConnection? statistics, TimeSpan time)
    {
        StatusDetails details = new();
        if (time < TimeSpan.FromMilliseconds(10))
        {
            return details;
        }

        using CancellationTokenSource limit = new(time);
        try
        {
            // The services are asked in two steps. One that does not answer leaves time for the others.
            await using ClusterViewReader reader = new(
                options with { ConnectTimeout = time / 3, RequestTimeout = time / 3 });
            ClusterView view = await reader.ReadAsync(limit.Token);
            details = details with { View = view, Explanation = IsOf(view, report) ? view.Explain() : null };
            if (statistics is not null)
            {
                using DaemonRecords records = new(options, time, (_, _, _) => new(statistics), readsVotes: false);
                details = details with { Stall = await ReadStallAsync(records, limit.Token) };
                details = details with { Links = await LinkStatistics.ReadAsync(statistics, view, limit.Token) };
            }
        }
        catch (Exception e) when (e is QuorumException or OperationCanceledException or ObjectDisposedException)
        {
            // What was read so far is shown.
        }

        return details;
    }

    // corosync records a stall from 0.8 of the token timeout on. The others carry on without this node only after a
    // longer one, so a shorter one explains nothing.
    private static async ValueTask<StallRecord?> ReadStallAsync(
        DaemonRecords records, CancellationToken cancellationToken)
    {
        TimeSpan? token = (await records.ReadConfigurationAsync(onlyTiming: true, cancellationToken)).Timing?.Token;
        StallRecord? stall = await records.ReadStallAsync(cancellationToken);
        return stall?.Length <= token ? null : stall;
    }

    private static bool IsOf(ClusterView view, StatusReport report) =>
        view.Votes is not null
        && report.State != QuorumState.Unknown
        && view.Quorate == (report.State == QuorumState.Quorate)
        && view.RingId == report.RingId
        && report.Members is { } members
        && view.Nodes.All(node =>
            members.Contains(node.Id) == node.State is ClusterNodeState.Member or ClusterNodeState.Leaving);
}
