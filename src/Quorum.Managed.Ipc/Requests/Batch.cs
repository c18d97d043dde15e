using Quorum.Managed.Protocol;

namespace Quorum.Managed.Ipc;

// Several requests, one behind the other, that the daemon does not answer. Only the last request gets an answer. It
// changes nothing: its answer shows that the daemon has taken all of them, and the next sender waits for that answer.
// On a transport without lockstep the last request is not needed, and is left out.
//
// A batch is sent as a whole, or not at all. Only without lockstep can the time limit pass when a part has
// been sent.
internal class Batch : PendingRequest
{
    private Memory<byte> _buffer;
    private int _length;
    private int _lastLength;
    private int _sent;
    private Action? _throwIfForbidden;

    public override bool IsSent => _sent > 0;

    // Returns the place to write the requests to.
    public Span<byte> Prepare(int longest) => (_buffer = Reserve(longest)).Span;

    // throwIfForbidden is called right before the requests are sent, while no other thread can send. It throws if the
    // requests may no longer be sent.
    public void SetRequests(int length, int lastLength, Action throwIfForbidden, in RequestLimits limits)
    {
        _length = length;
        _lastLength = lastLength;
        _throwIfForbidden = throwIfForbidden;
        Limits = limits;
    }

    public override bool TryStep(RequestChannel channel)
    {
        if (_sent == 0)
        {
            ThrowIfNotSendable(channel);
            if (!channel.TryClear())
            {
                return false;
            }
        }

        int length = _length - (channel.SendsInLockstep ? 0 : _lastLength);
        _sent += channel.TrySendAll(_buffer.Span[_sent..length]);
        return _sent == length;
    }

    // Once a part has been sent, it is too late to cancel: the rest is sent too, unless the time limit passes.
    public override void ThrowIfGivenUp(RequestChannel channel)
    {
        if (_sent == 0)
        {
            base.ThrowIfGivenUp(channel);
        }
        else if (Limits.Deadline.IsPast)
        {
            throw IpcErrors.PartlySent(Count(_sent), Count(_length - _lastLength), Limits.Timeout);
        }
    }

    public override bool TryReset()
    {
        _buffer = default;
        _sent = 0;
        _throwIfForbidden = null;
        return base.TryReset();
    }

    protected void ThrowIfNotSendable(RequestChannel channel)
    {
        channel.ThrowIfUnusable();
        ThrowIfGivenUp(channel);
        _throwIfForbidden!();
    }

    private int Count(int length)
    {
        int count = 0;
        for (int start = 0; start < length; count++)
        {
            start += RequestHeader.Read(_buffer.Span[start..]).Size;
        }

        return count;
    }
}
