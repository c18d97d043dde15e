namespace Quorum.Managed.Simulation.Tests;

// What stands in the way when the library ends a process.
internal enum ExitTrouble
{
    None,
    NoThreads,

    // The program's own handler of the exit.
    HandlerBlocks,
    HandlerThrows,
    HandlerSetsZero,
}

// How a process ends. plant.sh gives this class to the library in place of AppDomain, Environment and Console.
internal sealed class ExitPath(UserProcess process)
{
    private const int Aborted = 134;

    private int _code;
    private TimeSpan _sleep;

    public event EventHandler? ProcessExit;

    public event UnhandledExceptionEventHandler? UnhandledException;

    public static ExitPath CurrentDomain => ((UserProcess)Scheduler.Current!).ExitPath;

    public static ExitPath Error => CurrentDomain;

    public static int ExitCode
    {
        get => CurrentDomain._code;
        set => CurrentDomain._code = value;
    }

    public ExitTrouble Trouble { get; } = Chance.Of(Enum.GetValues<ExitTrouble>());

    // When the library began to end the process.
    public Moment? ForcedAt { get; private set; }

    // Whether the library has said why, and whether the program's handler has begun.
    public bool HasReason { get; private set; }

    public bool HasHandled { get; private set; }

    public static void Exit(int code) => CurrentDomain.RunHandlers(code, CurrentDomain.Trouble);

    // No thread can block. One that sleeps here does nothing afterwards but end the process, so only that is put off.
    public static void Sleep(TimeSpan time) => CurrentDomain._sleep =
        CurrentDomain.ForcedAt is null ? throw new NotSupportedException($"A thread blocks for {time}.") : time;

    public void WriteLine(string line) => HasReason = line.Length > 0;

    public void MainReturns() => RunHandlers(0, ExitTrouble.None);

    // The library starts a thread that is to end the process.
    public void StartThread()
    {
        if (ForcedAt is null)
        {
            ForcedAt = Scheduler.Now;
            Story.Tell($"the library ends {process}");
            process.World.Checker.EndedByLibrary(process);
        }

        if (Trouble == ExitTrouble.NoThreads)
        {
            throw new InsufficientMemoryException();
        }
    }

    private void RunHandlers(int code, ExitTrouble trouble)
    {
        (_code, HasHandled) = (trouble == ExitTrouble.HandlerSetsZero ? 0 : code, true);
        if (trouble == ExitTrouble.HandlerThrows)
        {
            UnhandledException?.Invoke(this, new(new IOException("The disk is full."), isTerminating: true));
            process.Exit(Aborted);
        }
        else if (trouble != ExitTrouble.HandlerBlocks)
        {
            ProcessExit?.Invoke(null, EventArgs.Empty);
            process.Exit(_code);
        }
    }

    // In place of Libc. It runs no handlers.
    internal static class Kernel
    {
        public static void Exit(int code) => CurrentDomain.ExitAfterSleep(code);
    }

    private void ExitAfterSleep(int code)
    {
        if (_sleep > TimeSpan.Zero)
        {
            process.Post(() => process.Exit(code), Runner.Thread, _sleep);
            _sleep = TimeSpan.Zero;
        }
        else
        {
            process.Exit(code);
        }
    }
}
