using System.Diagnostics.CodeAnalysis;

namespace Quorum.Managed;

// Cancels a token one grace before a period ends. Each renewal of the period postpones that. Like a loss of quorum, it
// needs no thread of the pool.
internal sealed class EndAlarm : IDisposable
{
    // An end can also move closer, when a reload shortens corosync's timeouts. Nothing announces that.
    private static readonly TimeSpan LongestSleep = TimeSpan.FromMilliseconds(250);

    private readonly IActingPeriod _period;
    private readonly TimeProvider _time;
    private readonly Func<TimeSpan> _grace;
    private readonly Action<Exception>? _unobservedError;
    [SuppressMessage(
        "Usage", "CA2213", Justification = "The thread that cancels it may still use it. It then owns nothing.")]
    private readonly CancellationTokenSource _due = new();
    private readonly IExpiryTimer _timer;

    public EndAlarm(IActingPeriod period, TimeProvider time, Func<TimeSpan> grace, Action<Exception>? unobservedError)
    {
        _period = period;
        _time = time;
        _grace = grace;
        _unobservedError = unobservedError;
        _timer = ExpiryThread.Create(time, Check);
        Check();
    }

    public CancellationToken Token => _due.Token;

    public void Dispose() => _timer.Dispose();

    private void Check()
    {
        if (_period.RenewEnd() - _grace() is { } due && _time.Now() is var now && now < due)
        {
            due = due - now > LongestSleep ? now + LongestSleep : due;
            _timer.SetTo(due);
        }
        else
        {
            LossSignal.Send(_due, _unobservedError);
        }
    }
}
