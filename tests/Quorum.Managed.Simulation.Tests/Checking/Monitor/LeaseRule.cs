namespace Quorum.Managed.Simulation.Tests;

// The lease that one monitor has by what it has read: docs/lease.md, "The proof".
internal sealed class LeaseRule(TimeSpan margin, RuleClock clock)
{
    private static readonly TimeSpan Spread = TimeSpan.FromSeconds(30);

    // Those that count: after a reload also the ones before.
    private readonly List<TimeSpan> _consensus = [];
    private TokenTiming? _timing;
    private Moment _changedAt;
    private bool _hasRead;

    // Whether the whole configuration was read after the newest notification.
    private bool _isCurrent;

    // Of the present connection.
    private RingProof? _proof;
    private Moment? _start;
    private bool _hasGroupError;
    private bool _hadStatistics;
    private bool _lacksStatistics;

    public WaitRule Wait { get; private set; } = new(clock);

    public Moment? End => _start is { } start ? start + _consensus.Min() - margin : null;

    public bool Runs => End is not null && !clock.HasPassed(End);

    public QuorumUnknownReason ReasonForNone =>
        IsRefused || _hasGroupError ? QuorumUnknownReason.LeaseUnavailable
        : _start is null ? QuorumUnknownReason.Settling
        : QuorumUnknownReason.LeaseExpired;

    // "A renewal within 2.7 x token_retransmit. If that is more than 0.6 x consensus, both times shrink to fit."
    private TimeSpan? Renewal => _timing?.Retransmit * 2.7 is not { } usual ? null
        : usual > TimeSpan.Zero && usual < _consensus.Min() * 0.6 ? usual
        : _consensus.Min() * 0.6;

    private TimeSpan? LeastLeft => Renewal is { } renewal ? _consensus.Min() - margin - renewal : null;

    private bool IsRefused => _lacksStatistics || (_hasRead && !(LeastLeft > TimeSpan.Zero));

    public void Connected() => (Wait, _proof, _start, _hasGroupError, _hadStatistics, _lacksStatistics, _isCurrent) =
        (new WaitRule(clock), null, null, false, false, false, false);

    public void Notified() => _isCurrent = false;

    public void ConfigurationRead(DaemonConfiguration read)
    {
        if (read.Timing is { } timing)
        {
            _changedAt = timing == _timing ? _changedAt : clock.Now;
            _consensus.Add(timing.Consensus);
            bool isOver = clock.HasPassed(_changedAt + Spread + _consensus.Max());
            TimeSpan[] counting = isOver ? [timing.Consensus] : [.. _consensus.Distinct()];
            _consensus.Clear();
            _consensus.AddRange(counting);
        }

        (_timing, _hasRead, _isCurrent) = (read.Timing, true, _isCurrent || !read.OnlyTiming);
    }

    public void CountersRead(TokenReading reading, bool isCurrent)
    {
        _lacksStatistics = reading.IsUnavailable || (_lacksStatistics && reading.State is null);
        _hadStatistics |= reading.State is not null;
        if (reading.State is { } counters && _timing is { } timing)
        {
            Wait.CountersRead(new(counters, reading.ReceivedAt, timing.Token + timing.Retransmit), isCurrent);
        }
    }

    public void Confirmed(ConfiguredVotes? votes)
    {
        if (votes is not null && _isCurrent && _timing is not null)
        {
            Wait.Confirmed(votes, _consensus.Max());
        }
    }

    public void ProofRead(ProofResult result) =>
        (_proof, _hasGroupError) = (result.Proof ?? _proof, result.Error is not null);

    // "A proof counts only for its own ring, when the daemon has confirmed that this ring is quorate and its members
    // are exclusive."
    public void IsExclusive(ulong ring) => _start =
        _proof?.Ring.Sequence == ring && _hadStatistics && !IsRefused
            ? Moment.Later(_start, _proof.Value.Start)
            : _start;

    public void CheckPlan(MonitorFacts facts)
    {
        (ProbePlan plan, LeasePlan lease) = (facts.Plan, facts.Plan.Lease.GetValueOrDefault());
        TimeSpan? interval = IsRefused ? null : Renewal / 1.8;
        TimeSpan? late = _hasGroupError ? null : (clock.Now - _proof?.Start ?? Spread) - interval;
        clock.Require(
            RuleClock.AreSame(lease.WaitEnd, Wait.End),
            $"{Scheduler.Current} ends its wait in {lease.WaitEnd - clock.Now}, not {Wait.End - clock.Now}");
        clock.Require(
            lease.MessageInterval == interval && facts.LeastLeaseLeft == (IsRefused ? null : LeastLeft),
            $"{Scheduler.Current} sends a pair every {lease.MessageInterval}, or relies on another renewal");
        clock.Require(
            interval is null || plan.Within <= interval / (late > interval / 2 ? 10 : 2),
            $"{Scheduler.Current} asks only every {plan.Within} for its lease");
        clock.Require(
            Wait.LacksCounters || _lacksStatistics || late > interval / 2 ? plan.ReadToken
                : late > TimeSpan.Zero || !plan.ReadToken,
            $"{Scheduler.Current} does not read the counters just once in each ring and while a pair is late");
        clock.Require(
            _isCurrent || plan.ReadConfiguration,
            $"{Scheduler.Current} does not read the configuration after a notification");
    }
}
