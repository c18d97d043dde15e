using System.Globalization;
using System.Text;
using Quorum.Managed.Ipc;

namespace Quorum.Managed;

// A record in an election's file of fencing tokens: ElectionClock's AtStart and HighestToken. The default means that
// nothing is known.
internal readonly record struct SavedClock(long AtStart, long HighestToken)
{
    // Two numbers of twenty digits, each behind a blank.
    public const int Length = 2 * FieldLength;

    private const int FieldLength = 21;

    // Null if the bytes do not begin with a record.
    public static SavedClock? Parse(ReadOnlySpan<byte> bytes) =>
        bytes.Length >= Length && NumberOf(bytes) is { } atStart and > 0 && NumberOf(bytes[FieldLength..]) is { } token
            ? new SavedClock(atStart, token)
            : null;

    // Takes the higher of each number separately, because one writer can know the later clock, and another one the
    // higher token.
    public SavedClock Merge(SavedClock? other) => other is { } known
        ? new(Math.Max(AtStart, known.AtStart), Math.Max(HighestToken, known.HighestToken))
        : this;

    public byte[] ToBytes() =>
        Encoding.ASCII.GetBytes(string.Create(Invariant.Numbers, $" {AtStart:D20} {HighestToken:D20}"));

    private static long? NumberOf(ReadOnlySpan<byte> field) =>
        field[0] == ' '
        && long.TryParse(field[1..FieldLength], NumberStyles.None, Invariant.Numbers, out long number)
            ? number
            : null;
}
