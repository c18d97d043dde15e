using System.Runtime.InteropServices;
using System.Text;
using Quorum.Managed.Ipc;

namespace Quorum.Managed.Cli;

// What a command uses of its process: output, input and terminal. Tests pass their own. .NET's Console is not used: it
// writes terminal escapes, and changes the terminal's settings.
// Out is for commands that show events: a write waits for the reader. Answers are written by TryWrite.
internal sealed record CommandHost(TextWriter Out, TextWriter Error)
{
    private const int FallbackWidth = 80;
    private const int FallbackHeight = 24;

    // A line holds the longest error with its remedy.
    private const int LongestLine = 2000;

    // Few enough for lines of 100 KB, which map can have.
    private const int LinesPerWrite = 16;

    // status prints more than a message, and its output is the answer.
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(5);

    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false);

    private readonly Lock _writing = new();

    // The descriptor whose reader did not read last time. Waiting for it again would delay a simulation's script.
    private int? _unread;

    // How long a message waits for a reader that does not read: a full pipe, a stopped terminal.
    public static TimeSpan MessageTimeout { get; } = TimeSpan.FromSeconds(1);

    // A write waits for as long as its reader is there.
    public static TimeSpan NoLimit => Timeout.InfiniteTimeSpan;

    // The descriptor that Error writes to. Null if it is none.
    public int? ErrorDescriptor { get; init; }

    // The descriptor that Out writes to. Null if it is none, or cannot be watched.
    public int? OutDescriptor { get; init; }

    // Whether Out is a terminal that understands cursor movement.
    public bool IsTerminal { get; init; }

    // Whether the terminal may be coloured: not if NO_COLOR is set (no-color.org).
    public bool UseColor { get; init; } = true;

    public TextReader In { get; init; } = TextReader.Null;

    // Whether In is a terminal.
    public bool IsInputTerminal { get; init; }

    public Func<(int Width, int Height)> TerminalSize { get; init; } = static () => (FallbackWidth, FallbackHeight);

    public static CommandHost FromProcess() => new(Writer(1), Writer(2))
    {
        OutDescriptor = 1,
        ErrorDescriptor = 2,
        IsTerminal = DescriptorCalls.TerminalSize(1) is not null
            && Environment.GetEnvironmentVariable("TERM") is { Length: > 0 } and not "dumb",
        UseColor = Environment.GetEnvironmentVariable("NO_COLOR") is not { Length: > 0 },
        In = new StreamReader(new DescriptorStream(0, FileAccess.Read), Utf8),
        IsInputTerminal = DescriptorCalls.TerminalSize(0) is not null,
        TerminalSize = SizeOfTerminal,
    };

    // Never blocks for long and never fails: a message that cannot be written must not change the exit code.
    public void WriteError(string message) =>
        _ = Write(Error, ErrorDescriptor, $"quorum: {OneLine(message)}\n", MessageTimeout);

    // Writes to Out, and waits for its reader until the timeout. Null if everything was written. The text is made
    // first: only its writing is limited.
    public IOException? TryWrite(Action<TextWriter> write, TimeSpan timeout)
    {
        using StringWriter text = new() { NewLine = "\n" };
        write(text);
        return Write(Out, OutDescriptor, text.ToString(), timeout);
    }

    // Writes the output of a command, and returns its exit code. A reader may take its time: less(1) reads on when its
    // user does. If the output is lost, the exit code is a failure, or a script would take no output for an answer.
    public int Write(Action<TextWriter> write, int exitCode) =>
        ReportLostOutput(TryWrite(write, NoLimit), exitCode, isAnswer: true);

    // The same for an answer whose text may be too large to hold at once.
    public int WriteLines(IEnumerable<string> lines, int exitCode) => ReportLostOutput(
        lines.Chunk(LinesPerWrite)
            .Select(part => TryWrite(writer => Array.ForEach(part, writer.WriteLine), NoLimit))
            .FirstOrDefault(static lost => lost is not null),
        exitCode,
        isAnswer: true);

    // For check and status, which health checks run: they end even if nobody reads. isAnswer: whether the output is the
    // answer, and not the exit code alone.
    public int WriteInTime(Action<TextWriter> write, int exitCode, bool isAnswer) =>
        ReportLostOutput(TryWrite(write, isAnswer ? AnswerTimeout : MessageTimeout), exitCode, isAnswer);

    // Whether the reader of the output is gone. That is how head(1) ends, and no error.
    public static bool IsBrokenPipe(Exception e) => e is IOException { HResult: Errno.EPIPE };

    // An error is one line, so that logs and scripts can handle it as one record.
    public static string OneLine(string text) =>
        FittedText.Truncate(PrintableText.Of(text.ReplaceLineEndings(" ")).Trim(), LongestLine);

    private int ReportLostOutput(IOException? lost, int exitCode, bool isAnswer)
    {
        if (lost is null || IsBrokenPipe(lost))
        {
            return exitCode;
        }

        WriteError(QuorumCommand.Unwritten(lost));
        return isAnswer ? ExitCodes.Unknown : exitCode;
    }

    private static StreamWriter Writer(int descriptor) =>
        new(new DescriptorStream(descriptor, FileAccess.Write), Utf8) { NewLine = "\n" };

    private IOException? Write(TextWriter writer, int? descriptor, string text, TimeSpan timeout)
    {
        lock (_writing)
        {
            try
            {
                if (timeout == NoLimit && descriptor is { } blocking)
                {
                    new DescriptorStream(blocking, FileAccess.Write).Write(Utf8.GetBytes(text));
                }
                else if (descriptor is { } known)
                {
                    using SafeHandle? terminal = DescriptorCalls.OpenTerminalAgain(known);
                    int open = (int?)terminal?.DangerousGetHandle() ?? known;
                    TimeSpan limit = known == _unread ? TimeSpan.Zero : timeout;
                    _unread = known;
                    new DescriptorStream(open, FileAccess.Write, limit).Write(Utf8.GetBytes(text));
                    _unread = null;
                }
                else
                {
                    writer.Write(text);
                    writer.Flush();
                }

                return null;
            }
            catch (IOException e)
            {
                return e;
            }
        }
    }

    private static (int Width, int Height) SizeOfTerminal()
    {
        (int width, int height) = DescriptorCalls.TerminalSize(1) ?? default;
        return (width > 0 ? width : FallbackWidth, height > 0 ? height : FallbackHeight);
    }
}
