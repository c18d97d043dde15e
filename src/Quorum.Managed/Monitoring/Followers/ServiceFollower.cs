using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// Reads one of the services around quorum regularly, over a connection of its own. Nothing waits for it: if the service
// is silent, slow or refuses, only this reading is late. It reads after each notification of the service, and from time
// to time, because the service does not report every change.
internal abstract class ServiceFollower<TConnection, TNotification>(
    ClusterPartKind kind, QuorumMonitorOptions options, TimeProvider time, Action<ServiceReading> onRead)
    : IReconnectingClient<TConnection>
    where TConnection : IAsyncDisposable
{
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan LongestRead = TimeSpan.FromSeconds(10);

    // A flood of notifications must not keep the service from being read.
    private const int LargestBatch = 64;

    private readonly Backoff _backoff = ReconnectPause.CreateBackoff(options);

    protected QuorumConnectionOptions Connection => options.Connection;

    // How long to wait after a notification for those that follow it.
    protected abstract TimeSpan Quiet { get; }

    public Task RunAsync(CancellationToken stop) => ReconnectLoop.RunAsync(this, time, stop);

    ValueTask<TConnection> IReconnectingClient<TConnection>.ConnectAsync(CancellationToken cancellationToken) =>
        ConnectAsync(cancellationToken);

    async Task IReconnectingClient<TConnection>.UseAsync(TConnection connection, CancellationToken cancellationToken)
    {
        using CancellationTokenSource session = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        CancellationToken sessionEnded = session.Token;
        await TrackAsync(connection, sessionEnded).ConfigureAwait(false);
        IAsyncEnumerator<TNotification> notifications =
            NotificationsOf(connection, sessionEnded).GetAsyncEnumerator(sessionEnded);
        await using (notifications.ConfigureAwait(false))
        {
            Task<bool> next = notifications.MoveNextAsync().AsTask();
            try
            {
                await FollowAsync(connection).ConfigureAwait(false);
            }
            finally
            {
                await session.CancelAsync().ConfigureAwait(false);
                await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            // Ends only by an exception.
            async Task FollowAsync(TConnection service)
            {
                Task pause = Task.CompletedTask;
                bool isSoon = true;
                int noted = 0;
                while (true)
                {
                    if (next.IsCompleted && !(noted >= LargestBatch && pause.IsCompleted))
                    {
                        noted++;
                        _ = await next.ConfigureAwait(false);
                        if (Note(notifications.Current) && !isSoon)
                        {
                            isSoon = true;
                            pause = Task.Delay(Quiet, time, sessionEnded);
                        }

                        next = notifications.MoveNextAsync().AsTask();
                    }
                    else if (pause.IsCompleted)
                    {
                        await pause.ConfigureAwait(false);
                        isSoon = false;
                        noted = 0;
                        if (await ReadInTimeAsync(service, sessionEnded).ConfigureAwait(false) is { } reading
                            && !(next.IsCompletedSuccessfully && Outdates(notifications.Current)))
                        {
                            _backoff.Reset();
                            onRead(reading);
                        }

                        pause = Task.Delay(LongestPause, time, sessionEnded);
                    }
                    else
                    {
                        await Task.WhenAny(next, pause).ConfigureAwait(false);
                    }
                }
            }
        }
    }

    // Survives every error: the reading says why there is nothing.
    TimeSpan IReconnectingClient<TConnection>.Ended(Exception error)
    {
        QuorumException reason = error as QuorumException
            ?? new QuorumException(CorosyncError.Library, 0, IpcStage.Event, error.Message, error);
        onRead(Missing(new ClusterPart(kind, null, reason)));
        return _backoff.PauseAfter(reason);
    }

    void IReconnectingClient<TConnection>.Paused(TimeSpan overrun)
    {
    }

    protected abstract ValueTask<TConnection> ConnectAsync(CancellationToken cancellationToken);

    protected abstract ValueTask TrackAsync(TConnection connection, CancellationToken cancellationToken);

    protected abstract IAsyncEnumerable<TNotification> NotificationsOf(
        TConnection connection, CancellationToken cancellationToken);

    // Takes a notification of the service. Returns whether the service has to be read again because of it.
    protected abstract bool Note(TNotification notification);

    // Whether a reading is void if this notification has arrived while it was made.
    protected virtual bool Outdates(TNotification notification) => false;

    // Null while there is nothing to read.
    protected abstract ValueTask<ServiceReading?> ReadAsync(
        TConnection connection, DateTimeOffset now, CancellationToken cancellationToken);

    protected abstract ServiceReading Missing(ClusterPart part);

    // Limits the whole reading. Each request has a limit too, but the service decides how many requests there are.
    private async Task<ServiceReading?> ReadInTimeAsync(TConnection service, CancellationToken cancellationToken)
    {
        // This limit uses the system's clock, like the limits of requests. The monitor's clock can belong to a test,
        // and then it does not advance by itself.
        using CancellationTokenSource late = new(LongestRead, TimeProvider.System);
        using CancellationTokenSource limit =
            CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
        return await ReadAsync(service, time.GetUtcNow(), limit.Token).ConfigureAwait(false);
    }
}

// What a monitor reads beside quorum, if its options ask for it.
internal static class ServiceFollowers
{
    // Runs all followers until they are cancelled, or until one of them fails, which ends the others too.
    public static async Task RunAsync(MonitorCore core, QuorumMonitorOptions options, CancellationToken stop)
    {
        QuorumMonitorOptions limited = options with
        {
            Connection = options.Connection with { RequestTimeout = options.MaxStaleness },
        };
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(stop);
        CancellationToken sessionEnded = either.Token;
        List<Task> running = [];
        if (options.IncludeVotes)
        {
            running.Add(Task.Run(
                () => new VotesFollower(limited, core.Time, core.ServiceRead).RunAsync(sessionEnded), default));
        }

        if (options.IncludeNames)
        {
            running.Add(Task.Run(
                () => new NamesFollower(limited, core.Time, core.ServiceRead).RunAsync(sessionEnded), default));
        }

        if (running.Count > 0)
        {
            await Task.WhenAny(running).ConfigureAwait(false);
        }

        await either.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(running).ConfigureAwait(false);
    }
}
