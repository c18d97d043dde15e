using Quorum.Managed.Ipc;

namespace Quorum.Managed;

// Lets the monitors of a process connect to a daemon one after the other. If hundreds connected at once, their readings
// of cmap would time out and begin again. Each endpoint has its own queue, so a daemon that hangs does not hold up the
// monitors of another daemon. Thread-safe.
internal sealed class ConnectQueue(TimeProvider? time = null)
{
    // If an attempt takes longer, the next one starts beside it.
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(50);

    // Has only the endpoints that are in use, because each simulator has a new one.
    private readonly SharedObjects<QuorumEndpoint, SemaphoreSlim> _gates = new();

    public async Task<QuorumConnection> ConnectAsync(
        QuorumConnectionOptions options, CancellationToken cancellationToken)
    {
        Task<QuorumConnection> connecting;
        SemaphoreSlim gate = _gates.Acquire(options.Endpoint, static () => new SemaphoreSlim(1));
        try
        {
            await gate.WaitAsync(cancellationToken).ConfigureAwait(false);
            connecting = Task.Run(
                () => QuorumConnection.ConnectAsync(options, cancellationToken).AsTask(), cancellationToken);
            await Task.WhenAny(connecting, Task.Delay(HeadStart, time ?? TimeProvider.System, cancellationToken))
                .ConfigureAwait(false);
            if (RenewalThread.IsBehind)
            {
                // A new monitor has much to read. If they came faster than that, they would crowd out the running ones.
                RenewalThread.Post(() => UserCode.Queue(() => gate.Release()));
            }
            else
            {
                gate.Release();
            }
        }
        finally
        {
            _ = _gates.Release(options.Endpoint);
        }

        return await connecting.ConfigureAwait(false);
    }
}
