using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cfg;

namespace Quorum.Managed;

// Keeps track of the daemon's questions whether corosync may stop. The daemon only counts replies, so a second reply to
// the same question would count as another client's reply. A stop of tracking counts as consent too.
internal sealed class ShutdownQuestions(
    CfgConnection connection, Tracking<CfgTrackStartRequest, CfgTrackStopRequest> tracking)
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
            // Consent lets corosync stop, so it must not be sent for a caller that has already given up.
            mode.CancellationToken.ThrowIfCancellationRequested();
        }

        int count = Volatile.Read(ref _count);
        if (Interlocked.Exchange(ref _open, 0) == 0)
        {
            throw new InvalidOperationException(
                "There is no question to reply to: reply once to each ShutdownRequested.");
        }

        KeptExchange<ReplyToShutdownRequest, StatusResponse> reply = new(connection, new(allow))
        {
            ThrowIfForbidden = ThrowIfObsolete,
        };
        try
        {
            _ = await reply.RunAsync(mode).ConfigureAwait(false);
        }
        catch (QuorumRefusedException e) when (e.Error == CorosyncError.Access)
        {
            if (!IsGivenByStop())
            {
                throw;
            }
        }
        catch
        {
            Cleanup<ReplyToShutdownRequest, StatusResponse>.Start(
                connection, () => reply.IsSettled || IsObsolete() ? null : new(allow));
            throw;
        }

        // A no after a stop is still sent, because it can only keep corosync running.
        bool IsGivenByStop() => allow && tracking.HasStopped;

        // Ask this right before sending, because the reply can wait behind other calls, such as a stop.
        bool IsObsolete() => IsGivenByStop() || IsOvertaken(count);

        void ThrowIfObsolete()
        {
            if (IsObsolete())
            {
                throw QuorumErrors.Refused<ReplyToShutdownRequest, StatusResponse>(CorosyncError.Access);
            }
        }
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

    // The daemon asks only one question at a time. If a newer question has come, the one with this number has been
    // decided, and a reply to it would count as a reply to the newer one.
    private bool IsOvertaken(int number)
    {
        try
        {
            return connection.Ipc.WaitForEvent(TimeSpan.Zero) || Volatile.Read(ref _count) != number;
        }
        catch (IpcException e)
        {
            throw QuorumErrors.FromIpc(e);
        }
    }
}
