namespace Quorum.Managed.Simulation.Tests;

// When a yes counts again, by what one monitor has read: docs/design.md, "After a gap".
internal sealed class GapRule(QuorumMonitorOptions options, RuleClock clock)
{
    private static readonly TimeSpan ShortestGap = TimeSpan.FromSeconds(0.75);
    private static readonly TimeSpan RecordingTime = TimeSpan.FromSeconds(0.1);

    // Without a record, only this time counts. A leased monitor needs none.
    private readonly TimeSpan? _settleTime =
        options.RecoverySettleTime ?? (options.Assurance == QuorumAssurance.Live ? null : TimeSpan.Zero);

    // Since the last silence.
    private readonly List<(Moment At, StallReading? Stall, TokenState? Counters)> _answers = [];

    // Since the last sign of a stall, on this connection.
    private readonly List<TokenState> _counters = [];
    private (Moment EndedBy, bool IsUndated)? _stall;
    private StallReading? _lastReading;
    private StallRecord? _lastRecord;
    private TokenTiming? _timing;
    private TimeSpan? _suspended;
    private bool _hasSlept;

    // The last question before the gap; null while no yes of this connection has counted.
    private Moment? _lastCounted;

    // The wall clock less the machine's time, when that question was sent or the connection begun.
    private DateTimeOffset _bootTime;

    // token + consensus + 1 s. After a reload it gets shorter only when it has been read for twice as long.
    private TimeSpan? _outdatedFor;
    private Moment? _shorterSince;

    public bool IsOpen { get; private set; }

    public bool HasDoubt => IsOpen && (_stall is not null || UnrecordedSince is not null);

    public QuorumBasis Basis { get; private set; }

    // A longer silence is a gap.
    public TimeSpan LongestSilence => _settleTime is not null
        ? options.MaxStaleness
        : Min(options.MaxStaleness, IsMissing && _timing?.Token > ShortestGap ? _timing.Value.Token : ShortestGap);

    private bool IsMissing => _lastReading?.IsMissing == true;

    // One question takes a daemon without a record at its word.
    private bool IsTrusted => IsMissing && options.AsksOnce;

    private bool WasSlow { get; set; }

    private TimeSpan OutdatedFor => _outdatedFor ?? TimeSpan.FromSeconds(30);

    private Moment? UnrecordedSince => _answers.Where(static one => one.Stall is not null).Reverse()
        .TakeWhile(one => one.Stall is { Record: null } read && !(read.IsMissing && options.AsksOnce))
        .Select(static one => (Moment?)one.At).LastOrDefault();

    // The first reading of a ring may be of two rings, because its numbers are read one after the other.
    private bool IsForming => Enumerable.Reverse(_counters)
        .TakeWhile(one => one.OperationalEntered == _counters[^1].OperationalEntered)
        .SkipLast(1).DistinctBy(static one => one.GatherEntered).Count() > 1;

    public void TimingRead(TokenTiming? timing)
    {
        _timing = timing;
        if (timing?.Token + timing?.Consensus + TimeSpan.FromSeconds(1) is { } time)
        {
            _shorterSince ??= clock.Now;
            if (!(time < _outdatedFor) || clock.HasPassed(_shorterSince + (_outdatedFor * 2)))
            {
                (_outdatedFor, _shorterSince) = (time, null);
            }
        }
    }

    public void Connected(DateTimeOffset bootTime)
    {
        (_lastReading, _lastRecord, _lastCounted, _bootTime) = (null, null, null, bootTime);
        _stall = _hasSlept ? _stall : null;
        _counters.Clear();
        if (_settleTime is null)
        {
            Open();
        }

        LookForSuspension();
    }

    // asked, bootTime: of the last question before the silence.
    public void Silent(Moment asked, DateTimeOffset bootTime)
    {
        if (!IsOpen)
        {
            (_lastCounted, _bootTime) = (_lastCounted is null ? null : asked, bootTime);
        }

        if (_settleTime != TimeSpan.Zero)
        {
            Open();
        }

        LookForSuspension();
    }

