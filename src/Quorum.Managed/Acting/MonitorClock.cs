using Quorum.Managed.Ipc;
using Quorum.Managed.Ipc.Interop;

namespace Quorum.Managed;

// The system's clock with CLOCK_BOOTTIME as its timestamps. If that clock cannot be read, the timestamps are those of
// CLOCK_MONOTONIC, which stops while the machine is suspended. Thread-safe.
internal class MonitorClock : TimeProvider
{
    private readonly bool _countsSuspension = BootClock.Read() is not null;

    // How long the machine has been suspended since it started, never too much. This thread can be interrupted between
    // the readings of the two clocks, and that must not look like a suspension.
    public virtual TimeSpan Suspended => TimeSpan.FromTicks((BootClock.ReadSuspended() ?? 0) / 100);

    public override long TimestampFrequency => _countsSuspension ? 1_000_000_000 : base.TimestampFrequency;

    public override long GetTimestamp() =>
        _countsSuspension
            ? BootClock.Read() ?? throw new InvalidOperationException("CLOCK_BOOTTIME can no longer be read.")
            : base.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        RenewalClock.Instance.CreateTimer(callback, state, dueTime, period);

    // The clock of a monitor or an election whose user has given this provider.
    public static TimeProvider For(TimeProvider? provider) =>
        provider is null || ReferenceEquals(provider, System) ? new MonitorClock() : provider;

    // False for a clock that a user has given, such as a test's. That is user code, so its loops stay off the renewal
    // thread. All real clocks show the same time.
    public static bool IsReal(TimeProvider time) => time is MonitorClock;

    // Zero for other clocks.
    public static TimeSpan SuspendedBy(TimeProvider time) => (time as MonitorClock)?.Suspended ?? TimeSpan.Zero;
}
