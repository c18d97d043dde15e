using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed;

/// <summary>
/// Makes the simulator send what a later corosync could: events that are unknown today, more behind all that is known,
/// and flags without a name.
/// </summary>
internal sealed class NewerDaemon : IOutgoingMessages
{
    private const int Size = 8;

    /// <summary>
    /// votequorum's event with the extra information of a quorum device. Newer than corosync 3.1.10.
    /// </summary>
    public const int ExtraInfo = 7;

    /// <summary>A bit that no corosync has.</summary>
    public const VoteQuorumFlags NewFlag = (VoteQuorumFlags)0x8000_0000;

    private const int Flags = 52;
    private const int Unknown = 99;

    // More than all messages of today leave free in a reader's buffer, and little enough for the smallest rings.
    private const int More = 3000;

    private readonly Lock _lock = new();

    /// <summary>The bytes of the unknown events that come before each event.</summary>
    public int[] UnknownSizes { get; init; } = [ResponseHeader.ByteCount, 48 + 4096];

    /// <summary>Whether votequorum's answers have <see cref="NewFlag"/>.</summary>
    public bool HasNewFlag { get; init; }

    /// <summary>How many events were sent that are unknown today.</summary>
    public int UnknownEvents { get; private set; }

    /// <summary>An event with the extra information of a quorum device, as long as the device made it.</summary>
    public static byte[] ExtraInfoEvent(int length) => new byte[48 + length]
        .Put(0, ExtraInfo).Put(Size, 48 + length).Put(16, (int)CorosyncError.Ok).Put(32, 1u).Put(40, length);

    byte[] IOutgoingMessages.Answer(string service, byte[] answer)
    {
        if (HasNewFlag && service == WireLimits.VoteQuorumServiceName && answer.Length > Flags)
        {
            answer.Put(Flags, answer.Get<uint>(Flags) | (uint)NewFlag);
        }

        return Longer(answer);
    }

    IEnumerable<byte[]> IOutgoingMessages.Events(string service, byte[] message)
    {
        byte[][] unknown = service == WireLimits.VoteQuorumServiceName
            ? [ExtraInfoEvent(0), ExtraInfoEvent(100), ExtraInfoEvent(4096)]
            : [.. UnknownSizes.Select(static size => new byte[size].Put(0, Unknown).Put(Size, size))];
        lock (_lock)
        {
            UnknownEvents += unknown.Length;
        }

        return [.. unknown, Longer(message)];
    }

    private static byte[] Longer(byte[] message) =>
        [.. message.With(Size, message.Length + More), .. Enumerable.Repeat((byte)0xEE, More)];
}
