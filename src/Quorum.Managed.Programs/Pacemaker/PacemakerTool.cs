using System.IO.Pipes;
using System.Runtime.InteropServices;
using System.Text;
using System.Xml;
using static Quorum.Managed.Programs.SpawnCalls;

namespace Quorum.Managed.Programs;

// Runs one of Pacemaker's tools, and reads its XML while the tool writes it: a large cluster's answer has megabytes.
// The tool gets none of the caller's variables, because CIB_file, CIB_shadow and others lead it to another cluster.
// .NET's Process is not used, because it aborts a program that reaps all of its children, as quorum exec does.
internal static class PacemakerTool
{
    // The tools are in sbin, which is not in every user's path.
    private static readonly string[] SystemFolders = ["/usr/sbin", "/sbin", "/usr/local/sbin"];

    private static readonly XmlReaderSettings Settings = new()
    {
        DtdProcessing = DtdProcessing.Prohibit,
        XmlResolver = null,
        // A tool can write a control character as a reference, such as &#27;, although XML forbids that.
        CheckCharacters = false,
        IgnoreComments = true,
        IgnoreWhitespace = true,
        // A broken answer might never end.
        MaxCharactersInDocument = 256 * 1024 * 1024,
    };

    // The path of the program with this name, or null if it is not installed.
    public static string? Find(string name) => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':')
        .Where(static folder => folder.StartsWith('/'))
        .Concat(SystemFolders)
        .Select(folder => Path.Combine(folder, name))
        .FirstOrDefault(File.Exists);

    // The answer is what read makes of the XML. Throws OperationCanceledException only.
    public static async Task<ToolResult<T>> AskAsync<T>(
        string[] command,
        Func<XmlReader, T?> read,
        TimeSpan timeout,
        CancellationToken cancellationToken,
        params string[] environment)
        where T : class
    {
        if (Find(command[0]) is not { } program)
        {
            return new(null, new(ToolFailureKind.NotStarted, $"the program {command[0]} is not installed here"));
        }

        if (timeout <= TimeSpan.Zero)
        {
            return new(null, ToolFailure.Late(command[0]));
        }

        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(timeout);
        int? pid = null;
        try
        {
            using AnonymousPipeServerStream output = new(PipeDirection.In);
            using AnonymousPipeServerStream errors = new(PipeDirection.In);
            pid = Start(program, command, environment, output, errors);
            try
            {
                // A thread of its own, because the reader blocks it until the tool has written its answer.
                Task<(T?, string)> answer = OnOwnThreadAsync(() => ReadAll(output, read));
                string complaints = await ReadStartAsync(errors, limit.Token).ConfigureAwait(false);
                (T? result, string problem) = await answer.WaitAsync(limit.Token).ConfigureAwait(false);

                // The loaders of glibc and musl have these words in common, and do not translate them.
                return result is not null ? new(result)
                    : complaints.Contains("loading shared librar", StringComparison.Ordinal)
                        ? CannotStart(complaints.Split('\n')[0])
                    : new(null, ToolFailure.Failed(command[0], $"{complaints} {problem}"));
            }
            finally
            {
                await EndAsync(pid.Value).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or TaskSchedulerException
            || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            return e is OperationCanceledException ? new(null, ToolFailure.Late(command[0]))
                : pid is null || e is TaskSchedulerException ? CannotStart(e.Message)
                : new(null, ToolFailure.Failed(command[0], e.Message));
        }

        ToolResult<T> CannotStart(string why) => new(null, new(
            ToolFailureKind.NotStarted,
            $"the program {program} cannot be started ({PrintableText.Of(why.TrimEnd('.'))}). Check its "
                + "permissions, its package, and this process's limits"));
    }

    // Lets visit read the attributes of each element.
    public static ToolStatus Visit(XmlReader xml, Action<XmlReader> visit)
    {
        (string? code, string? meaning, string? errors) = (null, null, null);
        while (xml.Read())
        {
            if (xml.NodeType == XmlNodeType.Element)
            {
                if (xml is { Depth: 1, Name: "status" })
                {
                    (code, meaning) = (xml.GetAttribute("code"), xml.GetAttribute("message"));
                }

                visit(xml);
            }
            else if (xml.NodeType == XmlNodeType.Text && code is not null)
            {
                errors ??= xml.Value;
            }
        }

        return new ToolStatus(code, errors ?? (code is "0" ? null : meaning) ?? "");
    }

    // Never throws. Without an answer, Problem says what is wrong with the XML, and is empty if there was none at all.
    public static (T? Answer, string Problem) Parse<T>(Stream output, Func<XmlReader, T?> read)
        where T : class
    {
        try
        {
            using TolerantReader text = new(output);
            if (text.EndOfStream)
            {
                return (null, "");
            }

            using XmlReader reader = XmlReader.Create(text, Settings);
            return read(reader) is { } answer ? (answer, "") : (null, "Its answer is not the expected one.");
        }
        catch (Exception e)
        {
            return (null, "Its answer cannot be read: " + e.Message);
        }
    }

    // Reads on after broken XML. Otherwise the tool would wait for space in the pipe, and would seem to be slow.
    private static (T? Answer, string Problem) ReadAll<T>(Stream output, Func<XmlReader, T?> read)
        where T : class
    {
        (T?, string) result = Parse(output, read);
        try
        {
            output.CopyTo(Stream.Null);
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException or NotSupportedException)
        {
            // The question is over, and the pipe is closed.
        }

        return result;
    }

    private static Task<T> OnOwnThreadAsync<T>(Func<T> blocking) => Task.Factory.StartNew(
        blocking, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    // The rest is read too, because the tool would wait for space in the pipe.
    private static async Task<string> ReadStartAsync(Stream errors, CancellationToken cancellationToken)
    {
        byte[] start = new byte[4096];
        int count = await errors.ReadAtLeastAsync(start, start.Length, false, cancellationToken).ConfigureAwait(false);
        await errors.CopyToAsync(Stream.Null, cancellationToken).ConfigureAwait(false);
        return Encoding.UTF8.GetString(start, 0, count);
    }

    // The tool gets a process group of its own, so that its children can be killed with it.
    private static unsafe int Start(
        string program, string[] command, string[] environment, params AnonymousPipeServerStream[] outputs)
    {
        const short newGroup = 2; // POSIX_SPAWN_SETPGROUP
        nint* attributes = stackalloc nint[64];
        nint* actions = stackalloc nint[64];
        Check(InitAttributes(attributes));
        Check(SetFlags(attributes, newGroup));
        Check(InitActions(actions));
        try
        {
            Check(AddOpen(actions, 0, "/dev/null", 0, 0));
            Check(AddDup2(actions, (int)outputs[0].ClientSafePipeHandle.DangerousGetHandle(), 1));
            Check(AddDup2(actions, (int)outputs[1].ClientSafePipeHandle.DangerousGetHandle(), 2));
            int pid = 0;
            Check(Spawn(&pid, program, actions, attributes, [.. command, null], [.. environment, null]));
            return pid;
        }
        finally
        {
            _ = DestroyActions(actions);
            Array.ForEach(outputs, static pipe => pipe.DisposeLocalCopyOfClientHandle());
        }
    }

    // The functions of posix_spawn return their error number.
    private static void Check(int error)
    {
        if (error != 0)
        {
            throw new IOException(Marshal.GetPInvokeErrorMessage(error));
        }
    }

    // If exec has already reaped the tool, its number may be another process's, and gets no signal.
    private static async Task EndAsync(int pid)
    {
        const int noHang = 1; // WNOHANG
        if (Waitpid(pid, 0, noHang) == 0 && Libc.Kill(-pid, SignalNumber.Kill) == 0)
        {
            // A process that hangs in the kernel does not end, and must not hold up the answer.
            await ((Task)OnOwnThreadAsync(() => Waitpid(pid, 0, 0)).WaitAsync(TimeSpan.FromMilliseconds(200)))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Replaces bytes that are not UTF-8, and characters that XML forbids. Pacemaker passes on an agent's words, and
    // cuts them even in the middle of a letter.
    private sealed class TolerantReader(Stream stream)
        : StreamReader(stream, Encoding.UTF8, detectEncodingFromByteOrderMarks: false, leaveOpen: true)
    {
        public override int Read(char[] buffer, int index, int count)
        {
            int length = base.Read(buffer, index, count);
            foreach (ref char letter in buffer.AsSpan(index, length))
            {
                letter = XmlConvert.IsXmlChar(letter) || char.IsSurrogate(letter) ? letter : '\uFFFD';
            }

            return length;
        }
    }
}
