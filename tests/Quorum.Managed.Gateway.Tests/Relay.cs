using System.Net;
using System.Net.Sockets;

namespace Quorum.Managed.Gateway.Tests;

/// <summary>Forwards connections to a gateway, as a proxy or a VPN does.</summary>
internal sealed class Relay : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _end = new();
    private readonly Task _accepting;
    private int _generation;

    public Relay(GatewayProcess gateway)
    {
        _listener.Start();
        _accepting = AcceptAsync(gateway);
    }

    public string Address => $"http://{_listener.LocalEndpoint}/";

    /// <summary>Stops forwarding the open connections, without closing them. New connections work.</summary>
    public void ForgetConnections() => Interlocked.Increment(ref _generation);

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
        _end.Dispose();
    }

    private async Task AcceptAsync(GatewayProcess gateway)
    {
        List<Task> connections = [];
        try
        {
            while (true)
            {
                connections.Add(ForwardAsync(await _listener.AcceptSocketAsync(_end.Token), gateway));
            }
        }
        finally
        {
            await Task.WhenAll(connections).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ForwardAsync(Socket socket, GatewayProcess gateway)
    {
        int generation = Volatile.Read(ref _generation);
        await using NetworkStream client = new(socket, ownsSocket: true);
        await using Stream server = await gateway.ConnectAsync(stop: _end.Token);
        await Task.WhenAll(CopyAsync(client, server), CopyAsync(server, client));

        async Task CopyAsync(Stream from, Stream to)
        {
            byte[] buffer = new byte[4096];
            int count;
            while ((count = await from.ReadAsync(buffer, _end.Token)) > 0)
            {
                await to.WriteAsync(
                    buffer.AsMemory(0, generation == Volatile.Read(ref _generation) ? count : 0), _end.Token);
            }
        }
    }
}
