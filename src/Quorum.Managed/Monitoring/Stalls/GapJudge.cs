namespace Quorum.Managed;

// Decides when the answer "quorate" counts again after a gap: docs/design.md, "After a gap". After a stall, a daemon
// still says "quorate" although the other nodes have excluded it. corosync keeps a record of its stalls, and this type
// judges by that record. It does no I/O and has no lock. The monitor's session asks the daemon, waits for RecordingTime
// after the answer, reads the record, and reports both here.
internal sealed class GapJudge(QuorumMonitorOptions options, TimeProvider time)
{
    // After a stall, corosync writes its record within this time from its first answer. The longest time seen was 89
    // ms.
    public static readonly TimeSpan RecordingTime = TimeSpan.FromMilliseconds(100);

    // If reading the record took longer than this, the daemon may have stalled between its answer and its record.
    private static readonly TimeSpan LongestReading = TimeSpan.FromMilliseconds(250);

    // A silence that is longer than this counts as a gap. Any stall after which the others exclude this node is longer.
    private static readonly TimeSpan ShortestGap = TimeSpan.FromMilliseconds(750);

    // The daemon is asked at least this often. Otherwise each pause between two questions would count as a gap.
    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(500);

    // If set, only this time counts, and the daemon's records do not.
    private readonly TimeSpan? _settleTime = options.Assurance == QuorumAssurance.Live
        ? options.RecoverySettleTime
        : options.RecoverySettleTime ?? TimeSpan.Zero;

    private readonly StallHistory _stalls = new(time);
    private readonly StaleAnswerWindow _learningTime = new(time);
    private Moment? _answeredAt;
    private TotemTokenTiming? _timing;

    // Since when the record has been missing or unreadable; null while it can be read.
    private Moment? _unrecordedSince;
    private bool _isMissing;
    private bool _wasSlow;
    private bool _hasRead;
    private bool _mayBeErased;

    // The latest time at which the last stall can have ended. Null without a sign of a stall.
    private Moment? _stallEndedBy;
    private string? _why;
    private bool _wasSuspended;

    // The time of the stall is unknown: the wall clock was set back, or the machine was suspended before this monitor
    // started. Only a new token ends the doubt.
    private bool _isUndated;

    // The token's counters at the previous reading, and what all readings since the stall show of the ring.
    private TotemTokenState? _counters;
    private RingForming _ring = new();

    // Clearing the statistics can hide that a ring is being formed. By this time the daemon has finished that ring or
    // has begun again, and the counters show either.
    private Moment? _hiddenUntil;

    // Whether there was a gap after which no answer counts yet.
    public bool IsPending { get; private set; }

    // Why the daemon's answer may be outdated; null if there is no sign of that.
    public string? Doubt =>
        !IsPending ? null
        : _stallEndedBy is not null ? _why
        : _unrecordedSince is null ? null
        : options.AsksOnce ? "corosync says quorate, and its statistics (cmap) could not be read. "
            + "It may have stalled, and the other nodes may have formed a ring without this one."
        : "corosync's record of its own stalls cannot be read, so its answer counts only after its timeouts.";

    // Why the answer does not count yet, although nothing speaks against it; null if there is nothing to explain.
    public string? Delay => IsPending && _mayBeErased
        ? "corosync's statistics were cleared, so they may hide a stall. Its answer counts when the totem token has "
            + "arrived."
        : null;

    // What ended the last gap.
    public QuorumBasis Basis { get; private set; }

    public bool WantsRecord => IsPending && _settleTime is null;

    // A new token ends the doubt. Its counters are read only after the record, because the daemon first takes the
    // tokens that arrived while it was stalled.
    public bool WantsCounters => WantsRecord && _hasRead && _stallEndedBy is not null && !_isMissing;

    // How soon the daemon must be asked again. If reading the record took too long, it proves nothing and is repeated.
    public TimeSpan? Interval =>
        _settleTime is not null ? null
        : WantsRecord && _wasSlow ? RecordingTime
        : LongestPause;

    // The shortest silence after which a stall must be ruled out. Reading the record costs little. But if a daemon
    // keeps no record, each gap means some seconds without the state Quorate. So for such a daemon only a silence as
    // long as the token timeout counts as a gap.
    public TimeSpan Gap
    {
        get
        {
            TimeSpan token = _isMissing && _timing is { } timing ? timing.Token : TimeSpan.Zero;
            TimeSpan gap = token > ShortestGap ? token : ShortestGap;
            return _settleTime is null && gap < options.MaxStaleness ? gap : options.MaxStaleness;
        }
    }

    public void TimingRead(TotemTokenTiming? timing)
    {
        _timing = timing;
        if (timing is { } read)
        {
            _learningTime.TimingRead(read);
        }
    }

    // There is a new connection: the daemon may have been stalled until now.
    public void Connected(AnsweredRequest attempt)
    {
        _stalls.Connected(attempt);
        _ring = new RingForming();

        // A stall is read from the record again. No record shows a suspension, and this may be the same daemon.
        _stallEndedBy = _wasSuspended ? _stallEndedBy : null;
        _isMissing = false;
        if (_settleTime is null)
        {
            Begin();
        }
    }

