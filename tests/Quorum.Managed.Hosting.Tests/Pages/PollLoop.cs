using System.Runtime.InteropServices;
using Quorum.Managed;

namespace Pages;

#pragma warning disable CA5392, SYSLIB1054 // A reader's project compiles this without unsafe code.
internal static class PollLoop
{
    private const short POLLIN = 1;
    private const int EINTR = 4;

    // Runs the connection's callbacks until somebody presses Enter.
    public static void Run(QuorumConnection connection)
    {
        int descriptor = (int)connection.PollHandle.DangerousGetHandle();
        PollFd[] watched = [new(descriptor, POLLIN), new(0, POLLIN)];
        while (watched[1].ReturnedEvents == 0)
        {
            if (Poll(watched, 2, IntPtr.Zero, IntPtr.Zero) < 0 && Marshal.GetLastPInvokeError() != EINTR)
            {
                throw new IOException(Marshal.GetLastPInvokeErrorMessage());
            }

            connection.Dispatch(DispatchFlags.All);
        }
    }

    // Unlike poll, ppoll also works in a statically linked program. A null pointer as the timeout means no limit.
    [DllImport("libc", EntryPoint = "ppoll", SetLastError = true)]
    private static extern int Poll([In, Out] PollFd[] watched, nuint count, nint timeout, nint signalMask);

    private record struct PollFd(int Descriptor, short Events, short ReturnedEvents = 0);
}
