using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cfg;

namespace Quorum.Managed;

// Keeps track of the daemon's questions whether corosync may stop. The daemon only counts replies, so a second reply to
// the same question would count as another client's reply.
internal sealed class ShutdownQuestions(CfgConnection connection)
{
    // 1 while the caller has got a question and has not replied to it.
    private int _open;

    // How many questions the caller has got.
    private int _count;

    public async ValueTask ReplyAsync(bool allow, CallMode mode)
    {
        connection.ThrowIfDisposed();
        if (allow)
        {
            // A yes stops corosync, so it must not be sent for a caller that has already given up.
            mode.CancellationToken.ThrowIfCancellationRequested();
        }

        int count = Volatile.Read(ref _count);
        if (Interlocked.Exchange(ref _open, 0) == 0)
        {
            throw new InvalidOperationException(
                "There is no question to reply to: reply once to each ShutdownRequested.");
        }

        // The daemon asks only one question at a time. If a newer question is waiting to be read, this one has been
        // decided, and a reply to it would count as a reply to the newer one.
        if (IsOvertaken())
        {
            throw QuorumErrors.Refused<ReplyToShutdownRequest, StatusResponse>(CorosyncError.Access);
        }

        await Cleanup<ReplyToShutdownRequest, StatusResponse>
            .EndAsync(connection, new(allow), mode, () => IsOvertaken() || Volatile.Read(ref _count) != count)
            .ConfigureAwait(false);
    }

    // Returns null for an unknown event from a newer daemon.
    public TestShutdownEvent? Read(int id, ReadOnlySpan<byte> message)
    {
        if (id != TestShutdownEvent.Id)
        {
            return null;
        }

        TestShutdownEvent question = connection.Read<TestShutdownEvent>(message);
        _ = Interlocked.Increment(ref _count);
        Volatile.Write(ref _open, 1);
        return question;
    }

    private bool IsOvertaken()
    {
        try
        {
            return connection.Ipc.WaitForEvent(TimeSpan.Zero);
        }
        catch (IpcException e)
        {
            throw QuorumErrors.FromIpc(e);
        }
    }
}
