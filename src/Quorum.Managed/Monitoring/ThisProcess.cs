namespace Quorum.Managed;

// What all monitors of this process share.
internal static class ThisProcess
{
    public static ConnectQueue ConnectQueue { get; } = new();

    public static LeaseGroups LeaseGroups { get; } = new();

    public static LossThreads LossThreads { get; } = new();

    public static PauseWatch Pauses { get; } = new(new MonitorClock(), GC.GetTotalPauseDuration);

    // Cancelled when this process begins to exit while a result of DelayExit is not disposed yet.
    public static CancellationToken Exiting => DelayedExit.Exiting.Token;

    // If this process begins to exit, it waits until the result is disposed, for some seconds at most. That holds
    // for a return from Main and for Environment.Exit. .NET raises no ProcessExit for an unhandled exception, or for a
    // SIGTERM or SIGINT that the program does not handle.
    public static IDisposable DelayExit() => new DelayedExit();
}

file sealed class DelayedExit : IDisposable
{
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(5);

    private readonly TaskCompletionSource _disposed = new();

    public DelayedExit() => AppDomain.CurrentDomain.ProcessExit += Wait;

    public static CancellationTokenSource Exiting { get; } = new();

    public void Dispose()
    {
        _ = _disposed.TrySetResult();
        AppDomain.CurrentDomain.ProcessExit -= Wait;
    }

    private void Wait(object? sender, EventArgs e)
    {
        Exiting.Cancel();
        _ = _disposed.Task.Wait(Longest);
    }
}
