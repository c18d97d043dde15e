using Quorum.Managed.Protocol;

namespace Quorum.Managed.Cli;

// The command may run while this node is quorate. Live: until corosync's last answer is too old. Strict: until the lease
// ends, and the grace and SIGKILL come before that. grace: from the command line; null for the default.
internal sealed class QuorumPermission(QuorumMonitor monitor, ExecOptions options, TimeSpan? grace) : Permission
{
    // How long the command waits for corosync.conf's votes, which its fencing token needs. The monitor can report
    // Quorate before it has them.
    private static readonly TimeSpan VotesTime = TimeSpan.FromSeconds(1);

    private QuorumSnapshot _snapshot = monitor.Current;
    private QuoratePeriod? _period;

    public override string Subject => "quorum";

    public override string Granted => "quorate";

    public override string Missing => "not quorate";

    // The period is read after the snapshot, so that a loss between the two reads is noticed.
    public override bool IsHeld => _snapshot.IsQuorate && _period is { Lasts: true };

    public override bool IsDenied => _snapshot.State == QuorumState.Inquorate;

    public override Moment ConfirmedAt => _snapshot.ConfirmedAt;

    public override CommandDeadlines Deadlines => options.Strict
        ? Plan.DeadlinesUntil(LeaseEnd)
        : new CommandDeadlines(_snapshot.ConfirmedAt + options.MaxStaleness, CommandDeadlines.Never);

    public override Moment? Deadline => _snapshot.UnknownReason == QuorumUnknownReason.LeaseExpired ? Libc.Now : null;

    public override ulong Token => _snapshot.FencingToken ?? 0;

    // Quorate, but for less than the settle time, is not success.
    public override int MissingCode => _snapshot.IsQuorate ? ExitCodes.NotQuorate : ExitCodes.For(_snapshot.State);

    private Moment LeaseEnd => _snapshot.LeasedUntil ?? default;

    private StopPlan Plan => new(grace, _period?.MinRemaining);

    public override void Start(Action changed)
    {
        monitor.Changed += (_, _) => changed();
        monitor.Start();
    }

    public override void Read(Moment now) => _snapshot = monitor.Current;

    public override void Begin() => _period = monitor.Period;

    public override bool CanStart(TimeSpan held) =>
        (_snapshot.IsExclusive is not null || held >= VotesTime)
        && (!options.Strict || Plan.CanStart(LeaseEnd - Libc.Now));

    public override string? Refusal(Moment now) =>
        options.Strict && _period is { } period ? Plan.Refusal(period.Name) : null;

    public override string? Notice() => (options.Strict, monitor.Votes) switch
    {
        (false, null) when monitor.IsConfigurationLost =>
            $"the command gets no fencing token: {ConfigurationReader.RefusedReload}.",
        (false, null) when _snapshot.Error is QuorumException { Error: CorosyncError.NotSupported } unreadable =>
            unreadable.Message,
        (true, { Nodes.Count: 2 }) =>
            "with two nodes --strict runs the command only while both are members: when one is gone, the other cannot "
            + "know whether it is alone. To keep the command running on one node, set up fencing or a quorum device, "
            + "and leave out --strict.",
        (false, { IsTwoNode: true, Nodes.Count: 2 }) =>
            "this cluster has two_node: 1. After a cut both nodes stay quorate and both run the command, unless fencing "
            + "ends one of them.",
        (false, { HasLeftOverTwoNode: true } votes) => UnsafeSetting.FirstOf(votes)?.Text,
        (false, { } votes) when UnsafeSetting.FirstOf(votes) is { } setting =>
            $"two sides of this cluster can run the command at once. {setting.Text}",
        (false, { HasDevice: false } votes) when _snapshot.IsExclusive == false =>
            $"another side may run the command too. {votes.Explain(_snapshot.Members)}",
        _ => null,
    };

    public override WaitingReason? Waiting() => WaitingReason.Of(_snapshot, options.Strict);

    // If quorum is still held, the guard has acted because its time was over.
    public override string WhyStopped() => (IsHeld, options.Strict, _snapshot) switch
    {
        (_, _, { Error: ProcessPausedException paused }) => paused.Pause.ToString(),
        (true, true, _) or (_, _, { UnknownReason: QuorumUnknownReason.LeaseExpired }) =>
            "the lease was not renewed in time. With --strict that happens when any node fails or is cut off, when "
            + "packets are lost, or when a CPU limit is used up; 'quorum status' shows the present state",
        (true, false, _) or (_, _, { UnknownReason: QuorumUnknownReason.Stale }) =>
            $"corosync has not answered for {Durations.Format(options.MaxStaleness)} (--max-staleness). It may hang, "
            + "this machine may be overloaded, or a CPU limit may be used up",
        (_, _, { IsQuorate: true }) => $"quorum was lost or unknown for a moment; now {_snapshot}",
        (_, _, { State: QuorumState.Inquorate }) => $"{_snapshot}; 'quorum status' says what brings quorum back",
        _ => $"{QuorumStateNames.Explain(_snapshot.UnknownReason, options.Strict)}; {_snapshot}",
    };

    public override string ToString() => _snapshot.ToString();

    public override void Dispose() => monitor.Dispose();
}
