using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Quorum.Managed.Ipc.Interop;

// Calls on files that .NET does not offer. Each returns 0 or the error number.
internal static unsafe class FileCalls
{
    private const int AtEmptyPath = 0x1000;
    private const int AtRemoveDirectory = 0x200;
    private const int OpenReadWrite = 2;
    private const int OpenNonBlocking = 0x800;
    private const int OpenNoAccessTime = 0x40000;
    private const int OpenCloseOnExec = 0x80000;
    private const int OpenPath = 0x200000;
    private const int SetStatusFlags = 4;

    // STATX_TYPE, STATX_MODE, STATX_NLINK and STATX_UID.
    private const int StatxWanted = 0x1 | 0x2 | 0x4 | 0x8;

    // struct statx, the same on every machine.
    private const int StatxBytes = 256;
    private const int StatxLinks = 16;
    private const int StatxUid = 20;
    private const int StatxMode = 28;

    private static int OpenNoFollow => KernelNumbers.Current.OpenNoFollow;

    // Opens a directory, so that files can be opened relative to it. Follows links only if there is no parent, because
    // then the user of the library chose the path.
    public static int OpenDirectory(SafeFileHandle? parent, string name, out SafeFileHandle directory)
    {
        int flags = OpenPath | KernelNumbers.Current.OpenDirectory | OpenCloseOnExec;
        return Take(
            parent is null ? Libc.Open(name, flags) : Libc.Openat(parent, name, flags | OpenNoFollow), out directory);
    }

    // Opens an existing file for reading and writing, or only for reading. Does not follow a link.
    public static int OpenFile(SafeFileHandle directory, string name, out SafeFileHandle file, bool canWrite = true)
    {
        int flags = (canWrite ? OpenReadWrite : 0) | OpenNonBlocking | OpenNoFollow | OpenCloseOnExec;
        int error = Take(Libc.Openat(directory, name, flags), out file);

        // O_NONBLOCK keeps a named pipe from blocking the call above. It must not stay, because .NET 11 takes such a
        // descriptor for a stream, and RandomAccess then ignores its offset.
        return error != 0 ? error : ErrorOf(Libc.Fcntl(file, SetStatusFlags, 0));
    }

    // Fails with EPERM unless this process may act as the owner of an open file, because only the owner may set
    // O_NOATIME. See fcntl(2). The flag changes nothing for other processes.
    public static int ActAsOwner(SafeFileHandle file) => ErrorOf(Libc.Fcntl(file, SetStatusFlags, OpenNoAccessTime));

    // Opens a file only to find out what it is. Does not follow a link.
    public static int OpenName(SafeFileHandle directory, string name, out SafeFileHandle opened) =>
        Take(Libc.Openat(directory, name, OpenPath | OpenNoFollow | OpenCloseOnExec), out opened);

    // Reads the type, mode and owner of an open file.
    public static int Status(SafeFileHandle file, out FileStatus status) =>
        Status(file, string.Empty, AtEmptyPath, out status);

    // Reads the type, mode and owner of the file at an absolute path.
    public static int Status(string path, out FileStatus status)
    {
        using SafeFileHandle unused = new(-1, ownsHandle: false);
        return Status(unused, path, 0, out status);
    }

    // Creates a directory, and fails with EEXIST if it already exists. Directory.CreateDirectory would succeed in that
    // case.
    public static int Mkdir(string path, int mode) => ErrorOf(Libc.Mkdir(path, (uint)mode));

    // Gives a file to a user and a group.
    public static int Chown(string path, uint user, uint group) => ErrorOf(Libc.Chown(path, user, group));

    // Gives an open file to a user and a group, even if its name now belongs to another file.
    public static int Fchown(SafeFileHandle file, uint user, uint group) =>
        ErrorOf(Libc.Fchown(file, user, group));

    // Removes a file from an open directory. If the file is a link, its target stays.
    public static int Unlink(SafeFileHandle directory, string name) => ErrorOf(Libc.Unlinkat(directory, name, 0));

    // Removes an empty directory from an open one.
    public static int Rmdir(SafeFileHandle directory, string name) =>
        ErrorOf(Libc.Unlinkat(directory, name, AtRemoveDirectory));

    private static int Status(SafeFileHandle file, string path, int flags, out FileStatus status)
    {
        byte* read = stackalloc byte[StatxBytes];
        int error = ErrorOf(Statx.Read(file, path, flags, StatxWanted, read));
        status = new FileStatus(*(ushort*)(read + StatxMode), *(uint*)(read + StatxUid), *(uint*)(read + StatxLinks));
        return error;
    }

    private static int ErrorOf(nint result) => result < 0 ? Marshal.GetLastPInvokeError() : 0;

    private static int Take(int descriptor, out SafeFileHandle opened)
    {
        int error = ErrorOf(descriptor);
        opened = new SafeFileHandle(descriptor, ownsHandle: true);
        return error;
    }
}

// A file's mode, its owner, and its number of names (hard links). A file that is mounted stays visible at its mount
// point with 0 names after its last name was removed.
internal readonly record struct FileStatus(int Mode, uint Owner, uint Links)
{
    public FileType Type => (FileType)(Mode & 0xF000);
}

// The type of a file, as in the bits S_IFMT of its mode.
internal enum FileType
{
    None = 0,
    Directory = 0x4000,
    Regular = 0x8000,
    Socket = 0xC000,
}
