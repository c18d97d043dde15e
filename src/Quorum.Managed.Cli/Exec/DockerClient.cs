using System.Text;

namespace Quorum.Managed.Cli;

// Notices a command that only asks dockerd to run a container. That container is no descendant of exec, so SIGKILL does
// not reach it. This is a guess from words, and no shell parser: it misses a client in a variable or a second script.
internal static class DockerClient
{
    private const string Warning =
        "warning: the command seems to run Docker's client. exec can kill only that client, so the container would "
        + "keep running after another node has taken over. Run quorum exec inside the container instead: see "
        + "containers.md in the manual.";

    private const int MaxScriptBytes = 16 * 1024;

    private static readonly TimeSpan ReadTimeout = TimeSpan.FromMilliseconds(200);

    // The script is read on a thread of its own, because its file system may hang. The short wait puts the warning
    // before the command's output.
    public static void WarnIfRunBy(string[] command, Action<string> notify)
    {
        try
        {
            Thread reader = new(() => UserCode.Run(Check, command)) { IsBackground = true };
            reader.Start();
            _ = reader.Join(ReadTimeout);
        }
        catch (Exception e) when (e is OutOfMemoryException or ThreadStartException)
        {
            // The limit of processes is reached. The command may still be able to start.
        }

        void Check(string[] words)
        {
            if (IsRunBy(words))
            {
                notify(Warning);
            }
        }
    }

    public static bool IsRunBy(string[] command) => IsWrapper(command[0])
        ? IsInScript(string.Join(' ', command)) || command.Select(ReadScript).Any(IsInScript)
        : IsInCommand(command) || IsInScript(ReadScript(command[0]));

    public static bool IsInScript(string script) => script
        .Replace("\\\n", " ", StringComparison.Ordinal)
        .Replace('\t', ' ')
        .Split('\n')
        .Select(static line => (" " + line).Split(" #")[0])
        .SelectMany(static line => line.Split([';', '&', '|', '(', ')', '`']))
        .Any(static command => IsInCommand(command.Split([' ', '"', '\''], StringSplitOptions.RemoveEmptyEntries)));

    private static bool IsInCommand(string[] words) =>
        Array.Find(words, static word => !word.Contains('=', StringComparison.Ordinal)) is { } program
        && (IsClient(program) || IsWrapper(program))
        && words.SkipWhile(static word => !IsClient(word))
            .Any(static word => word is "run" or "start" or "restart" or "exec" or "attach" or "up");

    private static bool IsClient(string word) => Path.GetFileName(word) is "docker" or "docker-compose";

    // Whether another command follows the word.
    private static bool IsWrapper(string word) => Path.GetFileName(word)
        is "exec" or "command" or "if" or "then" or "else" or "while" or "until" or "do" or "{"
        or "sh" or "bash" or "dash" or "sudo" or "su" or "runuser" or "env" or "nice" or "nohup" or "timeout"
        or "flock";

    // Returns the beginning of the program with this name. Empty if it is a binary, or cannot be read.
    private static unsafe string ReadScript(string name)
    {
        string[] folders = name.Contains('/', StringComparison.Ordinal)
            ? [""]
            : (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':');
        string? path = folders.Select(folder => Path.Combine(folder, name)).FirstOrDefault(File.Exists);

        // Reading a pipe would take the command's input away.
        if (path is null || !GivenPath.MayBePlainFile(Path.GetFullPath(path)))
        {
            return "";
        }

        // A FileStream would lock the file, and some scripts lock themselves with flock(1).
        byte[] buffer = new byte[MaxScriptBytes];
        fixed (byte* file = Encoding.UTF8.GetBytes(path + '\0'), start = buffer)
        {
            const int readOnly = 0;
            int descriptor = Libc.Open(file, readOnly);
            if (descriptor < 0)
            {
                return "";
            }

            Span<byte> text = buffer.AsSpan(0, Math.Max(0, Libc.Read(descriptor, start, buffer.Length)));
            Libc.Close(descriptor);
            return text.Contains((byte)0) ? "" : Encoding.UTF8.GetString(text);
        }
    }
}
