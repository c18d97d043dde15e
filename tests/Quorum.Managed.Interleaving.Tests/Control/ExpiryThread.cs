namespace Quorum.Managed.Ipc.Interleavings;

// Takes the place of the library's, whose thread no schedule controls.
internal static class ExpiryThread
{
    public static bool IsCurrent => false;

    public static IExpiryTimer Create(TimeProvider time, Action expire) => new ClockTimer(
        time, time.CreateTimer(_ => expire(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan));

    private sealed class ClockTimer(TimeProvider time, ITimer timer) : IExpiryTimer
    {
        public void SetTo(Moment due) =>
            timer.Change(due - time.Now() is { Ticks: > 0 } left ? left : TimeSpan.Zero, Timeout.InfiniteTimeSpan);

        public void Dispose() => timer.Dispose();
    }
}
