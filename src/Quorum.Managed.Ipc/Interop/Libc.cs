using System.Runtime.InteropServices;

[assembly: DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]

namespace Quorum.Managed.Ipc.Interop;

// The functions of libc that this library calls. Their names and arguments are those of the manual pages.
//
// This type has no static fields, so its first call runs no static initialisation.
internal static unsafe partial class Libc
{
    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "openat", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Openat(SafeHandle directory, string path, int flags);

    [LibraryImport("libc", EntryPoint = "mkdir", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Mkdir(string path, uint mode);

    [LibraryImport("libc", EntryPoint = "chown", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Chown(string path, uint user, uint group);

    [LibraryImport("libc", EntryPoint = "fchown", SetLastError = true)]
    public static partial int Fchown(SafeHandle file, uint user, uint group);

    [LibraryImport("libc", EntryPoint = "unlinkat", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Unlinkat(SafeHandle directory, string path, int flags);

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    public static partial int Fcntl(SafeHandle file, int command, int argument);

    [LibraryImport("libc", EntryPoint = "geteuid")]
    public static partial uint Geteuid();

    [LibraryImport("libc", EntryPoint = "getuid")]
    public static partial uint Getuid();

    [LibraryImport("libc", EntryPoint = "getgid")]
    public static partial uint Getgid();

    [LibraryImport("libc", EntryPoint = "getpid")]
    public static partial int Getpid();

    [LibraryImport("libc", EntryPoint = "_exit")]
    public static partial void Exit(int code);

    [LibraryImport("libc", EntryPoint = "unlink", StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Unlink(string path);

    [LibraryImport("libc", EntryPoint = "close")]
    public static partial int Close(int descriptor);

    [LibraryImport("libc", EntryPoint = "socket", SetLastError = true)]
    public static partial int Socket(int family, int type, int protocol);

    [LibraryImport("libc", EntryPoint = "connect", SetLastError = true)]
    public static partial int Connect(SafeHandle socket, byte* address, int length);

    [LibraryImport("libc", EntryPoint = "bind", SetLastError = true)]
    public static partial int Bind(SafeHandle socket, byte* address, int length);

    [LibraryImport("libc", EntryPoint = "getpeername", SetLastError = true)]
    public static partial int Getpeername(SafeHandle socket, byte* address, int* length);

    [LibraryImport("libc", EntryPoint = "getsockopt", SetLastError = true)]
    public static partial int Getsockopt(SafeHandle socket, int level, int option, void* value, int* length);

    [LibraryImport("libc", EntryPoint = "setsockopt", SetLastError = true)]
    public static partial int Setsockopt(SafeHandle socket, int level, int option, void* value, int length);

    [LibraryImport("libc", EntryPoint = "shutdown")]
    public static partial int Shutdown(SafeHandle socket, int how);

    // SetLastError would clear, read and store errno in each call, even one that succeeds. So after a failure of send,
    // sendmsg or recv, call Marshal.GetLastSystemError before anything else.
    [LibraryImport("libc", EntryPoint = "send")]
    public static partial nint Send(nint socket, byte* message, nint length, int flags);

    [LibraryImport("libc", EntryPoint = "sendmsg")]
    public static partial nint Sendmsg(nint socket, nint* message, int flags);

    [LibraryImport("libc", EntryPoint = "recv")]
    public static partial nint Recv(nint socket, byte* buffer, nint length, int flags);

    [LibraryImport("libc", EntryPoint = "ppoll", SetLastError = true)]
    public static partial int Ppoll(PollDescriptor* descriptors, nint count, Timespec* timeout, nint signals);

    [LibraryImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    public static partial int EpollCreate1(int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    public static partial int EpollCtl(SafeHandle epoll, int operation, int watched, int* registration);

    [LibraryImport("libc", EntryPoint = "epoll_wait")]
    public static partial int EpollWait(SafeHandle epoll, int* events, int count, int milliseconds);

    [LibraryImport("libc", EntryPoint = "eventfd", SetLastError = true)]
    public static partial int Eventfd(uint count, int flags);

    [LibraryImport("libc", EntryPoint = "write")]
    public static partial nint Write(SafeHandle file, void* bytes, nint length);

    // The call reads the clock without a system call, so it is too short to need the transition that the runtime makes
    // for native calls.
    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    [SuppressGCTransition]
    public static partial int ClockGettime(int clock, Timespec* time);
}

// struct timespec
[StructLayout(LayoutKind.Sequential)]
internal struct Timespec
{
    public nint Seconds;
    public nint Nanoseconds;

    public static Timespec From(TimeSpan time) => new()
    {
        Seconds = (nint)(time.Ticks / TimeSpan.TicksPerSecond),
        Nanoseconds = (nint)(time.Ticks % TimeSpan.TicksPerSecond * TimeSpan.NanosecondsPerTick),
    };
}

// struct pollfd. The kernel skips a number below zero.
[StructLayout(LayoutKind.Sequential)]
internal struct PollDescriptor(SafeHandle? handle, short events)
{
    public int Descriptor = (int?)handle?.DangerousGetHandle() ?? -1;
    public short Events = events;
    public short Returned;
}

// CLOCK_BOOTTIME: this clock also counts the time for which the machine was suspended, and changes of the wall clock do
// not affect it.
internal static unsafe class BootClock
{
    private const int Monotonic = 1;
    private const int BootTime = 7;

    // In nanoseconds. Null if the clock cannot be read, as on Windows and macOS, where the fakes get here. The check
    // cannot be in Read(int), because the runtime looks for libc as soon as it compiles that method.
    public static long? Read() => OperatingSystem.IsLinux() ? Read(BootTime) : null;

    // How long the machine has been suspended since it started, in nanoseconds, and never too much: CLOCK_BOOTTIME is
    // read first. Stopwatch is not used for the other clock, because a later .NET may count suspensions as well.
    public static long? ReadSuspended() => Read() is { } all && Read(Monotonic) is { } awake ? all - awake : null;

    private static long? Read(int clock)
    {
        Timespec time;
        return Libc.ClockGettime(clock, &time) == 0 ? (time.Seconds * 1_000_000_000L) + time.Nanoseconds : null;
    }
}
