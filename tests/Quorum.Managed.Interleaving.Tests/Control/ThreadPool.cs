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

    // Task.Run. It throws if the pool cannot start a thread, even if another thread has taken the task by then.
    public static void RunTask(Action action)
    {
        bool fails = Schedule.Current.LacksThreads && Schedule.Next(2) == 0;
        if (!fails || Schedule.Next(2) == 0)
        {
            Schedule.Start(() => Run(action));
        }

        if (fails)
        {
            throw new TaskSchedulerException();
        }
    }

    public static void Run(Action action)
    {
        Schedule schedule = Schedule.Current;
        _ = Schedule.Until(() => !schedule.IsPoolBusy);
        action();
    }
}
