using System.Collections.Concurrent;

namespace Quorum.Managed.Native;

// The open handles of the process. A number is never used twice, so a handle that was finalized stays bad.
internal static class Handles
{
    private static readonly ConcurrentDictionary<ulong, Client> Open = new(concurrencyLevel: 1, capacity: 7);

    // The numbers begin high, so that a variable that was never set, or a descriptor, is no handle.
    private static ulong s_last = 0x5155_4F52UL << 32;

    public static ulong Add(Client client)
    {
        ulong handle = Interlocked.Increment(ref s_last);
        Open[handle] = client;
        return handle;
    }

    public static Client? Find(ulong handle) => Open.TryGetValue(handle, out Client? client) ? client : null;

    // Returns false if another thread has removed the handle first.
    public static bool TryRemove(ulong handle) => Open.TryRemove(handle, out _);
}
