using System.Diagnostics;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Cli;

// What status and check found out. What they could not find out is null.
internal sealed record StatusReport
{
    // A healthy daemon reports the details within milliseconds. With the default --timeout they get this long.
    public static readonly TimeSpan UsualDetailsTimeout = TimeSpan.FromSeconds(2);

    public QuorumState State { get; init; }

    // Null too with model V0, which reports the ring's sequence number only.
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
    public CheckWithoutAnswer? Without { get; init; }

    // Pacemaker's answer affects only that of check --without.
    public PacemakerAnswer Pacemaker { get; init; } = PacemakerAnswer.None;

    // When corosync answered about quorum, as a timestamp of Stopwatch.
    public long AnsweredAt { get; init; }

    public TimeSpan AnswerDuration { get; init; }

    public TimeSpan DetailsDuration { get; init; }

    // A list that may be incomplete must not read as "no problems".
    public IReadOnlyList<ClusterProblem> Problems => Details.Missing is { IsLate: true } missing
        ? [new(ProblemKind.DetailsMissing, missing.Text, "quorum nodes"), .. FoundProblems]
        : FoundProblems;

    // Null if another side of the cluster could have the same fencing token.
    public ulong? FencingToken =>
        State == QuorumState.Quorate && Details.Explanation is { IsExclusive: true } ? RingSequence : null;

    public int ExitCode => Without?.ExitCode ?? ExitCodes.For(State);

    // Whether corosync has to be asked again, because the details or Pacemaker took more time than usual.
    public bool IsOld => State != QuorumState.Unknown
        && Stopwatch.GetElapsedTime(AnsweredAt)
            > (DetailsDuration < UsualDetailsTimeout ? DetailsDuration : UsualDetailsTimeout)
                + (CrmMon.DefaultTimeout * 1.5);

    private IReadOnlyList<ClusterProblem> FoundProblems => ClusterProblems.Of(Details.View, Pacemaker.View);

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

    // Each change of the membership has a new ring.
    public bool HasSameMembership(StatusReport other) => State == other.State && RingSequence == other.RingSequence;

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
