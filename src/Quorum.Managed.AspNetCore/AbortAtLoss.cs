using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Quorum.Managed.AspNetCore;

// Aborts a request as soon as its response has begun and quorum is lost, in either order. Cancelling RequestAborted is
// not enough: a WebSocket or a hub does not look at that token, and ends only with its connection.
#pragma warning disable CA2002 // It locks itself, because a separate lock would cost each request an allocation.
internal sealed class AbortAtLoss : IDisposable
{
    // The loss comes on another thread, and HttpContext is not thread-safe. The server's Abort is.
    private readonly IHttpRequestLifetimeFeature _request;
    private readonly HttpResponse _response;
    private readonly CancellationToken _lost;
    private readonly CancellationTokenRegistration _registration;
    private volatile bool _hasAborted;
    private bool _hasBegun;
    private bool _isDisposed;

    public AbortAtLoss(HttpContext context, CancellationToken lost)
    {
        _request = context.Features.GetRequiredFeature<IHttpRequestLifetimeFeature>();
        _response = context.Response;
        _lost = lost;
        context.Response.OnStarting(static self => ((AbortAtLoss)self).OnStarting(), this);
        _registration = lost.UnsafeRegister(static self => ((AbortAtLoss)self!).OnLost(), this);
    }

    public bool HasAborted => _hasAborted;

    // Call it when the endpoint has returned. It waits for an abort that is under way on another thread, because the
    // server uses its objects again for the next request.
    public void Dispose()
    {
        _registration.Dispose();
        lock (this)
        {
            _isDisposed = true;
        }
    }

    // Closing thousands of sockets takes time, and the thread of the loss still has to cancel the other requests.
    private void OnLost() =>
        ThreadPool.UnsafeQueueUserWorkItem(static self => self.AbortIfDue(), this, preferLocal: false);

    private Task OnStarting()
    {
        lock (this)
        {
            _hasBegun = true;
        }

        AbortIfDue();
        if (_hasAborted)
        {
            // The client gets nothing, but a middleware must not see a success. Later the status cannot be set.
            _response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        }

        return Task.CompletedTask;
    }

    private void AbortIfDue()
    {
        lock (this)
        {
            if (_hasBegun && _lost.IsCancellationRequested && !_isDisposed && !_hasAborted)
            {
                _hasAborted = true;
                _request.Abort();
            }
        }
    }
}
