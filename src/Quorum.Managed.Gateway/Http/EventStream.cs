using System.Text;

namespace Quorum.Managed.Gateway;

// Server-sent events: the status at once and after each change, and heartbeats between them. A slow reader misses the
// events in between, because nothing is queued.
internal static class EventStream
{
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(5);

    // If a reader has gone, or never reads, Kestrel notices it and ends the connection.
    public static async Task ServeAsync(HttpContext context, NodeWatch watch, GatewayStatus status)
    {
        context.Response.ContentType = "text/event-stream; charset=utf-8";
        // Without this header, nginx would buffer the events.
        context.Response.Headers["X-Accel-Buffering"] = "no";
        if (HttpMethods.IsHead(context.Request.Method))
        {
            return;
        }

        CancellationToken gone = context.RequestAborted;
        try
        {
            // Create the first status for this reader, because the newest shared status may be some seconds old.
            long sent = watch.LatestStatus.Number;
            await WriteAsync(StatusEvent.Message("status", sent, status.Json()));
            while (true)
            {
                StatusEvent latest = watch.LatestStatus;
                if (latest.Number > sent)
                {
                    sent = latest.Number;
                    await WriteAsync(latest.Bytes);
                }
                else if (latest.IsLast)
                {
                    return;
                }
                else
                {
                    Task next = latest.Next.Task;
                    await next
                        .WaitAsync(HeartbeatInterval, gone).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    gone.ThrowIfCancellationRequested();
                    if (!next.IsCompleted && watch.IsAlive)
                    {
                        await WriteAsync(StatusEvent.Message("heartbeat", null, status.ReadinessJson()));
                    }
                }
            }
        }
        catch (OperationCanceledException) when (gone.IsCancellationRequested)
        {
            // The reader has disconnected.
        }

        async Task WriteAsync(byte[] message)
        {
            await context.Response.Body.WriteAsync(message, gone);
            await context.Response.Body.FlushAsync(gone);
        }
    }
}

// A status that is shared by all readers, so that its bytes are created only once. Next completes when there is a newer
// status. IsLast: there will be no more.
internal sealed record StatusEvent(long Number, byte[] Bytes, bool IsLast = false)
{
    public TaskCompletionSource Next { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static byte[] Message(string name, long? id, byte[] json)
    {
        string idLine = id is { } number ? $"id: {number}\n" : "";
        return [.. Encoding.UTF8.GetBytes($"event: {name}\n{idLine}data: "), .. json, .. "\n\n"u8];
    }
}
