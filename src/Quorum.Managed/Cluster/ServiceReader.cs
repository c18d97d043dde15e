namespace Quorum.Managed;

// Reads one of the four services for a ClusterView. If a service fails, its part of the view is missing, because the
// others are still worth showing. Only one caller may use it at a time.
internal sealed class ServiceReader<TConnection>(
    ClusterPartKind kind, TimeProvider clock, Func<CancellationToken, ValueTask<TConnection>> connect) : IDisposable
    where TConnection : class, IDisposable
{
    private readonly ReusedConnection<TConnection> _connection = new(connect);

    public async ValueTask<ServiceResult<T>> ReadAsync<T>(
        Func<TConnection, CancellationToken, ValueTask<T>> read, CancellationToken cancellationToken)
        where T : class
    {
        try
        {
            return await _connection.UseAsync(ReadOnceAsync, cancellationToken).ConfigureAwait(false);
        }
        catch (QuorumException e)
        {
            return new(new ClusterPart(kind, null, e), null);
        }

        async ValueTask<ServiceResult<T>> ReadOnceAsync(TConnection connection, CancellationToken token)
        {
            DateTimeOffset start = clock.GetUtcNow();
            T value = await read(connection, token).ConfigureAwait(false);
            return new(new ClusterPart(kind, start, (value as IPartialResult)?.Problem), value);
        }
    }

    public void Dispose() => _connection.Dispose();
}

// What was read of one service, or why it was not.
internal readonly record struct ServiceResult<T>(ClusterPart Part, T? Value)
    where T : class;

// The result of a service that could not answer everything.
internal interface IPartialResult
{
    // Null if nothing is missing.
    QuorumException? Problem { get; }
}
