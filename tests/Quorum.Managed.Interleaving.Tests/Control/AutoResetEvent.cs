namespace Quorum.Managed.Ipc.Interleavings;

// The runtime's, on the schedule's clock.
internal sealed class AutoResetEvent(bool initialState)
{
    private bool _isSet = initialState;

    public bool Set()
    {
        Schedule.Point();
        return _isSet = true;
    }

    public bool WaitOne(TimeSpan timeout)
    {
        if (Schedule.Current.LateSignals > 0 && Schedule.Next(8) != 0)
        {
            Schedule.Current.LateSignals--;
            _isSet = true;
        }

        // An endless wait consists of long ones. They must not hide a lost signal.
        long? limit = timeout > TimeSpan.FromMinutes(1) ? null : Stopwatch.After(timeout);
        bool wasSet = Interrupts.WaitUntil(() => _isSet, limit);
        _isSet = false;
        Schedule.Point();
        return !wasSet && Schedule.Current.InterruptsWaiters ? throw new ThreadInterruptedException() : wasSet;
    }
}
