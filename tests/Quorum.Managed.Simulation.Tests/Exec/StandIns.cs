// What exec's state machine uses beside its permissions and its guard. These types take the place of the command's own.
using Quorum.Managed.Programs;
using Quorum.Managed.Simulation.Tests;

namespace Quorum.Managed.Cli;

internal static class Libc
{
    public static Moment Now => Moment.At(BootClock.Read()!.Value);
}

internal static class Environment
{
    public static long TickCount64 => Stopwatch.GetTimestamp() / TimeSpan.TicksPerMillisecond;
}

internal static class SignalSet
{
    public static bool Has(this ulong set, int signal) => (set & (1UL << (signal - 1))) != 0;
}

internal static class LeaderWait
{
    public static string StateOf(LeaderElection election) => election.Error?.Message ?? "this node does not lead";
}

internal sealed record StartState(ulong Ignored);

internal sealed class StderrWriter
{
    public bool AreFlushed => true;

    public void Add(string text) => Story.Tell($"{Scheduler.Current} says: {text}");
}

// exec has a thread of its own, so a starved pool does not hold it up.
internal sealed class ExecEvents
{
    private readonly ExecProcess _process = (ExecProcess)Scheduler.Current!;

    public void Wake() => _process.Wake();

    public void Wait(int guard, TimeSpan limit) => Thread.Sleep(limit);

    public List<(SignalNumber Signal, bool ByKernel)> TakeSignals() =>
        _process.TakeSignal() ? [(SignalNumber.Terminate, false)] : [];
}

// There is no terminal.
internal sealed class JobControl(GuardHandle guard)
{
    public static void StopSelf(bool byTerminal) => throw new NotSupportedException();

    public bool OnStopped(SignalNumber signal) => throw new NotSupportedException($"{guard} has no terminal.");

    public bool Suspend(bool fromCommand, bool byTerminal, bool mayStop) => throw new NotSupportedException();

    public void Resume(CommandDeadlines time) => throw new NotSupportedException();

    public void TakeBackTerminal()
    {
    }
}
