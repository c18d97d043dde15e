using Microsoft.Win32.SafeHandles;
using Quorum.Managed.Ipc;
using Quorum.Managed.Ipc.Interop;

namespace Quorum.Managed;

// Keeps what the processes of this machine know of an election's clock for those that start after them, so that fencing
// tokens grow even when a deployment replaces all processes. It is a file in /dev/shm, beside those of the connections
// to corosync. It lasts until the machine restarts, and so do the moments that the clock counts in. After a restart, a
// process learns the clock from the messages of other members.
//
// Every user may write to that directory, and the numbers decide the next fencing token. So a file counts only if it
// belongs to root or to this process's user and nobody else can write it. A process that cannot use the file goes on
// without it.
internal sealed class ElectionMemory : IDisposable
{
    private const UnixFileMode WritableByOthers = UnixFileMode.GroupWrite | UnixFileMode.OtherWrite;
    private const UnixFileMode OwnMode =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    private readonly string _path;
    private readonly SafeFileHandle? _file;
    private readonly bool _canWrite;
    private TokenNotSavedException? _problem;

    // The highest numbers of all records that the file had when it was opened.
    private SavedClock _found;

    private ElectionMemory(string path, SafeFileHandle? file, TokenFileProblem? problem)
    {
        _path = path;
        _file = file;
        _canWrite = problem is null;
        _problem = problem?.For(path);
    }

    // Why this process cannot save the last fencing token for the next process, or once could not. Thread-safe.
    public IOException? Problem => Volatile.Read(ref _problem);

    public static ElectionMemory Open(string directory, string election)
    {
        string name = ElectionGroups.Candidates(election);
        string path = Path.Combine(directory, name);
        int error = FileCalls.OpenDirectory(null, directory, out SafeFileHandle opened);
        using SafeFileHandle parent = opened;
        if (error != 0)
        {
            return new ElectionMemory(path, null, TokenFileProblem.NoDirectory(error));
        }

        SafeFileHandle file;
        while ((error = FileCalls.OpenFile(parent, name, out file)) == Errno.ENOENT)
        {
            if (Create(path) is { } problem)
            {
                return new ElectionMemory(path, null, problem);
            }
        }

        // A file that may only be read still holds a fencing token that the next one must exceed.
        int writeError = error;
        if (error is Errno.EACCES or Errno.EPERM or Errno.EROFS)
        {
            error = FileCalls.OpenFile(parent, name, out file, canWrite: false);
        }

        FileStatus status = default;
        error = error != 0 ? error : FileCalls.Status(file, out status);
        if ((error == 0 ? Distrust(status) : TokenFileProblem.NotOpened(error, OwnerOf(path))) is { } reason)
        {
            file.Dispose();
            return new ElectionMemory(path, null, reason);
        }

        ElectionMemory memory =
            new(path, file, writeError == 0 ? null : TokenFileProblem.ReadOnly(writeError, status.Owner));
        memory.MergeRecords(file);
        return memory;
    }

    public ElectionClock Recall(DateTimeOffset wallClock, Moment now) =>
        _found.Merge(ReadFirst()) is { AtStart: > 0 } saved
            ? ElectionClock.Continue(saved.AtStart, saved.HighestToken, wallClock, now)
            : ElectionClock.Begin(wallClock, now);

    // Saves the clock if it is ahead of the file. Other processes of this machine write here too. If one overwrites
    // higher numbers, the process that knows them writes them again with the next message.
    public void Keep(ElectionClock clock) => Save(new SavedClock(clock.AtStart, clock.HighestToken));

    public void Dispose() => _file?.Dispose();

    // Returns null when the file is there, made by this process or by another one just now. Otherwise returns why not.
    private static TokenFileProblem? Create(string path)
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
            return File.Exists(path) ? null : TokenFileProblem.NotCreated(e);
        }
    }

    // Why the numbers in an open file do not count; null if they do.
    private static TokenFileProblem? Distrust(FileStatus status) =>
        status.Type != FileType.Regular ? TokenFileProblem.NotRegular
        : status.Owner != TrustedPeer.OwnUid && status.Owner != 0 ? TokenFileProblem.OfOtherUser(status.Owner)
        : ((UnixFileMode)status.Mode & WritableByOthers) != UnixFileMode.None ? TokenFileProblem.WritableByOthers
        : null;

    private static uint? OwnerOf(string path) =>
        FileCalls.Status(path, out FileStatus status) == 0 ? status.Owner : null;

    // A record has two numbers: the election's clock and the highest fencing token. A stored file can hold many
    // records, and the highest value of each number can be in any of them. This method writes those two values into the
    // first record, and then cuts off the others. Save writes only the first record, so this is needed only when the
    // file is opened.
    private void MergeRecords(SafeFileHandle file)
    {
        byte[] buffer = new byte[16 * 1024];
        long offset = 0;
        long length = 0;
        int count;
        while ((count = RandomAccess.Read(file, buffer, offset)) >= SavedClock.Length)
        {
            length = offset + count;

            // A record can begin anywhere: after a hole, or after a write that a full disk has cut short.
            int start = 0;
            while (start <= count - SavedClock.Length)
            {
                SavedClock? record = SavedClock.Parse(buffer.AsSpan(start, SavedClock.Length));
                _found = _found.Merge(record);
                start += record is null ? 1 : SavedClock.Length;
            }

            offset += start;
        }

        if (length > SavedClock.Length)
        {
            Save(_found, cutsOffOthers: true);
        }
    }

    // Merges known into the file's first record. A write that fails is tried again with the next message, so a remedy
    // needs no restart.
    private void Save(SavedClock known, bool cutsOffOthers = false)
    {
        if (_file is null || !_canWrite)
        {
            return;
        }

        SavedClock saved = ReadFirst() ?? default;
        try
        {
            if (saved.Merge(known) is var merged && merged != saved)
            {
                RandomAccess.Write(_file, merged.ToBytes(), 0);
            }

            if (cutsOffOthers)
            {
                RandomAccess.SetLength(_file, SavedClock.Length);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentOutOfRangeException)
        {
            // The last of these is how .NET reports a limit on the size of files.
            Volatile.Write(ref _problem, _problem ?? TokenFileProblem.NotWritten(e).For(_path));
        }
    }

    private SavedClock? ReadFirst()
    {
        Span<byte> bytes = stackalloc byte[SavedClock.Length];
        return _file is null ? null : SavedClock.Parse(bytes[..RandomAccess.Read(_file, bytes, 0)]);
    }
}
