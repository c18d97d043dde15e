namespace Quorum.Managed.Ipc;

// How much a thread does for a request before it leaves the request to other threads: how often it waits, and how long
// each time at most. YieldsToPool: it stops earlier if the thread pool has other work.
internal readonly record struct WaitBudget(int Waits, TimeSpan LongestWait, bool YieldsToPool = false)
{
    // For this long a thread goes on to further awaited requests. If it served only one, a backlog would shrink only as
    // often as a busy pool gets to it. Without a limit, other callers could keep the thread forever.
    public TimeSpan ServingTime { get; private init; } = TimeSpan.FromMilliseconds(1);

    // Sends the request, or takes its answer, if that is possible at once.
    public static WaitBudget None => new(0, TimeSpan.Zero);

    // For a caller that awaits. It spins, and then sleeps for a moment. Nearly every answer comes in that time. Waking
    // another thread for it would take several times the processor time of the request.
    public static WaitBudget OfCaller => new(2, TimeSpan.FromMilliseconds(1), YieldsToPool: true);

    // For the renewal thread. A daemon that hangs must not hold up the monitors of another one.
    public static WaitBudget OfRenewal => RenewalThread.IsBehind ? None : OfCaller with { YieldsToPool = false };

    // For a thread of the pool. While it waits, an answer is seen at once. The timer would see it milliseconds later.
    public static WaitBudget OfPool =>
        OfBlocked with { Waits = 10, YieldsToPool = true, ServingTime = TimeSpan.FromMilliseconds(10) };

    // For a caller that blocks, which repeats it. The wait is longer than a tick of the kernel's clock (4 ms on most
    // kernels). For a shorter sleep the kernel programs its timer twice in each call, which costs microseconds on a
    // virtual machine.
    public static WaitBudget OfBlocked => new(1, TimeSpan.FromMilliseconds(5));
}
