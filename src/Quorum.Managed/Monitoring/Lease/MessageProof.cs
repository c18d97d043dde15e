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
    // The messages that are under way in this ring, the oldest first. Each counts whenever it comes back.
    private readonly List<(byte[] Bytes, bool IsSecond, Moment FirstSentAt)> _awaited = [];

    private RingId? _ring;
    private long _number;

    // Of the first message that came back last.
    private Moment _firstSentAt;

    // The newest proof; null before the first.
    public RingProof? Newest { get; private set; }

    // Returns the first message of a pair. Send it after this call. Earlier pairs may still be under way.
    public byte[] BeginPair(Moment now) => CreateMessage(isSecond: false, now);

    // Returns the second message of the pair. Call it after Take has asked for it.
    public byte[] ContinuePair() => CreateMessage(isSecond: true, _firstSentAt);

    // Takes the connection's events in their order.
    public ProofStep Take(CpgNotification notification)
    {
        if (notification is CpgRingChanged changed)
        {
            // A message that is under way may get its token from the new ring, which can lack members of the old one.
            _ring = changed.RingId;
            _awaited.Clear();
            return ProofStep.NewRing;
        }

        int index = notification is CpgMessage message && message.Sender == self
            ? _awaited.FindIndex(sent => message.Data.Span.SequenceEqual(sent.Bytes))
            : -1;
        if (index < 0 || _ring is not { } ring)
        {
            return ProofStep.None;
        }

        // Messages come back in their order, so the older ones are lost.
        (_, bool isSecond, Moment firstSentAt) = _awaited[index];
        _awaited.RemoveRange(0, index + 1);
        if (!isSecond)
        {
            _firstSentAt = firstSentAt;
            return ProofStep.SendSecond;
        }

        Newest = new RingProof(ring, firstSentAt);
        return ProofStep.Proved;
    }

    // corosync before 3.1.6 can damage messages. With the random half, no damage turns one message into a later one.
    private byte[] CreateMessage(bool isSecond, Moment firstSentAt)
    {
        byte[] bytes = new byte[2 * sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, ++_number);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(sizeof(long)), Random.Shared.NextInt64());
        _awaited.Add((bytes, isSecond, firstSentAt));
        return bytes;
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
