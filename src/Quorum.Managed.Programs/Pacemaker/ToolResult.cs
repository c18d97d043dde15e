namespace Quorum.Managed.Programs;

// What came of running one of Pacemaker's tools. Exactly one of the two is null.
internal sealed record ToolResult<T>(T? Answer, ToolFailure? Failure = null)
    where T : class;

internal enum ToolFailureKind
{
    // Pacemaker itself may be well then.
    NotStarted,
    Late,
    Failed,
}

// Why a tool gave no answer. Text: the end of a sentence.
internal sealed record ToolFailure(ToolFailureKind Kind, string Text)
{
    // A tool can repeat its complaint hundreds of times.
    private const int LongestWords = 200;

    // The same for a command, which has a --timeout.
    public string Note => Kind == ToolFailureKind.Late ? Text + ". If it is only slow, give a longer --timeout" : Text;

    public static ToolFailure Late(string tool) => new(ToolFailureKind.Late, $"{tool} did not answer in time");

    // words: the tool's own, or those of the exception that its answer has caused.
    public static ToolFailure Failed(string tool, string words)
    {
        string line = string.Join(' ', words.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)).TrimEnd('.');
        line = PrintableText.Of(line.Length > LongestWords ? line[..LongestWords] + "..." : line);
        string what = line.Length == 0 ? "ended without an answer" : $"failed ({line})";
        return new(ToolFailureKind.Failed, $"the program {tool} {what}");
    }
}

// The element <status> that ends the XML of crm_mon and crm_simulate. Code: null without that element. Words: its
// errors, or else the meaning of its code.
internal sealed record ToolStatus(string? Code, string Words);
