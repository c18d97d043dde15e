using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Hosting;

namespace Quorum.Managed.Hosting;

// Makes a service a candidate only while its host runs. A host that may still fail to start, or that is stopping, must
// neither win a term nor count as a standby. Work that already runs continues until its service is stopped.
[SuppressMessage("Design", "CA1001", Justification = "Overdue work outlives the call. The source owns nothing.")]
internal sealed class HostCandidate(
    ILeaderElection election, Func<Leadership, CancellationToken, Task> work, IHostApplicationLifetime host)
{
    // Few healthy hosts need longer to start their remaining services.
    private static readonly TimeSpan SlowStart = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _leave = new();
    private bool _isWorking;

    // Returns whether the work has finished, as RunWhileLeaderAsync does.
    public async Task<bool> RunAsync(
        RunWhileLeaderOptions? options, TimeProvider time, Action startIsSlow, CancellationToken stoppingToken)
    {
        using CancellationTokenRegistration serviceStops = stoppingToken.Register(_leave.Cancel);
        using CancellationTokenRegistration hostStops = host.ApplicationStopping.Register(LeaveIfIdle);
        try
        {
            await WaitForStartAsync(time, startIsSlow).ConfigureAwait(false);
            return await election.RunWhileLeaderAsync(WorkAsync, options, _leave.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_leave.IsCancellationRequested)
        {
            return false;
        }
    }

    private async Task WaitForStartAsync(TimeProvider time, Action startIsSlow)
    {
        using CancellationTokenSource over =
            CancellationTokenSource.CreateLinkedTokenSource(host.ApplicationStarted, _leave.Token);
        await Task.Delay(SlowStart, time, over.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!over.IsCancellationRequested)
        {
            startIsSlow();
            await Task.Delay(Timeout.Infinite, over.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        _leave.Token.ThrowIfCancellationRequested();
    }

    private async Task WorkAsync(Leadership term, CancellationToken lost)
    {
        try
        {
            // A term can begin before LeaveIfIdle is called, because the program's handlers of the stop may come first.
            if (TryBeginWork())
            {
                await work(term, lost).ConfigureAwait(false);
            }
            else
            {
                LeaveIfIdle();
            }
        }
        finally
        {
            EndWork();

            // Work that has returned or thrown by itself ends the call anyway, which must report that outcome.
            if (lost.IsCancellationRequested && host.ApplicationStopping.IsCancellationRequested)
            {
                LeaveIfIdle();
            }
        }
    }

    private bool TryBeginWork()
    {
        lock (_lock)
        {
            return _isWorking = !host.ApplicationStopping.IsCancellationRequested;
        }
    }

    private void EndWork()
    {
        lock (_lock)
        {
            _isWorking = false;
        }
    }

    // Called only while the host stops, when no work can begin any more.
    private void LeaveIfIdle()
    {
        lock (_lock)
        {
            if (_isWorking)
            {
                return;
            }
        }

        _leave.Cancel();
    }
}
