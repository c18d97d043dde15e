using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Quorum.Managed.AspNetCore;

/// <summary>Endpoints that answer only while this node is quorate.</summary>
public static partial class QuorumEndpointExtensions
{
    /// <summary>
    /// Makes an endpoint answer 503 with Retry-After unless this node is quorate when the request arrives. Add the
    /// monitor with <c>AddQuorumMonitor</c>, from the package Quorum.Managed.Hosting.
    /// </summary>
    /// <remarks>
    /// <para>
    /// Works for minimal endpoints, groups and controllers. If routing replaces an endpoint with another one, as it
    /// does after <c>MapFallbackToController</c>, it cannot be guarded, and building it fails. The body of the 503 is a
    /// problem (RFC 9457) with the member <c>state</c>: inquorate or unknown. The state comes from
    /// <see cref="IQuorumMonitor.Current"/>, without a request to corosync. Quorum can be lost while the endpoint runs.
    /// Guard what the endpoint writes elsewhere with <see cref="QuorumSnapshot.LeaseEnd"/>, or stop writing when the
    /// request is cancelled.
    /// </para>
    /// <para>
    /// Responses are never cached, because a cache would also answer without quorum. The header <c>Cache-Control</c> is
    /// always <c>no-store</c>, whatever the endpoint sets, and <c>CacheOutput()</c> has no effect. There is one
    /// exception: with <c>UseResponseCaching()</c>, the response is cached if the endpoint first takes
    /// <c>Response.Body</c> and then sets the header to public.
    /// </para>
    /// </remarks>
    /// <typeparam name="TBuilder">The type of the endpoint or group.</typeparam>
    /// <param name="builder">The endpoint or group.</param>
    /// <param name="options">The options; <see langword="null"/> for the defaults.</param>
    /// <returns>The endpoint or group.</returns>
    /// <exception cref="ArgumentOutOfRangeException">An option is out of its range.</exception>
    public static TBuilder RequireQuorum<TBuilder>(this TBuilder builder, RequireQuorumOptions? options = null)
        where TBuilder : IEndpointConventionBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        options ??= new RequireQuorumOptions();
        options.Validate();
        // Runs last, when everything about the endpoint is known. An endpoint that cannot be guarded must not be
        // served.
        builder.Finally(endpoint =>
        {
            if (endpoint.RequestDelegate is not { } next
                || endpoint.Metadata.OfType<IDynamicEndpointMetadata>().Any(static metadata => metadata.IsDynamic))
            {
                throw new InvalidOperationException(
                    $"RequireQuorum cannot guard {endpoint.DisplayName}, because routing puts another endpoint in its "
                    + "place. Guard the controllers or pages themselves.");
            }

            RequestDelegate withQuorum = context => ServeWithQuorumAsync(context, next, options);
            endpoint.RequestDelegate = context => UncachedResponse.ServeAsync(context, withQuorum);
        });
        return builder;
    }

    private static async Task ServeWithQuorumAsync(
        HttpContext context, RequestDelegate next, RequireQuorumOptions options)
    {
        IQuorumMonitor monitor = options.ServiceKey is { } key
            ? context.RequestServices.GetRequiredKeyedService<IQuorumMonitor>(key)
            : context.RequestServices.GetRequiredService<IQuorumMonitor>();
        // Read the token before the snapshot. Then the token belongs to the period that the snapshot confirms, or it is
        // already cancelled.
        CancellationToken lost = monitor.QuorumLost;
        if (!monitor.Current.IsQuorate || lost.IsCancellationRequested)
        {
            await RefuseAsync(context, monitor.Current, options).ConfigureAwait(false);
            return;
        }

        if (!options.CancelOnLoss)
        {
            await next(context).ConfigureAwait(false);
            return;
        }

        // The thread that reports the loss runs the callbacks of all requests. A thread for each request would take
        // seconds on a busy machine, and the thread pool may be starved by requests that hang in the partition.
        CancellationToken aborted = context.RequestAborted;
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(aborted, lost);
        context.RequestAborted = either.Token;
        try
        {
            await next(context).ConfigureAwait(false);
        }
        catch (Exception e) when (lost.IsCancellationRequested && !aborted.IsCancellationRequested)
        {
            // The loss of quorum ended the endpoint. Some libraries throw their own exception when they are cancelled.
            if (e is not OperationCanceledException)
            {
                Logger(context).CancelledRequestFailed(e, context.GetEndpoint()?.DisplayName);
            }
        }
        finally
        {
            context.RequestAborted = aborted;
        }

        if (lost.IsCancellationRequested && !aborted.IsCancellationRequested)
        {
            await EndAsync(context, monitor, options).ConfigureAwait(false);
        }
    }

    // Ends the response after quorum was lost while the endpoint ran. Some results treat the cancellation as a client
    // that has disconnected, and stop halfway. So a response that has begun is aborted, or it would look complete.
    private static async Task EndAsync(HttpContext context, IQuorumMonitor monitor, RequireQuorumOptions options)
    {
        if (context.Response.HasStarted)
        {
            context.Abort();
            return;
        }

        context.Response.Clear();
        await RefuseAsync(context, monitor.Current, options).ConfigureAwait(false);
    }

    private static async Task RefuseAsync(HttpContext context, QuorumSnapshot snapshot, RequireQuorumOptions options)
    {
        context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        context.Response.Headers.RetryAfter =
            Math.Ceiling(options.RetryAfter.TotalSeconds).ToString(CultureInfo.InvariantCulture);
        context.Response.ContentType = "application/problem+json";
        if (HttpMethods.IsHead(context.Request.Method))
        {
            return;
        }

        // If the state is quorate here, quorum was lost and is already back.
        string state = snapshot.State == QuorumState.Inquorate ? "inquorate" : "unknown";
        byte[] body = Encoding.UTF8.GetBytes(
            $$"""{"type":"about:blank","title":"This node has no quorum.","status":503,"state":"{{state}}"}""");
        await context.Response.Body.WriteAsync(body, context.RequestAborted).ConfigureAwait(false);
    }

    private static ILogger Logger(HttpContext context) => context.RequestServices
        .GetRequiredService<ILoggerFactory>().CreateLogger(typeof(QuorumEndpointExtensions).FullName!);

    [LoggerMessage(1, LogLevel.Warning, "{Endpoint} was cancelled by the loss of quorum and failed")]
    private static partial void CancelledRequestFailed(this ILogger logger, Exception exception, string? endpoint);
}
