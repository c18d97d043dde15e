using System.Buffers.Binary;

namespace Quorum.Managed;

// What a member of an election says of itself.
internal enum ElectionMessageKind : byte
{
    // Something that this version cannot read. Its sender may lead.
    Unknown = 0,

    // "I do not lead." For members that have just come and know nothing of the sender.
    Idle = 1,

    // "I want to lead, and have found nobody who does."
    Claim = 2,

    // "I lead." Every second, and when somebody joins.
    Lead = 3,
}

// A message to the group of an election: 48 bytes. One that ends after 32 bytes has a lease duration of zero. Numbers
// are little-endian.
//
// A deployment mixes versions of the program. A later version may add bytes at the end. If it changes what is here, it
// takes another version number: older members then see a sender that may lead, and wait for it.
//
// Number tells the sender's own messages apart. Clock and HighestToken are for ElectionClock. Duration: the
// sender's lease duration; see LeaseDurations. LedRing: the number of the present ring if a leader has had a lease of
// it, else zero.
internal readonly record struct ElectionMessage(
    ElectionMessageKind Kind,
    ulong Number,
    long Clock,
    long HighestToken,
    TimeSpan Duration = default,
    ulong LedRing = 0)
{
    public const int Size = 32;

    private const int SizeWithDuration = 48;
    private const byte Version = 1;

    // The first bytes of each message. They tell it apart from whatever else is sent to the group.
    private static ReadOnlySpan<byte> Mark => "QMel"u8;

    // Returns null if the bytes are not a message of an election.
    public static ElectionMessage? Read(ReadOnlySpan<byte> source)
    {
        if (!source.StartsWith(Mark))
        {
            return null;
        }

        if (source.Length < Size || source[4] != Version || source[5] is 0 or > (byte)ElectionMessageKind.Lead)
        {
            return new ElectionMessage(ElectionMessageKind.Unknown, 0, 0, 0);
        }

        bool hasDuration = source.Length >= SizeWithDuration;
        long ticks = hasDuration ? BinaryPrimitives.ReadInt64LittleEndian(source[32..]) : 0;
        return new ElectionMessage(
            (ElectionMessageKind)source[5],
            BinaryPrimitives.ReadUInt64LittleEndian(source[8..]),
            BinaryPrimitives.ReadInt64LittleEndian(source[16..]),
            BinaryPrimitives.ReadInt64LittleEndian(source[24..]),
            TimeSpan.FromTicks(Math.Clamp(ticks, 0, LeaderElectionOptions.MaxLeaseDuration.Ticks)),
            hasDuration ? BinaryPrimitives.ReadUInt64LittleEndian(source[40..]) : 0);
    }

    public byte[] ToBytes()
    {
        byte[] bytes = new byte[SizeWithDuration];
        Mark.CopyTo(bytes);
        bytes[4] = Version;
        bytes[5] = (byte)Kind;
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(8), Number);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(16), Clock);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(24), HighestToken);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(32), Duration.Ticks);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(40), LedRing);
        return bytes;
    }
}
