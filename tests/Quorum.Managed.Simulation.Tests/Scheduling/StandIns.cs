// The library is compiled into this assembly, where these types hide those of the runtime that have the same names.
// Each has only the members that the library uses.
using Quorum.Managed.Simulation.Tests;

namespace Quorum.Managed;

// The clock of the process whose step runs.
public class TimeProvider : System.TimeProvider
{
    public static new TimeProvider System { get; } = new();

    public override long TimestampFrequency => Stopwatch.Frequency;

    public override long GetTimestamp() => Stopwatch.GetTimestamp();

    public override DateTimeOffset GetUtcNow() => Scheduler.Current!.Machine.WallClock;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        Timer timer = new(() => callback(state), Runner.Timer);
        timer.Change(dueTime, period);
        return timer;
    }
}

internal static class Stopwatch
{
    public const long Frequency = TimeSpan.TicksPerSecond;

    public static long GetTimestamp()
    {
        Scheduler.Point();
        return Scheduler.Current!.Machine.Awake.Ticks;
    }

    public static TimeSpan GetElapsedTime(long from) => new(GetTimestamp() - from);

    public static TimeSpan GetElapsedTime(long from, long to) => new(to - from);
}

internal sealed class Timer(Action ring, Runner runner) : ITimer
{
    private readonly SimulatedProcess _process = Scheduler.Current!;
    private Step? _armed;
    private bool _isDisposed;

    public Timer(TimerCallback callback, object state, int dueTime, int period)
        : this(() => callback(state), Runner.Timer) => Change(dueTime, period);

    public bool Change(int dueTime, int period) =>
        Change(TimeSpan.FromMilliseconds(dueTime), TimeSpan.FromMilliseconds(period));

    public bool Change(TimeSpan dueTime, TimeSpan period)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(period, TimeSpan.Zero);
        _armed?.Work = null;
        _armed = dueTime < TimeSpan.Zero || _isDisposed ? null
            : dueTime == TimeSpan.Zero && runner == Runner.RenewalTimer
                ? Scheduler.Add(Chance.Milliseconds(0, 0.1), new Step(_process, ring, Runner.Renewal))
            : Scheduler.Add(
                _process.Machine.TrueLength(dueTime) + Chance.Milliseconds(0.5, 1.5), new Step(_process, ring, runner));
        return !_isDisposed;
    }

    public void Dispose()
    {
        _isDisposed = true;
        _armed?.Work = null;
    }

    public ValueTask DisposeAsync()
    {
        Dispose();
        return default;
    }
}

internal sealed class Thread(ThreadStart run)
{
    public static System.Threading.Thread CurrentThread => System.Threading.Thread.CurrentThread;

    public bool IsBackground { get; init; }

    public string? Name { get; init; }

    public static bool Yield() => false;

    public static void Sleep(TimeSpan time) => ExitPath.Sleep(time);

    public static void Sleep(int milliseconds) => Sleep(TimeSpan.FromMilliseconds(milliseconds));

    public void UnsafeStart()
    {
        if (Name is "quorum lost" && Scheduler.Now < Scheduler.Current!.LacksThreadsUntil)
        {
            throw new InsufficientMemoryException();
        }

        if (Name is "quorum exit")
        {
            ExitPath.CurrentDomain.StartThread();
        }

        Scheduler.Current!.StartThread(run.Invoke);
    }
}

// No thread can block here, so each wait times out at once.
internal static class Monitor
{
    public static bool Wait(object key, TimeSpan timeout) => false;

    public static void Pulse(object key)
    {
    }

    public static void PulseAll(object key)
    {
    }
}

internal readonly struct SpinWait
{
    public void SpinOnce(int sleep1Threshold = 0) => Scheduler.Current!.RunNewThread();
}

internal sealed class Random
{
    public static Random Shared { get; } = new();

    public double NextDouble() => Chance.Between(0, 1);

    public long NextInt64() => Chance.Below(int.MaxValue);
}
