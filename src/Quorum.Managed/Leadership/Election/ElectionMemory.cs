using System.Globalization;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Quorum.Managed.Ipc;
using Quorum.Managed.Ipc.Interop;

namespace Quorum.Managed;

// Keeps what the processes of this machine know of an election's clock for those that start after them, so that tokens
// grow even when a deployment replaces all processes. It is a file in /dev/shm, beside those of the connections to
// corosync. It lives as long as the machine runs, as the clock's moments do. After a start of the machine other members
// tell the clock.
//
// Every user may write to that directory, and the numbers decide the next fencing token. So a file counts only if it
// belongs to root or to this process's user and nobody else can write it. A process that cannot use the file goes on
// without it.
internal sealed class ElectionMemory : IDisposable
{
    // Two numbers of twenty digits, each behind a blank.
    private const int Length = 42;

    private const UnixFileMode WritableByOthers = UnixFileMode.GroupWrite | UnixFileMode.OtherWrite;
    private const UnixFileMode OwnMode =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    private readonly string _path;
    private readonly SafeFileHandle? _file;

    private ElectionMemory(string path, SafeFileHandle? file, string? problem)
    {
        _path = path;
        _file = file;
        Problem = problem is null ? null : Describe(problem);
    }

    // Why this process cannot save the last fencing token for the next process; null if it can.
    public IOException? Problem { get; private set; }

    public static ElectionMemory Open(string directory, string election)
    {
        string name = ElectionGroups.Candidates(election);
        string path = Path.Combine(directory, name);
        int error = FileCalls.OpenDirectory(null, directory, out SafeFileHandle opened);
        using SafeFileHandle parent = opened;
        if (error != 0)
        {
            return new ElectionMemory(path, null, $"the directory cannot be opened (errno {error})");
        }

        SafeFileHandle file;
        while ((error = FileCalls.OpenFile(parent, name, out file)) == Errno.ENOENT)
        {
            if (Create(path) is { } problem)
            {
                return new ElectionMemory(path, null, problem);
            }
        }

        bool canWrite = error != Errno.EACCES;
        if (!canWrite)
        {
            error = FileCalls.OpenFile(parent, name, out file, canWrite: false);
        }

        if ((error == 0 ? Distrust(file) : $"it cannot be opened (errno {error})") is { } reason)
        {
            file.Dispose();
            return new ElectionMemory(path, null, reason);
        }

        return new ElectionMemory(
            path, file, canWrite ? null : "it belongs to root, and this process may only read it");
    }

    public ElectionClock Recall(DateTimeOffset wallClock, Moment now) =>
        Read() is { } state
            ? ElectionClock.Continue(state.AtStart, state.HighestToken, wallClock, now)
            : ElectionClock.Begin(wallClock, now);

    // Other processes of this machine write here too. The one that knows more writes it again with the next message.
    public void Keep(ElectionClock clock)
    {
        (long AtStart, long HighestToken) state = Read() ?? default;
        if (_file is null || Problem is not null
            || (state.AtStart >= clock.AtStart && state.HighestToken >= clock.HighestToken))
        {
            return;
        }

        long atStart = Math.Max(state.AtStart, clock.AtStart);
        long highest = Math.Max(state.HighestToken, clock.HighestToken);
        try
        {
            RandomAccess.Write(
                _file,
                Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $" {atStart:D20} {highest:D20}")),
                0);
        }
        catch (IOException e)
        {
            Problem = Describe($"it cannot be written: {e.Message}");
        }
    }

    public void Dispose() => _file?.Dispose();

    // Returns null when the file is there, made by this process or by another one just now. Otherwise returns why not.
    private static string? Create(string path)
    {
        try
        {
            FileStreamOptions options = new() { Mode = FileMode.CreateNew, Access = FileAccess.Write };
            if (!OperatingSystem.IsWindows())
            {
                options.UnixCreateMode = OwnMode;
            }

            new FileStream(path, options).Dispose();
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return File.Exists(path) ? null : $"it cannot be created: {e.Message}";
        }
    }

    // Why the numbers in an open file do not count; null if they do.
    private static string? Distrust(SafeFileHandle file)
    {
        int error = FileCalls.Status(file, out FileStatus status);
        if (error != 0)
        {
            return $"its owner is not known (errno {error})";
        }

        if (status.Type != FileType.Regular)
        {
            return "it is not a regular file";
        }

        if (status.Owner != TrustedPeer.OwnUid && status.Owner != 0)
        {
            return $"it belongs to uid {status.Owner}, who may have made up the numbers in it";
        }

        return ((UnixFileMode)status.Mode & WritableByOthers) == UnixFileMode.None ? null : "other users can write it";
    }

    private TokenNotSavedException Describe(string problem) => new(
        $"This process cannot save the last fencing token in {_path}: {problem}. It takes part in the "
        + "election all the same. Remove the file when no process of the election runs on this node.");

    private (long AtStart, long HighestToken)? Read()
    {
        Span<byte> bytes = stackalloc byte[Length];
        return _file is not null
            && RandomAccess.Read(_file, bytes, 0) == Length
            && long.TryParse(bytes[1..21], CultureInfo.InvariantCulture, out long atStart)
            && long.TryParse(bytes[22..], CultureInfo.InvariantCulture, out long highest)
            && atStart > 0
            && highest >= 0
            ? (atStart, highest)
            : null;
    }
}

// Has a type of its own, so that a log can tell it from an exception of the user's code. It is never thrown.
internal sealed class TokenNotSavedException(string message) : IOException(message);
