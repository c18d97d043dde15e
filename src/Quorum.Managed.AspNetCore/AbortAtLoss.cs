using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Quorum.Managed.AspNetCore;

// Aborts a request as soon as its response has begun and quorum is lost, in either order. Cancelling RequestAborted is
// not enough: a WebSocket or a hub does not look at that token, and ends only with its connection.
internal sealed class AbortAtLoss : IDisposable
{
    // The loss comes on another thread, and HttpContext is not thread-safe. The server's Abort is.
    private readonly IHttpRequestLifetimeFeature _request;
    private readonly CancellationToken _lost;
    private readonly CancellationTokenRegistration _registration;
    private volatile bool _hasBegun;
    private volatile bool _hasAborted;
    private volatile bool _isDisposed;

    public AbortAtLoss(HttpContext context, CancellationToken lost)
    {
        _request = context.Features.GetRequiredFeature<IHttpRequestLifetimeFeature>();
        _lost = lost;
        context.Response.OnStarting(static self => ((AbortAtLoss)self).OnStarting(), this);
        _registration = lost.UnsafeRegister(static self => ((AbortAtLoss)self!).AbortIfDue(), this);
    }

    public bool HasAborted => _hasAborted;

    // Call it when the endpoint has returned. It waits for an abort that is under way on another thread, because the
    // server uses its objects again for the next request.
    public void Dispose()
    {
        _isDisposed = true;
        _registration.Dispose();
    }

    private Task OnStarting()
    {
        _hasBegun = true;

        // Without the barrier, this thread could miss the loss while the thread of the loss misses _hasBegun.
        Interlocked.MemoryBarrier();
        AbortIfDue();
        return Task.CompletedTask;
    }

    private void AbortIfDue()
    {
        if (_hasBegun && _lost.IsCancellationRequested && !_isDisposed)
        {
            _hasAborted = true;
            _request.Abort();
        }
    }
}