    // ringAfter: the daemon has reported its ring after this time.
    public void Answered(bool isConfirmed, Moment? ringAfter, StallReading? reading, TokenState? counters)
    {
        if (!IsOpen)
        {
            return;
        }

        _answers.Add((clock.Now, reading, counters));
        if (_settleTime is { } settle)
        {
            CloseIf(isConfirmed && clock.HasPassed(_answers[0].At + settle), QuorumBasis.Fixed);
        }
        else if (reading is { } read)
        {
            _lastReading = read;
            Date(read.Record);
            _counters.AddRange(counters is { } present ? [present] : []);
            TimeSpan longest = TimeSpan.FromSeconds(Math.Max(0.25, 0.4 * _timing?.Token.TotalSeconds ?? 0));
            WasSlow = !IsTrusted && clock.HasPassed(read.AskedAt + longest);
            CloseIf(
                isConfirmed && !WasSlow && IsStallOver(ringAfter)
                    && (UnrecordedSince is not { } since || clock.HasPassed(since + OutdatedFor)),
                read.Record is not null ? QuorumBasis.NoStall
                    : options.AsksOnce ? QuorumBasis.None
                    : _timing is null ? QuorumBasis.Fixed
                    : QuorumBasis.Timing);
        }
    }

    public void CheckPlan(ProbePlan plan)
    {
        bool readsRecord = IsOpen && _settleTime is null;
        bool readsCounters =
            readsRecord && _stall is not null && !IsMissing && _answers.Exists(static one => one.Stall is not null);
        clock.Require(
            plan.ReadStalls == readsRecord,
            $"{Scheduler.Current} {(readsRecord ? "takes a gap for over" : "keeps up a gap that is over")}");
        clock.Require(
            plan.Lease is not null || plan.ReadToken == readsCounters,
            $"{Scheduler.Current} reads the counters without a stall, or not after one");
        clock.Require(
            plan.Lease is not null
                || (_settleTime is not null ? plan.Within is null
                    : plan.Within < ShortestGap && plan.Within <= RecordingTime == (readsRecord && WasSlow)),
            $"{Scheduler.Current} takes its own pauses for gaps, or does not repeat just a slow reading at once");
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    // "Neither time, a new ring nor a totem token is enough alone."
    private bool IsStallOver(Moment? ringAfter)
    {
        if (_stall is not var (endedBy, isUndated))
        {
            return true;
        }

        bool hasToken = IsMissing
            || (_counters.Count > 1
                && _answers.FindAll(static one => one.Stall is not null) is
                    [.., { Counters: { } before }, { Counters: { } after }]
                && after.Received > before.Received
                && after with { Received = 0, Age = 0 } == before with { Received = 0, Age = 0 });
        return hasToken
            && (clock.IsLater(ringAfter, endedBy - RecordingTime)
                || (!IsForming && (isUndated || clock.HasPassed(endedBy + OutdatedFor))));
    }

    // "If the clock was set during the gap, the later of the two possible ends of the stall counts."
    private void Date(StallRecord? record)
    {
        if (record is { End: { } end } && record != _lastRecord)
        {
            Moment? woke = new[] { clock.Now + (end - clock.WallClock), default(Moment) + (end - _bootTime) }
                .Where(time => clock.HasPassed(time)).Select(static time => (Moment?)time)
                .MaxBy(static time => time?.Ticks);
            if (woke is null || clock.IsLater(woke, _lastCounted ?? clock.Now - OutdatedFor))
            {
                NoteStall(woke ?? clock.Now, isUndated: woke is null);
            }
        }

        _lastRecord = record ?? _lastRecord;
    }

    // The daemon has no record of it. One before the first connection may have been long ago.
    private void LookForSuspension()
    {
        if (clock.Suspended - _suspended.GetValueOrDefault() > RecordingTime)
        {
            if (_suspended is not null && _settleTime > TimeSpan.Zero)
            {
                Open();
            }

            _hasSlept = true;
            NoteStall(clock.Now, isUndated: _suspended is null);
        }

        _suspended = clock.Suspended;
    }

    private void NoteStall(Moment endedBy, bool isUndated)
    {
        _stall = (Moment.Later(_stall?.EndedBy, endedBy), isUndated && _stall?.IsUndated != false);
        _counters.Clear();
    }

    private void Open()
    {
        (IsOpen, Basis) = (true, QuorumBasis.None);
        _answers.Clear();
    }

    private void CloseIf(bool isOver, QuorumBasis basis)
    {
        if (isOver)
        {
            (IsOpen, Basis, _stall, _hasSlept, _lastCounted) = (false, basis, null, false, clock.Now);
        }
    }
}
