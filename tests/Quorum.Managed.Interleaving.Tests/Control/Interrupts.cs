namespace Quorum.Managed.Ipc.Interleavings;

// Thread.Interrupt for one strand. It ends the strand's present or next wait for a Lock or an AutoResetEvent.
internal sealed class Interrupts
{
    [field: ThreadStatic]
    public static Interrupts OfThisStrand => field ??= new();

    public bool IsPending { get; private set; }

    public static bool WaitUntil(Func<bool> condition, long? limit)
    {
        Interrupts own = OfThisStrand;
        _ = Schedule.Until(() => own.IsPending || condition(), limit);
        if (own.IsPending)
        {
            own.IsPending = false;
            throw new ThreadInterruptedException();
        }

        return condition();
    }

    public void Interrupt() => IsPending = true;
}
