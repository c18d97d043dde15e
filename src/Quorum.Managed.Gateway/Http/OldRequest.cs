using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Quorum.Managed.Gateway;

// Accepts requests from simple health checks. If a request is only "GET /readyz", without a version of HTTP, a version
// is added, because Kestrel would refuse the request. Only the first bytes of a connection are checked for this. A
// client that closes its sending side after the request, as "nc -N" does, still gets its answer.
internal static class OldRequest
{
    public static async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next, TimeSpan limit)
    {
        PipeReader input = connection.Transport.Input;
        // Kestrel's own time limits apply only after this step.
        CancellationToken stopping =
            connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? default;
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        end.CancelAfter(limit);
        ReadResult read;
        try
        {
            read = await input.ReadAsync(end.Token);
        }
        catch (Exception e) when (e is OperationCanceledException or IOException)
        {
            // The client sent nothing, or has disconnected.
            return;
        }

        if (Translate(read.Buffer.FirstSpan) is { } request)
        {
            input.AdvanceTo(read.Buffer.End);
            connection.Transport =
                new DuplexPipe(PipeReader.Create(new ReadOnlySequence<byte>(request)), connection.Transport.Output);
        }
        else
        {
            input.AdvanceTo(read.Buffer.Start);
        }

        // Kestrel would treat the end of the input as the end of the connection, and drop the answer. If the client has
        // really disconnected, the next write notices it.
        connection.ConnectionClosed = CancellationToken.None;
        await next(connection);
    }

    // Returns null for any other request.
    private static byte[]? Translate(ReadOnlySpan<byte> start)
    {
        int end = start.IndexOf((byte)'\n');
        ReadOnlySpan<byte> line = end < 0 ? [] : start[..end].TrimEnd(" \r"u8);
        return line.StartsWith("GET /"u8) && !line["GET ".Length..].Contains((byte)' ')
            ? [.. line, .. " HTTP/1.0\r\n\r\n"u8]
            : null;
    }
}
