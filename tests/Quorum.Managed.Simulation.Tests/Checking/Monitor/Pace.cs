namespace Quorum.Managed.Simulation.Tests;

// The promises about when one monitor asks, and about the times that it gives to its news. They are the machine's.
internal sealed class Pace(UserProcess process, QuorumMonitorOptions options, RuleClock clock)
{
    // After so many notifications a monitor asks, even if more are waiting.
    private const int LargestBatch = 64;

    // For the threads and the requests of a process and a daemon that are well.
    private static readonly TimeSpan AtOnce = TimeSpan.FromMilliseconds(40);
    private static readonly TimeSpan Beat = TimeSpan.FromMilliseconds(100);

    // The last answer of this connection. TrueAt: the true time a little before its question.
    private (Moment SentAt, Moment At, Moment TrueAt, ProbePlan Plan, bool HasRecord, int News)? _last;
    private (Moment At, Moment TrueAt)? _disconnected;
    private (Moment Since, int Count) _needlessExpiries;
    private int _news;
    private bool _hasOverslept;

    public void Connected(Moment startedAt)
    {
        Checker.Require(!(startedAt < _disconnected?.At), $"{process} dates its connection before the end of the last");
        CheckPause(startedAt);
        (_last, _disconnected) = (null, null);
    }

    public void Disconnected() => (_disconnected, _hasOverslept) = ((clock.Now, Scheduler.Now), false);

    public void HasOverslept()
    {
        Checker.Require(
            process.WellSince > _disconnected?.TrueAt
                || process.Machine.WakesAt > _disconnected?.TrueAt - options.MaxStaleness,
            $"{process} takes an ordinary pause for a gap");
        _hasOverslept = true;
    }

    // "The monitor dates each one to the last moment at which none was waiting."
    public void Notified(Moment sentAfter)
    {
        Checker.Require(
            !(sentAfter < _last?.SentAt) || _last.Value.News >= LargestBatch,
            $"{process} dates a notification before its last question");
        _news++;
    }

    public void NotAnswered() => _last = null;

    // The timer of the expiry, or a reader of the state, has had the monitor look at the time.
    public void Expired(QuorumSnapshot last, QuorumSnapshot now)
    {
        (Moment since, int count) =
            clock.Now - _needlessExpiries.Since < TimeSpan.FromSeconds(5) ? _needlessExpiries : (clock.Now, 0);
        _needlessExpiries = (since, count + (now.State == last.State ? 1 : 0));
        Checker.Require(count < 20, $"{process} looks again and again for an end that has not come");
    }

    // last: what the monitor has said until now.
    public void CheckEnd(QuorumSnapshot last)
    {
        Moment stale = last.ConfirmedAt + options.MaxStaleness;
        TimeSpan late = clock.Now - (last.LeaseEnd is { } end && Moment.At(end) < stale ? Moment.At(end) : stale);
        Checker.Require(
            last.State == QuorumState.Unknown || late < AtOnce || Scheduler.IsBusy
                || process.Expiry.OnTimeSince > Scheduler.Now - late - options.MaxStaleness,
            $"{process} takes back what it has said only {late} after its end");
    }

    public void Answered(bool isYes, Moment sentAt, StallReading? stall, ProbePlan plan)
    {
        if (_last is { } last && process.IsUndisturbedSince(last.TrueAt))
        {
            TimeSpan interval = last.Plan.Within < options.EffectiveProbeInterval
                ? last.Plan.Within.Value
                : options.EffectiveProbeInterval;
            Moment due = last.Plan.ReadStalls && !last.HasRecord && stall is not null && _news == 0
                ? last.At
                : last.SentAt + interval;
            due = last.Plan.Lease?.WaitEnd is { } end && end > last.At && end < due ? end : due;
            Moment asked = stall?.AskedAt ?? sentAt;
            Checker.Require(
                asked < Moment.Later(last.At, due) + AtOnce, $"{process} asks {asked - due} later than it is to");

            // The monitors of a process ask together. A question after one that has waited for cmap is overdue.
            Checker.Require(
                _news + last.News > 0 || last.Plan is not { Lease: null, ReadStalls: false } || interval <= Beat * 2
                    || !process.IsUndisturbedSince(last.TrueAt - options.MaxStaleness)
                    || stall is not null || sentAt.Ticks % Beat.Ticks < AtOnce.Ticks
                    || (sentAt + TimeSpan.FromMilliseconds(5)).Ticks % Beat.Ticks < AtOnce.Ticks,
                $"{process} does not ask at the beat");
        }

        Checker.Require(
            stall is not { } read
                || (sentAt == read.AskedAt ? isYes : sentAt - read.AskedAt > options.EffectiveProbeInterval),
            $"{process} reads the record after a no, or asks again although it has read the record in time");
        _last = (sentAt, clock.Now, Scheduler.Now - (clock.Now - sentAt) - AtOnce, plan, stall is not null, _news);
        _news = 0;
    }

    // "A gap is ... a pause of the monitor itself."
    private void CheckPause(Moment endedAt) => Checker.Require(
        _hasOverslept || _disconnected is not var (at, trueAt) || process.StoodStillAt > trueAt - Beat
            || endedAt - at < options.ReconnectMaxDelay + options.MaxStaleness + AtOnce,
        $"{process} overlooks that it has not run for {endedAt - _disconnected?.At}");
}
