using Quorum.Managed.Ipc;

namespace Quorum.Managed.Cli;

// One end of the connection between exec and its guard. No call waits.
internal sealed unsafe class Channel(int descriptor)
{
    public int Descriptor => descriptor;

    // False when the other side is gone or does not read.
    public bool Send(GuardMessage message) => Libc.Write(descriptor, &message, sizeof(GuardMessage)) > 0;

    // The other side gets a copy of the descriptor with the message.
    public bool Send(GuardMessage message, int copied) =>
        Libc.Sendmsg(descriptor, &message, sizeof(GuardMessage), copied) > 0;

    public GuardMessage? Receive() => Receive(out _);

    // Reads a message. None in it: there is no more at the moment. Null: the other side is gone. copied: the descriptor
    // that came with it, or -1.
    public GuardMessage? Receive(out int copied)
    {
        GuardMessage message = default;
        int got = Libc.Recvmsg(descriptor, &message, sizeof(GuardMessage), out copied);
        return got == sizeof(GuardMessage) ? message
            : got is -Errno.EAGAIN or -Errno.EINTR ? default(GuardMessage)
            : null;
    }
}
