using Quorum.Managed.Simulation.Tests;

namespace Quorum.Managed.Ipc;

// Takes the place of the library's own, and connects to the model.
internal sealed class IpcConnector(IpcConnectionOptions options, Deadline deadline)
{
    public ValueTask<IpcConnection> ConnectAsync(bool blocking, CancellationToken cancellationToken) => blocking
        ? throw new NotSupportedException("No thread of the simulation can block.")
        : Session.ConnectAsync(options, deadline, cancellationToken);
}
