using System.Runtime.CompilerServices;

namespace Quorum.Managed.Simulation.Tests;

// The machine's time for one piece of news of a monitor. The library reads its clock several times for each, and the
// checker once. If that can make a difference, the checker no longer knows what this monitor has to say.
internal sealed class RuleClock(Machine machine)
{
    private static readonly TimeSpan Blur = TimeSpan.FromMicroseconds(200);

    public Moment Now { get; private set; }

    public DateTimeOffset WallClock => machine.WallClock;

    public TimeSpan Suspended => machine.Suspended;

    public bool IsBlurred { get; private set; }

    private Moment Uptime => new(machine.Uptime.Ticks);

    public static bool AreSame(Moment? one, Moment? other) => one == other || (one - other)?.Duration() < Blur;

    public void Take(Action news)
    {
        Now = Uptime;
        news();
        IsBlurred |= Uptime - Now > Blur / 2;
    }

    public bool HasPassed(Moment? time) => IsLater(Now, time);

    public bool IsLater(Moment? one, Moment? other)
    {
        IsBlurred |= one is not null && AreSame(one, other);
        return one > other;
    }

    public void Require(bool holds, [InterpolatedStringHandlerArgument(nameof(holds))] Complaint complaint) =>
        Checker.Require(holds || IsBlurred, $"{complaint.ToString()}");
}
