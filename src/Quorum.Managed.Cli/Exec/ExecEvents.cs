using System.Runtime.InteropServices;

namespace Quorum.Managed.Cli;

// What exec waits for: signals, its guard, and the monitor's changes. One thread waits; any thread may call Wake.
internal sealed unsafe class ExecEvents
{
    private const int SignalInfoBytes = 128;
    private const int SignalInfos = 16;
    private const int CodeOffset = 8;

    private readonly int _signals = Libc.Signalfd(SignalSet.Held);
    private readonly int _wake = Libc.Eventfd();
    private readonly byte* _buffer = (byte*)NativeMemory.Alloc(SignalInfoBytes * SignalInfos);

    public void Wake()
    {
        ulong one = 1;
        _ = Libc.Write(_wake, &one, sizeof(ulong));
    }

    // Waits for something, at most for this time.
    public void Wait(int guard, TimeSpan limit)
    {
        Libc.Pollfd* poll = stackalloc Libc.Pollfd[3];
        poll[0] = new() { Descriptor = _signals, Events = Libc.PollIn };
        poll[1] = new() { Descriptor = _wake, Events = Libc.PollIn };
        poll[2] = new() { Descriptor = guard, Events = Libc.PollIn };
        _ = Libc.Ppoll(poll, 3, limit);
        if (poll[1].Returned != 0)
        {
            ulong wakes = 0;
            _ = Libc.Read(_wake, &wakes, sizeof(ulong));
        }
    }

    // The signals that have come, and whether the kernel sent each, as for Ctrl-C.
    public List<(SignalNumber Signal, bool ByKernel)> TakeSignals()
    {
        const int byKernel = 0x80; // SI_KERNEL
        List<(SignalNumber Signal, bool ByKernel)> signals = [];
        int bytes;
        while ((bytes = Libc.Read(_signals, _buffer, SignalInfoBytes * SignalInfos)) > 0)
        {
            for (int at = 0; at < bytes; at += SignalInfoBytes)
            {
                signals.Add((*(SignalNumber*)(_buffer + at), *(int*)(_buffer + at + CodeOffset) == byKernel));
            }
        }

        return signals;
    }
}
