namespace Quorum.Managed;

// A connection that is made when it is first needed, and kept for the next use. If a use fails, the connection is
// closed, because its state is then unknown, unless the use says that a late answer does no harm, or only a value
// was unreadable. For one caller at a time.
internal sealed class ReusedConnection<TConnection>(Func<CancellationToken, ValueTask<TConnection>> connect)
    : IDisposable
    where TConnection : class, IDisposable
{
    private TConnection? _connection;

    public async ValueTask<T> UseAsync<T>(
        Func<TConnection, CancellationToken, ValueTask<T>> use,
        CancellationToken cancellationToken,
        bool mayBeLate = false)
    {
        try
        {
            _connection ??= await connect(cancellationToken).ConfigureAwait(false);
            return await use(_connection, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not UnreadableValueException && !(mayBeLate && IsOnlyLate(e)))
        {
            Dispose();
            throw;
        }
    }

    // The next use makes a new connection.
    public void Dispose()
    {
        _connection?.Dispose();
        _connection = null;
    }

    private static bool IsOnlyLate(Exception e) =>
        e is QuorumException and not QuorumConnectionClosedException && RequestTimeouts.IsTimeout(e);
}
