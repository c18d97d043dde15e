using System.Runtime.CompilerServices;

namespace Quorum.Managed.Ipc.Interleavings;

// The runtime's, for a lock that was entered once. Some waits time out within a few steps and the others never do, so
// that a lost pulse is a deadlock.
internal static class Monitor
{
    private static readonly ConditionalWeakTable<object, List<object>> Waiters = [];

    public static bool Wait(object key, TimeSpan timeout)
    {
        _ = timeout;
        object me = Schedule.Me;
        List<object> waiters = Waiters.GetOrCreateValue(key);
        waiters.Add(me);
        Exclusive.Of(key).Dispose();
        bool wasPulsed = Schedule.Until(() => !waiters.Contains(me), Schedule.Next(2) == 0 ? Schedule.Now : null);
        _ = Exclusive.Enter(key);
        _ = waiters.Remove(me);
        return wasPulsed;
    }

    public static void Pulse(object key)
    {
        if (Waiters.GetOrCreateValue(key) is { Count: > 0 } waiters)
        {
            waiters.RemoveAt(0);
        }
    }

    public static void PulseAll(object key) => Waiters.GetOrCreateValue(key).Clear();
}
