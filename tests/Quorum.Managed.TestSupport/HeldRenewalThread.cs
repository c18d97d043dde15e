namespace Quorum.Managed.TestSupport;

/// <summary>Keeps the library's renewal thread blocked until it is disposed.</summary>
public sealed class HeldRenewalThread : IDisposable
{
    private readonly TaskCompletionSource _end = new();

    /// <summary>Returns when the thread is blocked.</summary>
    public HeldRenewalThread()
    {
        TaskCompletionSource held = new();
        Action hold = () =>
        {
            held.SetResult();
            _end.Task.Wait();
        };
        Type thread = Type.GetType("Quorum.Managed.Ipc.RenewalThread, Quorum.Managed.Ipc", throwOnError: true)!;
        _ = thread.GetMethod("Post")!.Invoke(null, [hold]);
        Wait.Until(() => held.Task.IsCompleted, "the renewal thread");
    }

    /// <summary>Lets the thread continue.</summary>
    public void Dispose() => _end.TrySetResult();
}
