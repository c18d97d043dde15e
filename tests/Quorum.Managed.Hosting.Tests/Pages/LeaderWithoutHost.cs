using System.Runtime.InteropServices;
using Quorum.Managed;

namespace Pages;

/// <summary>How a console program leads, and hands over at SIGTERM.</summary>
internal static class LeaderWithoutHost
{
    public static async Task RunAsync(Func<Leadership, CancellationToken, Task> work)
    {
        using CancellationTokenSource stop = new();
        using PosixSignalRegistration sigterm = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal =>
        {
            signal.Cancel = true;
            stop.Cancel();
        });
        await using LeaderElection election = new("billing");
        try
        {
            await election.RunWhileLeaderAsync(work, cancellationToken: stop.Token);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The work has ended, and another process can take over.
        }
    }
}
