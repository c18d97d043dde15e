using System.Text;

namespace Quorum.Managed.Programs;

// Names and words that others have chosen, made safe for a terminal, a log or a shell.
internal static class PlainText
{
    // Nothing in the result ends a line, moves the cursor or reverses the text around it.
    public static string Printable(string text) =>
        string.Concat(text.EnumerateRunes().Select(static rune => IsPrintable(rune) ? rune.ToString() : "?"));

    // An option with a name as its value, for a command that people copy into a shell. It is escaped with backslashes,
    // because our sentences put the whole command between single quotes, and a second pair would undo the first.
    public static string ShellOption(string option, string name) =>
        option + (name.StartsWith('-') ? "=" : " ") + string.Concat(name.EnumerateRunes().Select(Escape));

    private static string Escape(Rune rune) => rune.Value switch
    {
        // A shell drops a line break at the end of printf's output.
        '\n' => @"$'\n'",
        _ when !IsPrintable(rune) => "\"$(printf "
            + string.Concat(Encoding.UTF8.GetBytes(rune.ToString()).Select(static b => @"\\" + Convert.ToString(b, 8)))
            + ")\"",
        '.' or '-' or '_' or ':' => rune.ToString(),
        _ => rune.IsAscii && !Rune.IsLetterOrDigit(rune) ? @"\" + rune : rune.ToString(),
    };

    // The numbers are Unicode's separators of lines and paragraphs, and its marks that change the direction of text.
    private static bool IsPrintable(Rune rune) => !Rune.IsControl(rune)
        && rune.Value is not (0x061C or 0x200E or 0x200F or (>= 0x2028 and <= 0x202E) or (>= 0x2066 and <= 0x2069));
}
