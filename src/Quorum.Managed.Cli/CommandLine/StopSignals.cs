using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;

namespace Quorum.Managed.Cli;

// Cancels a token on SIGINT, SIGQUIT, SIGTERM and SIGHUP, so that a command that runs until it is told to stop ends in
// order.
[SuppressMessage(
    "Design",
    "CA1001:Types that own disposable fields should be disposable",
    Justification = "A command that was left behind still uses the token. The process ends soon.")]
internal sealed class StopSignals
{
    // How long a command may take to end after a signal. A command whose output nobody reads never ends.
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);

    private readonly TaskCompletionSource _stopRequested = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stop;
    private readonly PosixSignalRegistration[] _registrations;

    private StopSignals(CancellationToken cancellationToken)
    {
        _stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _registrations =
        [
            PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal),
            PosixSignalRegistration.Create(PosixSignal.SIGQUIT, OnSignal),
            PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal),
            PosixSignalRegistration.Create(PosixSignal.SIGHUP, OnSignal),
        ];
    }

    public CancellationToken Token => _stop.Token;

    // Runs a command until it ends or is told to stop. A command that has not ended some time after a signal is left
    // behind: it waits for the reader of its output, and must not keep the process.
    public static async Task<int> RunAsync(
        Func<StopSignals, Task<int>> command, CancellationToken cancellationToken)
    {
        StopSignals signals = new(cancellationToken);
        try
        {
            Task<int> running = Task.Run(() => command(signals), CancellationToken.None);
            if (await Task.WhenAny(running, signals._stopRequested.Task) != running)
            {
                await Task.WhenAny(running, Task.Delay(StopTimeout, CancellationToken.None));
            }

            return running.IsCompleted ? await running : ExitCodes.Done;
        }
        catch (OperationCanceledException) when (signals.Token.IsCancellationRequested)
        {
            return ExitCodes.Done;
        }
        finally
        {
            foreach (PosixSignalRegistration registration in signals._registrations)
            {
                registration.Dispose();
            }
        }
    }

    // For a command that only shows things. It also ends when its reader has gone, even if it has nothing to write.
    public static Task<int> ShowAsync(
        CommandHost host, Func<StopSignals, Task<int>> command, CancellationToken cancellationToken) => RunAsync(
        signals =>
        {
            if (host.OutDescriptor is { } descriptor)
            {
                new Thread(() => signals.StopWhenClosed(descriptor)) { IsBackground = true, Name = "reader" }.Start();
            }

            return command(signals);
        },
        cancellationToken);

    public void Stop() => _stop.Cancel();

    private void StopWhenClosed(int descriptor)
    {
        if (DescriptorCalls.WaitUntilClosed(descriptor))
        {
            RequestStop();
        }
    }

    private void OnSignal(PosixSignalContext context)
    {
        context.Cancel = true;
        RequestStop();
    }

    private void RequestStop()
    {
        _stopRequested.TrySetResult();
        _stop.Cancel();
    }
}

// The first process of a container ignores each signal that it does not handle. So a command that handles none would
// keep its container alive for the whole stop timeout. Elsewhere the kernel ends the process.
internal static class Pid1Signals
{
    private static readonly List<PosixSignalRegistration> Registrations = [];

    public static void EndOnSignals()
    {
        if (Environment.ProcessId == 1)
        {
            End(PosixSignal.SIGTERM, SignalNumber.Terminate);
            End(PosixSignal.SIGINT, SignalNumber.Interrupt);
            End(PosixSignal.SIGHUP, SignalNumber.HangUp);
            End(PosixSignal.SIGQUIT, SignalNumber.Quit);
        }
    }

    private static void End(PosixSignal signal, SignalNumber number) => Registrations.Add(
        PosixSignalRegistration.Create(signal, _ => Environment.Exit(ExitCodes.For(number))));
}
