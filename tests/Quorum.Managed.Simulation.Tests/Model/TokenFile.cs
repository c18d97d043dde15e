using Microsoft.Win32.SafeHandles;
using Quorum.Managed.Ipc;
using Quorum.Managed.Ipc.Interop;

namespace Quorum.Managed.Simulation.Tests;

// What can be wrong with the elections' files on a machine. Those up to NoStatus hold numbers that were made up.
internal enum FileTrouble
{
    None,
    OfOtherUser,
    WritableByOthers,
    NotRegular,
    NoStatus,
    CannotBeOpened,
    NoDirectory,
    ReadOnly,
    DiskIsFull,
    CannotBeCreated,

    // It may be used, and holds a number that no election can have written.
    Damaged,
}

// The files of tokens in a machine's /dev/shm. plant.sh gives this class to ElectionMemory in place of the calls
// for files.
internal static class TokenFile
{
    public const uint OwnUid = 1000;

    private const int OwnerMayWrite = 0x1a4;
    private const int AllMayWrite = 0x1b6;
    private const int First = 1;
    private const int Second = 2;

    private static readonly byte[] MadeUp = Numbers(Strangers.MadeUpToken, Strangers.MadeUpToken);
    private static readonly byte[][] Damaged =
        [Numbers(long.MaxValue - 1, 1), Numbers(1, long.MaxValue - 1), Numbers(0, Strangers.MadeUpToken)];

    private static Machine Machine => Scheduler.Current!.Machine;

    private static FileTrouble Trouble => Machine.FileTrouble;

    public static bool Exists(string path) => Machine.FileNames.Contains(Path.GetFileName(path));

    public static int OpenDirectory(SafeFileHandle? parent, string name, out SafeFileHandle directory)
    {
        directory = new SafeFileHandle();
        return Trouble == FileTrouble.NoDirectory ? Errno.ENOENT : 0;
    }

    public static int OpenFile(SafeFileHandle? directory, string name, out SafeFileHandle file, bool canWrite = true)
    {
        Checker.Require(Trouble != FileTrouble.NoDirectory, $"{Scheduler.Current} uses a directory that is not open");
        int error = Trouble == FileTrouble.CannotBeOpened || (Trouble == FileTrouble.ReadOnly && canWrite)
            ? Errno.EACCES
            : Trouble is FileTrouble.None or FileTrouble.DiskIsFull or FileTrouble.CannotBeCreated && !Exists(name)
                ? Errno.ENOENT
                : 0;
        file = new SafeFileHandle(error != 0 ? -1 : name == UserProcess.Candidates ? First : Second, ownsHandle: false);
        if (error == 0)
        {
            Scheduler.Current!.Files.Add(file);
        }

        return error;
    }

    public static int Status(SafeFileHandle file, out FileStatus status)
    {
        status = new FileStatus(
            (int)(Trouble == FileTrouble.NotRegular ? FileType.Socket : FileType.Regular)
                | (Trouble == FileTrouble.WritableByOthers ? AllMayWrite : OwnerMayWrite),
            Trouble == FileTrouble.OfOtherUser ? OwnUid + 1 : Chance.Of(0u, OwnUid),
            1);
        return Trouble == FileTrouble.NoStatus ? Errno.ENOMEM : 0;
    }

    public static int Status(string path, out FileStatus status)
    {
        status = new FileStatus((int)FileType.Regular | OwnerMayWrite, OwnUid, 1);
        return 0;
    }

    public static void SetLength(SafeFileHandle file, long length) =>
        Checker.Require(false, $"{Scheduler.Current} shortens a file that has one record");

    public static int Read(SafeFileHandle file, Span<byte> bytes, long offset)
    {
        Checker.Require(!file.IsInvalid && !file.IsClosed, $"{Scheduler.Current} reads a file that is not open");
        byte[] content = Trouble is > FileTrouble.None and <= FileTrouble.NoStatus ? MadeUp
            : Trouble == FileTrouble.Damaged ? Damaged[Scheduler.Current!.Number % Damaged.Length]
            : file.DangerousGetHandle() == First ? Machine.File
            : Machine.SecondFile;
        content.AsSpan((int)offset).CopyTo(bytes);
        return content.Length - (int)offset;
    }

    public static void Write(SafeFileHandle file, byte[] bytes, long offset)
    {
        if (Trouble == FileTrouble.DiskIsFull)
        {
            throw new IOException("No space left on device");
        }

        Checker.Require(
            Trouble is FileTrouble.None or FileTrouble.Damaged,
            $"{Scheduler.Current} writes a file that it may not use");
        if (Scheduler.Current!.IsDead || Trouble == FileTrouble.Damaged)
        {
            return;
        }

        if (file.DangerousGetHandle() == First)
        {
            Checker.Require(!bytes.SequenceEqual(Machine.File), $"{Scheduler.Current} writes its file without need");
            Machine.File = bytes;
        }
        else
        {
            Machine.SecondFile = bytes;
        }
    }

    private static byte[] Numbers(long atStart, long highestToken) =>
        System.Text.Encoding.ASCII.GetBytes($" {atStart:D20} {highestToken:D20}");

    internal sealed class Creation : IDisposable
    {
        public Creation(string path, FileStreamOptions options)
        {
            Checker.Require(
                (int?)options.UnixCreateMode == OwnerMayWrite,
                $"{Scheduler.Current} makes a file that others may write");
            if (Trouble == FileTrouble.CannotBeCreated)
            {
                throw new UnauthorizedAccessException("Permission denied");
            }

            // Another process can have made it just now.
            if (!Machine.FileNames.Add(Path.GetFileName(path)) || Chance.OneIn(4))
            {
                throw new IOException("File exists");
            }
        }

        public void Dispose()
        {
        }
    }
}
