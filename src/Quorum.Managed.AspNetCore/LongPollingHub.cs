using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Quorum.Managed.AspNetCore;

// Closes a hub's connections over long polling when quorum is lost. Such a connection outlives its requests, so its
// method would keep running if only these were cancelled. SignalR has no call that closes it from outside, so this
// class passes the hub the DELETE request with which SignalR's own clients do that. Thread-safe.
internal sealed partial class LongPollingHub(RequestDelegate hub, Func<HttpContext, IQuorumMonitor> monitorOf)
{
    // SignalR drops a connection without a poll after its DisconnectTimeout. This covers that timeout's default of
    // 15 s, and a busy machine.
    private static readonly TimeSpan Margin = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan LongestTimeout = TimeSpan.FromDays(30);

    // By the connection's id. Completing an entry ends the watch that began after its poll.
    private readonly ConcurrentDictionary<string, TaskCompletionSource> _watches = new(StringComparer.Ordinal);

    public static bool IsHub(EndpointBuilder endpoint) => endpoint.Metadata.OfType<HubMetadata>().Any();

    public Task ServeAsync(HttpContext context) =>
        HttpMethods.IsGet(context.Request.Method) && context.Request.Query["id"].ToString() is { Length: > 0 } id
            ? PollAsync(context, id)
            : hub(context);

    private static TimeSpan WatchTimeOf(IServiceProvider services) => Margin
        + (services.GetService<IOptions<ConnectionOptions>>()?.Value.DisconnectTimeout is { } timeout
            ? TimeSpan.FromTicks(Math.Clamp(timeout.Ticks, 0, LongestTimeout.Ticks))
            : TimeSpan.Zero);

    // It has the poll's user and headers, because an endpoint filter may check them.
    private static DefaultHttpContext CreateDelete(HttpContext poll)
    {
        DefaultHttpContext delete = new()
        {
            User = poll.User,
            Items = new Dictionary<object, object?>(poll.Items),
            Connection = { RemoteIpAddress = poll.Connection.RemoteIpAddress },
            Request =
            {
                Method = HttpMethods.Delete,
                Scheme = poll.Request.Scheme,
                PathBase = poll.Request.PathBase,
                Path = poll.Request.Path,
                QueryString = poll.Request.QueryString,
                RouteValues = new RouteValueDictionary(poll.Request.RouteValues),
            },
        };
        foreach (var (name, value) in poll.Request.Headers)
        {
            delete.Request.Headers[name] = value;
        }

        delete.SetEndpoint(poll.GetEndpoint());
        return delete;
    }

    // SignalR answers 202, or 400 for another transport, or 404 if the connection has already ended. Its content type
    // tells these answers from a filter's, which has a charset or no text.
    private static bool IsAnswerOfSignalR(HttpResponse response) =>
        response is { StatusCode: 202 or 400 or 404, ContentType: "text/plain" };

    [LoggerMessage(2, LogLevel.Warning, "A connection of {Endpoint} could not be closed at the loss of quorum")]
    private static partial void NotClosed(ILogger logger, Exception exception, string? endpoint);

    // A loss cancels an open poll, so it is enough to watch from the end of each poll.
    private async Task PollAsync(HttpContext context, string id)
    {
        CancellationToken lost = monitorOf(context).QuorumLost;
        try
        {
            await hub(context).ConfigureAwait(false);
        }
        finally
        {
            // An unknown id and a WebSocket have other statuses, and must not cost memory. If a loss has aborted the
            // response, its status is 503.
            if (context.Response.StatusCode is StatusCodes.Status200OK or StatusCodes.Status204NoContent
                || lost.IsCancellationRequested)
            {
                _ = WatchAsync(id, context, lost);
            }
        }
    }

    // The services come from the poll, because the builder of Blazor's endpoint has none. The poll is over at the first
    // await.
    private async Task WatchAsync(string id, HttpContext poll, CancellationToken lost)
    {
        DefaultHttpContext delete = CreateDelete(poll);
        TimeSpan watchTime = WatchTimeOf(poll.RequestServices);
        IServiceScopeFactory scopes = poll.RequestServices.GetRequiredService<IServiceScopeFactory>();
        TaskCompletionSource replaced = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _watches.TryGetValue(id, out TaskCompletionSource? earlier);
        _watches[id] = replaced;
        earlier?.TrySetResult();
        await replaced.Task.WaitAsync(watchTime, lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _watches.TryRemove(KeyValuePair.Create(id, replaced));
        if (lost.IsCancellationRequested)
        {
            // The thread of the loss still has to cancel the other requests.
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            await CloseAsync(delete, scopes).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Throws if the application was disposed, which has closed the connection too.
    private async Task CloseAsync(DefaultHttpContext delete, IServiceScopeFactory scopes)
    {
        AsyncServiceScope scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            try
            {
                delete.RequestServices = scope.ServiceProvider;
                await hub(delete).ConfigureAwait(false);
                if (!IsAnswerOfSignalR(delete.Response))
                {
                    throw new InvalidOperationException(
                        $"The DELETE request that closes the connection got the status {delete.Response.StatusCode}. "
                        + "Let the hub's endpoint filters pass it. It has the last poll's user, items and headers.");
                }
            }
            catch (Exception e)
            {
                ILogger logger = scope.ServiceProvider.GetRequiredService<ILogger<LongPollingHub>>();
                NotClosed(logger, e, delete.GetEndpoint()?.DisplayName);
            }
        }
    }
}
