using Microsoft.Win32.SafeHandles;

namespace Quorum.Managed.Ipc.Interop;

// Tells callers that await when a socket is readable, with one thread and one epoll descriptor for the whole process.
// It is written by hand because .NET's Socket also watches for room to write. Each doorbell that the daemon reads would
// wake .NET's thread for sockets and a thread of the pool, which costs more than the request. Thread-safe.
internal static class SocketWatcher
{
    private static readonly Lock Gate = new();

    // The descriptors that are in the epoll set, each with the signal that its callers share.
    private static readonly Dictionary<int, TaskCompletionSource> Watched = [];
    private static SafeFileHandle? _epoll;
    private static bool _running;

    // Completes when one of the sockets is readable, has ended or is released. The sockets may be the same one. While a
    // socket is watched, all its callers must name the same pair.
    public static Task WhenReadable(int first, int second)
    {
        lock (Gate)
        {
            try
            {
                _epoll ??= SocketCalls.CreateEpoll();
                if (!_running)
                {
                    new Thread(Run) { IsBackground = true, Name = "quorum sockets" }.UnsafeStart();
                    _running = true;
                }

                if (!Watched.TryGetValue(first, out TaskCompletionSource? readable) || readable.Task.IsCompleted)
                {
                    readable = new(TaskCreationOptions.RunContinuationsAsynchronously);
                }

                Watch(second, readable);
                Watch(first, readable);
                return readable.Task;
            }
            catch (Exception e) when (e is IpcException or OutOfMemoryException)
            {
                // This process can have no further descriptor or thread now. So its callers check for themselves.
                return Task.Delay(SocketCalls.ShortWait);
            }
        }
    }

    // Ends the waits for a socket. Call it before the socket is closed, because the next file can get its number.
    public static void End(int socket)
    {
        lock (Gate)
        {
            if (Watched.Remove(socket, out TaskCompletionSource? readable))
            {
                SocketCalls.RemoveFromEpoll(_epoll!, socket);
                _ = readable.TrySetResult();
            }
        }
    }

    private static void Watch(int socket, TaskCompletionSource readable)
    {
        if (!Watched.ContainsKey(socket))
        {
            SocketCalls.AddToEpoll(_epoll!, socket);
        }

        Watched[socket] = readable;
    }

    private static void Run()
    {
        while (true)
        {
            _ = SocketCalls.Poll(Deadline.Never, _epoll!);

            // Under the lock, the socket that is ready cannot be closed and replaced by another one with its number.
            lock (Gate)
            {
                End(SocketCalls.NextReady(_epoll!));
            }
        }
    }
}