    // The daemon answered again after a silence. before: the last answer before that.
    public void Silent(AnsweredRequest before)
    {
        if (_settleTime != TimeSpan.Zero)
        {
            // An answer within a gap was never proved, so a stall that ended before it has not been judged.
            if (!IsPending)
            {
                _stalls.GapBegan(before);
            }

            Begin();
        }
    }

    // The machine was suspended. Its daemon does not notice that, and records nothing. isUndated: it is not known when.
    public void Resumed(bool isUndated)
    {
        // With a settle time a new connection is no gap, but a suspension since the last connection is.
        if (!isUndated && _settleTime > TimeSpan.Zero)
        {
            Begin();
        }

        _wasSuspended = true;
        Suspect(
            time.Now(),
            isUndated,
            "This machine was suspended. The other nodes may have carried on without it, and corosync learns that a "
            + "little later.");
    }

    // The daemon answered in time. confirmed: it said "quorate" to a question that was sent after the newest
    // notification.
    // reportedAfter: the daemon reported the present ring after this time; null for a ring that it had before the
    // connection. counters: the token's counters, read before the question was sent.
    public void Answered(bool confirmed, Moment? reportedAfter, StallReading? reading, TotemTokenState? counters)
    {
        if (!IsPending)
        {
            return;
        }

        Moment now = time.Now();
        _answeredAt ??= now;
        if (_settleTime is { } settle)
        {
            EndIf(confirmed && now - _answeredAt.Value >= settle, QuorumBasis.Fixed);
            return;
        }

        if (reading is not { } read)
        {
            return;
        }

        _hasRead = true;
        _isMissing = read.IsMissing;
        _mayBeErased = read.Record is { MayBeErased: true };
        bool isTrusted = _isMissing && options.AsksOnce;
        if (read.Record is { } record)
        {
            _unrecordedSince = null;
            if (_stalls.Add(record, _learningTime.Longest) is { } stall)
            {
                Suspect(stall.EndedBy, stall.IsUndated, record.ToString());
            }
        }
        else
        {
            _unrecordedSince = isTrusted ? null : _unrecordedSince ?? now;
        }

        TimeSpan longest = _timing is { } timing && timing.Token * 0.4 > LongestReading
            ? timing.Token * 0.4
            : LongestReading;
        _wasSlow = !isTrusted && now - read.AskedAt > longest;

        // Time alone proves nothing, because the daemon may still be forming a ring while other nodes come and go. A
        // ring that was reported after the stall proves nothing either, because it may have been formed before the
        // stall. While a ring is being formed, its tokens and their copies are counted too.
        bool hasToken = _isMissing || HasTokenCome(_counters, counters);
        NoteCounters(counters, now);
        bool mayBeForming = _ring.IsForming || now < _hiddenUntil;
        bool knows = _stallEndedBy is not { } woke
            || (hasToken && reportedAfter > woke - RecordingTime)
            || (hasToken && !mayBeForming && (_isUndated || now >= woke + _learningTime.Longest));
        bool isRecorded = _unrecordedSince is not { } since || now >= since + _learningTime.Longest;
        QuorumBasis basis = read.Record is not null ? QuorumBasis.NoStall
            : options.AsksOnce ? QuorumBasis.None
            : _timing is not null ? QuorumBasis.Timing
            : QuorumBasis.Fixed;
        EndIf(confirmed && knows && isRecorded && !_mayBeErased && !_wasSlow, basis);
    }

    // A node that was excluded gets no new token in the ring that it still reports. But tokens that were sent to it
    // before wait in its sockets, and it takes them when it wakes up. So the counter must grow between two readings.
    private static bool HasTokenCome(TotemTokenState? earlier, TotemTokenState? later) =>
        earlier is { } before && later is { } after && after.IsSameRing(before) && after.Received > before.Received;

    private void NoteCounters(TotemTokenState? counters, Moment now)
    {
        _counters = counters;
        if (counters is { } read)
        {
            _ring.Add(read);
            _hiddenUntil = _ring.WasCleared ? now + _learningTime.Longest : _hiddenUntil;
        }
    }

    private void Suspect(Moment wokeBy, bool isUndated, string why)
    {
        _isUndated = isUndated && (_isUndated || _stallEndedBy is null);
        _stallEndedBy = Moment.Later(_stallEndedBy, wokeBy);
        _why = why;
        (_counters, _ring) = (null, new RingForming());
    }

    private void Begin()
    {
        IsPending = true;
        _answeredAt = null;
        _unrecordedSince = null;
        _hasRead = _mayBeErased = false;
        _counters = null;
        Basis = QuorumBasis.None;
    }

    private void EndIf(bool isOver, QuorumBasis basis)
    {
        if (isOver)
        {
            IsPending = _wasSlow = _wasSuspended = false;
            _stallEndedBy = null;
            _stalls.GapEnded();
            Basis = basis;
        }
    }
}
