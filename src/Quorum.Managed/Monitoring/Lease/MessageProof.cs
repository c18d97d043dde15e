using System.Buffers.Binary;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// The proof of docs/lease.md, "The proof", for one connection to a group. It does no I/O and has no lock.
//
// corosync sends a message only while it holds the real totem token. The second message of a pair is handed over only
// after the first has come back, so the two need two visits of the token. Between two visits in one ring, every member
// has passed the token on.
internal sealed class MessageProof(CpgMember self)
{
    private RingId? _ring;
    private long _number;

    // The only message that counts when it comes back; null if none is under way.
    private byte[]? _awaited;
    private bool _isSecond;
    private Moment _firstSentAt;

    // The newest proof; null before the first.
    public RingProof? Newest { get; private set; }

    // Gives up a pair that is under way, and returns the first message of the next. Send it after this call.
    public byte[] BeginPair(Moment now)
    {
        _firstSentAt = now;
        _isSecond = false;
        return CreateMessage();
    }

    // Returns the second message of the pair. Call it after Take has asked for it.
    public byte[] ContinuePair()
    {
        _isSecond = true;
        return CreateMessage();
    }

    // Takes the connection's events in their order.
    public ProofStep Take(CpgNotification notification)
    {
        if (notification is CpgRingChanged changed)
        {
            // A message that is under way may get its token from the new ring, which can lack members of the old one.
            _ring = changed.RingId;
            _awaited = null;
            return ProofStep.NewRing;
        }

        if (notification is not CpgMessage message || !IsAwaited(message) || _ring is not { } ring)
        {
            return ProofStep.None;
        }

        _awaited = null;
        if (!_isSecond)
        {
            return ProofStep.SendSecond;
        }

        Newest = new RingProof(ring, _firstSentAt);
        return ProofStep.Proved;
    }

    private bool IsAwaited(CpgMessage message) =>
        _awaited is not null && message.Sender == self && message.Data.Span.SequenceEqual(_awaited);

    // corosync before 3.1.6 can damage messages. With the random half, no damage turns one message into a later one.
    private byte[] CreateMessage()
    {
        _awaited = new byte[2 * sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(_awaited, ++_number);
        BinaryPrimitives.WriteInt64LittleEndian(_awaited.AsSpan(sizeof(long)), Random.Shared.NextInt64());
        return _awaited;
    }
}

// What follows from an event of the group.
internal enum ProofStep
{
    None,
    NewRing,
    SendSecond,
    Proved,
}

// Every member of the ring was still in that ring after Start.
internal readonly record struct RingProof(RingId Ring, Moment Start);
