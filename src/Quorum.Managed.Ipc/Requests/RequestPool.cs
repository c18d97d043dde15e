using Microsoft.Extensions.ObjectPool;

namespace Quorum.Managed.Ipc;

// The unused request objects of one type, with their memory, shared by all connections of the process.
internal static class RequestPool<T>
    where T : PendingRequest, new()
{
    // How many callers can wait at the same time before a call allocates memory. A web server has a caller for
    // each of its requests. After such a crowd the pool keeps less than 1 MB.
    private const int MostKept = 1024;

    private static readonly DefaultObjectPool<T> Pool = new(new DefaultPooledObjectPolicy<T>(), MostKept);

    public static T Get() => Pool.Get();

    public static void Return(T request) => Pool.Return(request);
}
