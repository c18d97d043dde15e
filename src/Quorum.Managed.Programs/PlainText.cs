using System.Text;

namespace Quorum.Managed.Programs;

// Names that others have chosen, made safe for a shell.
internal static class PlainText
{
    // An option with a name as its value, for a command that people copy into a shell. It is escaped with backslashes,
    // because our sentences put the whole command between single quotes, and a second pair would undo the first.
    public static string ShellOption(string option, string name) =>
        option + (name.StartsWith('-') ? "=" : " ") + string.Concat(name.EnumerateRunes().Select(Escape));

    private static string Escape(Rune rune) => rune.Value switch
    {
        // A shell drops a line break at the end of printf's output.
        '\n' => @"$'\n'",
        _ when !PrintableText.IsPrintable(rune) => "\"$(printf "
            + string.Concat(Encoding.UTF8.GetBytes(rune.ToString()).Select(static b => @"\\" + Convert.ToString(b, 8)))
            + ")\"",
        '.' or '-' or '_' or ':' => rune.ToString(),
        _ => rune.IsAscii && !Rune.IsLetterOrDigit(rune) ? @"\" + rune : rune.ToString(),
    };
}
