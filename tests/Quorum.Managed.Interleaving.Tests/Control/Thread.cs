namespace Quorum.Managed.Ipc.Interleavings;

// The runtime's, as a strand of the schedule.
internal sealed class Thread(Action<object?> body)
{
    public Thread(Action<object?> body, int stackBytes)
        : this(body) => _ = stackBytes;

    public Thread(Action body)
        : this(_ => body())
    {
    }

    public static Interrupts CurrentThread => Interrupts.OfThisStrand;

    public bool IsBackground { get; set; }

    public string? Name { get; set; }

    public static void Sleep(int milliseconds) => Schedule.Pause(milliseconds);

    public static bool Yield()
    {
        Schedule.Point();
        return true;
    }

    public void UnsafeStart(object? state = null)
    {
        if (Schedule.Current.LacksThreads && Schedule.Next(2) == 0)
        {
            throw new InsufficientMemoryException();
        }

        Schedule.Start(() => body(state));
    }
}
