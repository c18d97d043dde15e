using System.Runtime.ExceptionServices;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Cli;

// Shows every notification. Connects again when the daemon goes away or no longer answers.
// waiting: says why the first connection is still awaited. If it is null, the first attempt must succeed.
internal sealed class Watcher(QuorumConnectionOptions options, Action<WatchEvent> show, WaitingNotice? waiting = null)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(2);

    // Votes and names come on other threads than the notifications.
    private readonly Lock _showing = new();
    private ExceptionDispatchInfo? _unwritten;
    private TimeSpan _pause = FirstPause;

    // Ends only by an exception: it was cancelled, nothing can be shown, or an attempt that had to succeed has failed.
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        QuorumConnection connection = waiting is null
            ? await QuorumConnection.ConnectAsync(options, cancellationToken)
            : await RetryAsync(
                error => waiting.ReportIfDue(() => new(FailureCodes.Of(error), error.Message)), cancellationToken);
        while (true)
        {
            try
            {
                await using (connection)
                {
                    await FollowAsync(connection, cancellationToken);
                }
            }
            catch (QuorumException e)
            {
                // Without the remedy: the watcher itself connects again.
                string problem = e.InnerException is IpcException cause ? cause.Problem : e.Message;
                Show(new WatchEvent.Disconnected(DateTimeOffset.UtcNow, CommandHost.OneLine(problem)));
            }

            connection = await RetryAsync(
                error => Show(new WatchEvent.RetryFailed(DateTimeOffset.UtcNow, CommandHost.OneLine(error.Message))),
                cancellationToken);
        }
    }

    private async Task<QuorumConnection> RetryAsync(Action<QuorumException> report, CancellationToken cancellationToken)
    {
        while (true)
        {
            await Task.Delay(_pause, cancellationToken);
            _pause = _pause * 2 < LongestPause ? _pause * 2 : LongestPause;
            try
            {
                return await QuorumConnection.ConnectAsync(options, cancellationToken);
            }
            catch (QuorumException e)
            {
                report(e);
            }
        }
    }

    // Ends only by an exception. Votes and names come over connections of their own: a votequorum or a cmap that is
    // silent holds up no notification.
    private async Task FollowAsync(QuorumConnection connection, CancellationToken cancellationToken)
    {
        Show(new WatchEvent.Connected(DateTimeOffset.UtcNow, DaemonInfo.Of(connection)));
        QuorumMonitorOptions limits = new() { Connection = options };
        await TaskGroup.RunAsync(
            cancellationToken,
            stop => ReadAsync(connection, stop),
            stop => AnswerLimit.ProbeAsync(connection.GetQuorateAsync, stop),
            stop => new VotesFollower(limits, TimeProvider.System, ShowNew()).RunAsync(stop),
            stop => new NamesFollower(limits, TimeProvider.System, ShowNew()).RunAsync(stop));

        // The followers end without an error, and only when they are cancelled.
        cancellationToken.ThrowIfCancellationRequested();
    }

    // A failed write ends the watch, on whichever thread it happens, because the output is useless after that.
    private void Show(WatchEvent happened)
    {
        lock (_showing)
        {
            _unwritten?.Throw();
            try
            {
                show(happened);
            }
            catch (IOException e)
            {
                _unwritten = ExceptionDispatchInfo.Capture(e);
                throw;
            }
        }
    }

    private async Task ReadAsync(QuorumConnection connection, CancellationToken cancellationToken)
    {
        await connection.TrackStartAsync(TrackFlags.Current | TrackFlags.Changes, cancellationToken);
        await foreach (QuorumNotification notification in connection.ReadNotificationsAsync(cancellationToken))
        {
            Show(new WatchEvent.Notified(DateTimeOffset.UtcNow, notification));
            _pause = FirstPause;
        }
    }

    private Action<ServiceReading> ShowNew()
    {
        ServiceReading? last = null;
        return reading =>
        {
            if (!reading.Repeats(last))
            {
                last = reading;
                Show(new WatchEvent.ServiceRead(DateTimeOffset.UtcNow, reading));
            }
        };
    }
}
