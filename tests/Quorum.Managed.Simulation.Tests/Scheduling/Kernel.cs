// What the library asks of the kernel. These types take the place of the library's own.
using Quorum.Managed.Simulation.Tests;

namespace Quorum.Managed;

internal static class BootClock
{
    public static long? Read()
    {
        Scheduler.Point();
        return Scheduler.Current!.Machine.Uptime.Ticks * TimeSpan.NanosecondsPerTick;
    }

    public static long? ReadSuspended() => Scheduler.Current!.Machine.Suspended.Ticks * TimeSpan.NanosecondsPerTick;
}

internal static class ThisProcess
{
    public static ConnectQueue ConnectQueue => Scheduler.Current!.ConnectQueue;

    public static LeaseGroups LeaseGroups => Scheduler.Current!.LeaseGroups;

    public static LossThreads LossThreads => Scheduler.Current!.LossThreads;

    public static PauseWatch Pauses => Scheduler.Current!.Pauses;

    // A simulated process has no handlers for its exit.
    public static CancellationToken Exiting => CancellationToken.None;

    public static IDisposable DelayExit() => Stream.Null;
}
