using System.Buffers;
using System.ComponentModel;
using System.IO.Pipelines;
using System.Net.Sockets;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Testing;

// The handshake of one connection: reads the request, opens the channel, and answers with the names of the channel's
// files.
internal sealed class Handshake(SimulatorServer server, SimulatorConnection connection, Socket setup)
{
    // Returns whether to serve the connection. If a client sends too little, this waits forever.
    public async ValueTask<bool> RunAsync(PipeReader input)
    {
        ReadResult first = await input.ReadAtLeastAsync(ConnectRequest.Size, server.Stopping).ConfigureAwait(false);
        if (first.Buffer.Length < ConnectRequest.Size)
        {
            return false;
        }

        byte[] received = first.Buffer.Slice(0, ConnectRequest.Size).ToArray();
        input.AdvanceTo(first.Buffer.GetPosition(ConnectRequest.Size)); // The bytes after the request are doorbells.
        await server.Faults.WaitUntilLiftedAsync([FaultKind.Hang], server.Stopping).ConfigureAwait(false);
        ConnectRequest request = ConnectRequest.Read(received);
        ConnectResponse response;
        SimulatorFault? slow;
        lock (server.Mutex)
        {
            if (connection.IsClosed)
            {
                return false;
            }

            if (connection.TakeFault(FaultKind.SilentHandshake) is not null)
            {
                return true; // The connection has no channel. It is served until the client closes it.
            }

            slow = connection.TakeFault(FaultKind.SlowHandshake);
            response = Grant(request);
        }

        await Task.Delay(slow?.Delay ?? TimeSpan.Zero, server.Stopping).ConfigureAwait(false);
        byte[] answer = new byte[ConnectResponse.Size];
        response.WriteTo(answer);
        _ = await setup.SendAsync(answer, server.Stopping).ConfigureAwait(false);
        if (response.Error != 0)
        {
            return false;
        }

        lock (server.Mutex)
        {
            if (!connection.IsClosed)
            {
                connection.Begin();
            }

            return !connection.IsClosed;
        }
    }

    private ConnectResponse Grant(ConnectRequest request)
    {
        uint maxMessageSize = Math.Max(request.MaxMessageSize, (uint)server.Options.MinimumMaxMessageSize);
        long connectionId = server.NextConnectionId();
        try
        {
            PeerCredentials client = SetupSocket.PeerCredentialsOf(setup);
            int error = connection.TakeFault(FaultKind.Refuse) is { } refuse ? refuse.Number
                : !server.Allows(client) ? Errno.EACCES
                // Answers like a daemon whose /dev/shm is full. This library's clients never ask for that much.
                : maxMessageSize > IpcConnectionOptions.LargestMaxMessageSize ? Errno.ENOSPC
                : 0;
            return error == 0
                ? OpenChannel(client, maxMessageSize)
                    .Describe(new() { MaxMessageSize = maxMessageSize, ConnectionId = connectionId })
                : new ConnectResponse { Error = -error };
        }
        catch (Exception e) when (e is Win32Exception or IOException or UnauthorizedAccessException)
        {
            // A full file system is the only failure for which .NET has no error number.
            int errno = (e as Win32Exception)?.NativeErrorCode ?? Errno.OfFile(e) ?? Errno.ENOSPC;
            return new ConnectResponse { Error = -errno };
        }
    }

    private ServerChannel OpenChannel(PeerCredentials client, uint maxMessageSize)
    {
        ChannelDirectory directory =
            ChannelDirectory.Create(client, setup.SafeHandle.DangerousGetHandle(), connection.Service.Name);
        ServerChannel channel;
        try
        {
            channel = server.Options.Transport == IpcConnectionType.Socket
                ? new DatagramChannel(directory, maxMessageSize, server.Options.Inside)
                : new SharedMemoryChannel(setup, directory, maxMessageSize);
        }
        catch
        {
            directory.Remove();
            throw;
        }

        connection.Open(channel); // It removes the directory at its end.
        directory.GiveToClient();
        return channel;
    }
}
