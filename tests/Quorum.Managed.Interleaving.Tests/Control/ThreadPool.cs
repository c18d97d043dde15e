namespace Quorum.Managed.Ipc.Interleavings;

// The runtime's, with a strand for each work item. It begins when a thread of the pool is free.
internal static class ThreadPool
{
    // Other parts of a program can queue work at any time.
    public static long PendingWorkItemCount => Schedule.Next(2);

    public static bool UnsafeQueueUserWorkItem(IThreadPoolWorkItem item, bool preferLocal)
    {
        _ = preferLocal;
        Schedule.Start(() => Run(item.Execute));
        return true;
    }

    public static void Run(Action action)
    {
        Schedule schedule = Schedule.Current;
        _ = Schedule.Until(() => !schedule.IsPoolBusy);
        action();
    }
}
