namespace Quorum.Managed.Ipc;

// Thread.Interrupt makes a thread throw wherever it has to wait, even for a moment at a lock inside the runtime. If
// that happened halfway through a hand-over, other callers would wait forever. So such a step is repeated, and the
// interrupt is left for the thread's next wait.
internal static class Uninterrupted
{
    public static TResult Run<T, TResult>(T state, Func<T, TResult> step)
    {
        for (bool wasInterrupted = false; ; wasInterrupted = true)
        {
            try
            {
                TResult result = step(state);
                if (wasInterrupted)
                {
                    Thread.CurrentThread.Interrupt();
                }

                return result;
            }
            catch (ThreadInterruptedException)
            {
                // The step has waited for a lock, and has not done anything yet.
            }
        }
    }

    // In a using statement, it takes the place of the lock statement.
    public static HeldLock Enter(Lock wanted) => new(Run(wanted, static wanted =>
    {
        wanted.Enter();
        return wanted;
    }));

    public readonly ref struct HeldLock(Lock held)
    {
        public void Dispose() => held.Exit();
    }
}
