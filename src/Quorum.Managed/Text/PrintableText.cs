using System.Text;

namespace Quorum.Managed;

// Text that others have chosen, such as a leader's value or a node's name, made safe for a terminal or a log.
internal static class PrintableText
{
    // Nothing in the result ends a line, moves the cursor or reverses the text around it.
    public static string Of(string text) => !text.AsSpan().ContainsAnyExceptInRange(' ', '~')
        ? text
        : string.Concat(text.EnumerateRunes().Select(static rune => IsPrintable(rune) ? rune.ToString() : "?"));

    // The numbers are Unicode's separators of lines and paragraphs, and its marks that change the direction of text.
    public static bool IsPrintable(Rune rune) => !Rune.IsControl(rune)
        && rune.Value is not (0x061C or 0x200E or 0x200F or (>= 0x2028 and <= 0x202E) or (>= 0x2066 and <= 0x2069));
}
