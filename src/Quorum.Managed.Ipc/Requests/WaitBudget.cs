namespace Quorum.Managed.Ipc;

// How much a thread does for a request before it leaves the request to other threads: how often it waits, and how long
// each time at most. YieldsToPool: it stops earlier if the thread pool has other work.
internal readonly record struct WaitBudget(int Waits, TimeSpan LongestWait, bool YieldsToPool = false)
{
    // Sends the request, or takes its answer, if that is possible at once.
    public static WaitBudget None => default;

    // For a caller that awaits. It spins, and then sleeps for a moment. Nearly every answer comes in that time. Waking
    // another thread for it would take several times the processor time of the request.
    public static WaitBudget OfCaller => new(2, TimeSpan.FromMilliseconds(1), YieldsToPool: true);

    // For a thread of the pool. While it waits, an answer is seen at once. The timer would see it milliseconds later.
    public static WaitBudget OfPool => OfBlocked with { Waits = 10, YieldsToPool = true };

    // For a caller that blocks, which repeats it. The wait is longer than a tick of the kernel's clock (4 ms on most
    // kernels). For a shorter sleep the kernel programs its timer twice in each call, which costs microseconds on a
    // virtual machine.
    public static WaitBudget OfBlocked => new(1, TimeSpan.FromMilliseconds(5));
}
