using System.Runtime.InteropServices;
using System.Runtime.InteropServices.Marshalling;

namespace Quorum.Managed.Programs;

// The functions of libc that the programs call, by libc's names. Those that can fail return minus the error number
// then. None allocates memory: exec's guard must be able to stop the user's command when there is no memory left.
internal static unsafe partial class Libc
{
    public const short PollIn = 1;
    public const int NoHang = 1;
    public const int Untraced = 2;

    // The numbers of resources for Limit.
    public const int ProcessesResource = 6; // RLIMIT_NPROC
    public const int OpenFilesResource = 7; // RLIMIT_NOFILE

    private const int CloseOnExec = 0x80000;
    private const int CloseOnExecAndNonBlocking = CloseOnExec | 0x800;
    private const int BootTime = 7;
    private const int TimerAbsolute = 1;
    private const int UnixDomain = 1;
    private const int SequencedPackets = 5;
    private const int SocketLevel = 1; // SOL_SOCKET
    private const int Rights = 1; // SCM_RIGHTS
    private const int NoSignal = 0x4000; // MSG_NOSIGNAL
    private const int CloseReceivedOnExec = 0x40000000; // MSG_CMSG_CLOEXEC
    private const int SetMask = 2;
    private const int SetProcessName = 15; // PR_SET_NAME
    private const int SetChildSubreaper = 36; // PR_SET_CHILD_SUBREAPER

    // Of sigset_t and of struct sigaction, in words and more than enough.
    private const int SetWords = 16;
    private const int ActionWords = 32;

    // The monitor's clock, CLOCK_BOOTTIME. If it cannot be read, every deadline has passed, and the command is stopped.
    public static Moment Now
    {
        get
        {
            long* time = stackalloc long[2];
            return ClockGettime(BootTime, time) == 0
                ? new Moment((time[0] * TimeSpan.TicksPerSecond) + (time[1] / TimeSpan.NanosecondsPerTick))
                : new Moment(long.MaxValue);
        }
    }

    // The signals that this thread blocks: bit n - 1 is signal n.
    public static ulong Blocked
    {
        get
        {
            ulong* blocked = stackalloc ulong[SetWords];
            _ = Sigprocmask(SetMask, null, blocked);
            return blocked[0];
        }
        set
        {
            ulong* blocked = stackalloc ulong[SetWords];
            new Span<ulong>(blocked, SetWords).Clear();
            blocked[0] = value;
            _ = Sigprocmask(SetMask, blocked, null);
        }
    }

    [LibraryImport("libc", EntryPoint = "getpid")]
    public static partial int Getpid();

    [LibraryImport("libc", EntryPoint = "getppid")]
    public static partial int Getppid();

    [LibraryImport("libc", EntryPoint = "getpgrp")]
    public static partial int Getpgrp();

    public static int Getsid() => Getsid(0);

    [LibraryImport("libc", EntryPoint = "read")]
    [return: MarshalUsing(typeof(SizeOrError))]
    public static partial int Read(int descriptor, void* buffer, nint size);

    [LibraryImport("libc", EntryPoint = "write")]
    [return: MarshalUsing(typeof(SizeOrError))]
    public static partial int Write(int descriptor, void* buffer, nint size);

    [LibraryImport("libc", EntryPoint = "close")]
    public static partial void Close(int descriptor);

    // The copy stays open across execve.
    [LibraryImport("libc", EntryPoint = "dup2")]
    public static partial void Dup2(int from, int to);

    [LibraryImport("libc", EntryPoint = "fcntl")]
    [return: MarshalUsing(typeof(NumberOrError))]
    public static partial int Fcntl(int descriptor, int command, nint argument = 0);

    [LibraryImport("libc", EntryPoint = "ioctl")]
    [return: MarshalUsing(typeof(NumberOrError))]
    public static partial int Ioctl(int descriptor, nint request, void* argument);

    // Which process group has the terminal.
    [LibraryImport("libc", EntryPoint = "tcgetpgrp")]
    [return: MarshalUsing(typeof(NumberOrError))]
    public static partial int Tcgetpgrp(int terminal);

    [LibraryImport("libc", EntryPoint = "tcsetpgrp")]
    [return: MarshalUsing(typeof(NumberOrError))]
    public static partial int Tcsetpgrp(int terminal, int group);

    // The path ends with a zero byte. The descriptor closes on execve.
    public static int Open(byte* path, int flags) => OpenFile(path, flags | CloseOnExec);

    // Null on failure.
    [LibraryImport("libc", EntryPoint = "opendir")]
    public static partial void* Opendir(byte* path);

    [LibraryImport("libc", EntryPoint = "rewinddir")]
    public static partial void Rewinddir(void* directory);

    // The name of the next entry, which ends with a zero byte. Null at the end.
    public static byte* Readdir(void* directory)
    {
        const int name = 19; // in struct dirent
        byte* entry = ReaddirEntry(directory);
        return entry == null ? null : entry + name;
    }

    // Waits until a descriptor has something. limit: null to wait forever.
    public static int Ppoll(Pollfd* descriptors, int count, TimeSpan? limit)
    {
        long* time = stackalloc long[2];
        SetTimespec(time, Math.Max(0, limit.GetValueOrDefault().Ticks));
        return Ppoll(descriptors, count, limit is null ? null : time, null);
    }

    // Both ends close on execve, and neither waits.
    public static int Socketpair(int* ends) =>
        Socketpair(UnixDomain, SequencedPackets | CloseOnExecAndNonBlocking, 0, ends);

    // Sends a packet with a copy of an open descriptor (SCM_RIGHTS).
    public static int Sendmsg(int socket, void* bytes, nint size, int copied)
    {
        Iovec part = new() { Start = bytes, Size = size };
        Cmsg control = new() { Size = sizeof(Cmsg), Level = SocketLevel, Type = Rights, Descriptor = copied };
        Msghdr message = new() { Parts = &part, PartCount = 1, Control = &control, ControlSize = sizeof(Cmsg) };
        // Without the padding at the end.
        control.Size = (nint)((byte*)(&control.Descriptor + 1) - (byte*)&control);
        return Sendmsg(socket, &message, NoSignal);
    }

    // Receives a packet. copied: the descriptor that came with it, which closes on execve; -1 if none came.
    public static int Recvmsg(int socket, void* bytes, nint size, out int copied)
    {
        Iovec part = new() { Start = bytes, Size = size };
        Cmsg control = default;
        Msghdr message = new() { Parts = &part, PartCount = 1, Control = &control, ControlSize = sizeof(Cmsg) };
        int got = Recvmsg(socket, &message, CloseReceivedOnExec);
        copied = got > 0 && control is { Level: SocketLevel, Type: Rights } ? control.Descriptor : -1;
        return got;
    }

    public static int Eventfd() => Eventfd(0, CloseOnExecAndNonBlocking);

    public static int Signalfd(ulong signals)
    {
        ulong* set = stackalloc ulong[SetWords];
        new Span<ulong>(set, SetWords).Clear();
        set[0] = signals;
        return Signalfd(-1, set, CloseOnExecAndNonBlocking);
    }

    public static int TimerfdCreate() => TimerfdCreate(BootTime, CloseOnExecAndNonBlocking);

    // The timer becomes readable at this time, at once if the time has passed; never for null.
    public static void TimerfdSettime(int timer, Moment? due)
    {
        long* time = stackalloc long[4];
        time[0] = time[1] = 0;
        // All zeros would stop the timer.
        SetTimespec(time + 2, due is { } known ? Math.Max(1, known.Ticks) : 0);
        TimerfdSettime(timer, TimerAbsolute, time, null);
    }

    // Whether the signal's action is to be ignored.
    public static bool IsIgnored(int signal)
    {
        nint* action = stackalloc nint[ActionWords];
        action[0] = 0;
        Sigaction(signal, null, action);
        return action[0] == 1;
    }

    public static void ResetAction(int signal)
    {
        nint* action = stackalloc nint[ActionWords];
        new Span<nint>(action, ActionWords).Clear();
        Sigaction(signal, action, null);
    }

    // Waits for the end of all children, or of the last one only.
    public static void AwaitChildren(TimeSpan limit, int last = -1)
    {
        TimeSpan interval = TimeSpan.FromMilliseconds(5);
        Moment end = Now + limit;
        int status = 0;
        int pid;
        while ((pid = Waitpid(&status, NoHang)) >= 0 && pid != last && Now < end)
        {
            if (pid == 0)
            {
                _ = Ppoll(null, 0, interval);
            }
        }
    }

    // A process, or minus a group.
    [LibraryImport("libc", EntryPoint = "kill")]
    [return: MarshalUsing(typeof(NumberOrError))]
    public static partial int Kill(int process, SignalNumber signal);

    [LibraryImport("libc", EntryPoint = "setpgid")]
    public static partial void Setpgid(int process, int group);

    // Descendants whose parent has ended become children of this process. Returns false if the kernel refuses.
    public static bool AdoptOrphans() => Prctl(SetChildSubreaper, 1) == 0;

    // Keeps each page of this process in memory once it was used. Does nothing without CAP_IPC_LOCK or a high limit.
    public static void LockMemory()
    {
        const int currentOnFault = 1 | 4; // MCL_CURRENT | MCL_ONFAULT
        _ = Mlockall(currentOnFault);
    }

    // The name that ps and killall show. Ends with a zero byte.
    public static void SetName(ReadOnlySpan<byte> name)
    {
        fixed (byte* start = name)
        {
            _ = Prctl(SetProcessName, (nint)start);
        }
    }

    // The soft and the hard limit.
    public static bool TryGetLimit(int process, int resource, ulong* limits) =>
        Prlimit(process, resource, null, limits) == 0;

    // Any child: its pid, zero if none has changed, or minus the error number.
    public static int Waitpid(int* status, int options) => Waitpid(-1, status, options);

    // Ends this process without running any handler.
    [LibraryImport("libc", EntryPoint = "_exit")]
    public static partial void Exit(int code);

    // Returns only on failure.
    [LibraryImport("libc", EntryPoint = "execve")]
    public static partial void Execve(byte* path, byte** arguments, byte** environment);

    // Starts a program that inherits the signal mask and all descriptors that are open across execve. Returns its pid
    // or minus the error number. No managed code runs in the child, which fork(2) cannot promise.
    public static int PosixSpawn(byte* path, byte** arguments, byte** environment)
    {
        const short signalDefaults = 4; // POSIX_SPAWN_SETSIGDEF
        const ulong ofLibc = 7UL << 31; // libc would leave these ignored, and so would the user's command get them
        nint* attributes = stackalloc nint[64];
        ulong* signals = stackalloc ulong[SetWords];
        new Span<ulong>(signals, SetWords).Clear();
        signals[0] = ofLibc;
        PosixSpawnattrInit(attributes);
        PosixSpawnattrSetsigdefault(attributes, signals);
        PosixSpawnattrSetflags(attributes, signalDefaults);
        int pid = 0;
        int error = PosixSpawn(&pid, path, null, attributes, arguments, environment);
        return error == 0 ? pid : -error;
    }

    // A struct timespec: seconds and nanoseconds.
    private static void SetTimespec(long* time, long ticks)
    {
        (time[0], long rest) = Math.DivRem(ticks, TimeSpan.TicksPerSecond);
        time[1] = rest * TimeSpan.NanosecondsPerTick;
    }

    // It reads the clock without a system call, so the runtime need not be told.
    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    [SuppressGCTransition]
    private static partial int ClockGettime(int clock, long* time);

    [LibraryImport("libc", EntryPoint = "getsid")]
    private static partial int Getsid(int process);

    [LibraryImport("libc", EntryPoint = "open")]
    [return: MarshalUsing(typeof(NumberOrError))]
    private static partial int OpenFile(byte* path, int flags);

    [LibraryImport("libc", EntryPoint = "readdir")]
    private static partial byte* ReaddirEntry(void* directory);

    [LibraryImport("libc", EntryPoint = "ppoll")]
    [return: MarshalUsing(typeof(NumberOrError))]
    private static partial int Ppoll(Pollfd* descriptors, nint count, long* timeout, void* signals);

    [LibraryImport("libc", EntryPoint = "socketpair")]
    [return: MarshalUsing(typeof(NumberOrError))]
    private static partial int Socketpair(int domain, int type, int protocol, int* ends);

    [LibraryImport("libc", EntryPoint = "sendmsg")]
    [return: MarshalUsing(typeof(SizeOrError))]
    private static partial int Sendmsg(int socket, Msghdr* message, int flags);

    [LibraryImport("libc", EntryPoint = "recvmsg")]
    [return: MarshalUsing(typeof(SizeOrError))]
    private static partial int Recvmsg(int socket, Msghdr* message, int flags);

    [LibraryImport("libc", EntryPoint = "eventfd")]
    private static partial int Eventfd(uint value, int flags);

    [LibraryImport("libc", EntryPoint = "signalfd")]
    private static partial int Signalfd(int descriptor, ulong* signals, int flags);

    [LibraryImport("libc", EntryPoint = "timerfd_create")]
    private static partial int TimerfdCreate(int clock, int flags);

    [LibraryImport("libc", EntryPoint = "timerfd_settime")]
    private static partial void TimerfdSettime(int timer, int flags, long* time, long* before);

    [LibraryImport("libc", EntryPoint = "sigaction")]
    private static partial void Sigaction(int signal, nint* action, nint* before);

    [LibraryImport("libc", EntryPoint = "sigprocmask")]
    private static partial int Sigprocmask(int how, ulong* signals, ulong* before);

    [LibraryImport("libc", EntryPoint = "prctl")]
    private static partial int Prctl(int option, nint argument);

    [LibraryImport("libc", EntryPoint = "mlockall")]
    private static partial int Mlockall(int flags);

    [LibraryImport("libc", EntryPoint = "prlimit")]
    private static partial int Prlimit(int process, int resource, ulong* limits, ulong* before);

    [LibraryImport("libc", EntryPoint = "waitpid")]
    [return: MarshalUsing(typeof(NumberOrError))]
    private static partial int Waitpid(int process, int* status, int options);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_init")]
    private static partial void PosixSpawnattrInit(void* attributes);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_setsigdefault")]
    private static partial void PosixSpawnattrSetsigdefault(void* attributes, ulong* signals);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_setflags")]
    private static partial void PosixSpawnattrSetflags(void* attributes, short flags);

    [LibraryImport("libc", EntryPoint = "posix_spawn")]
    private static partial int PosixSpawn(
        int* process, byte* path, void* fileActions, void* attributes, byte** arguments, byte** environment);

    [StructLayout(LayoutKind.Sequential)]
    internal struct Pollfd
    {
        public int Descriptor;
        public short Events;
        public short Returned;
    }

    [StructLayout(LayoutKind.Sequential)]
    internal struct Iovec
    {
        public void* Start;
        public nint Size;
    }

    // glibc has size_t where musl has int with padding. On little-endian machines that is the same.
    [StructLayout(LayoutKind.Sequential)]
    internal struct Msghdr
    {
        public void* Name;
        public uint NameSize;
        public Iovec* Parts;
        public nint PartCount;
        public void* Control;
        public nint ControlSize;
        public int Flags;
    }

    // A struct cmsghdr with one descriptor behind it.
    [StructLayout(LayoutKind.Sequential)]
    internal struct Cmsg
    {
        public nint Size;
        public int Level;
        public int Type;
        public int Descriptor;
    }

    // What a function of libc returns, or minus the error number.
    [CustomMarshaller(typeof(int), MarshalMode.ManagedToUnmanagedOut, typeof(NumberOrError))]
    private static class NumberOrError
    {
        public static int ConvertToManaged(int returned) => returned >= 0 ? returned : -Marshal.GetLastSystemError();
    }

    // What a function of libc returns that has ssize_t, or minus the error number.
    [CustomMarshaller(typeof(int), MarshalMode.ManagedToUnmanagedOut, typeof(SizeOrError))]
    private static class SizeOrError
    {
        public static int ConvertToManaged(nint returned) =>
            returned >= 0 ? (int)returned : -Marshal.GetLastSystemError();
    }
}

// Sets of signals as the kernel has them: bit n - 1 is signal n.
internal static class SignalSet
{
    public const int Last = 64;

    private static readonly int[] NeverHeld =
    [
        4, 5, 7, 8, 11, 31, // SIGILL, SIGTRAP, SIGBUS, SIGFPE, SIGSEGV, SIGSYS: the runtime's own faults
        (int)SignalNumber.Kill,
        (int)SignalNumber.Stop,
        32, 33, 34, 35, // used by the C library and the runtime; glibc and musl differ by one
    ];

    // The signals that exec and its guard take from a descriptor and nowhere else.
    public static ulong Held { get; } = Of([.. Enumerable.Range(1, Last).Except(NeverHeld)]);

    public static ulong Of(params int[] signals) =>
        signals.Aggregate(0UL, static (set, signal) => set | (1UL << (signal - 1)));

    public static bool Has(this ulong set, int signal) => (set & Of(signal)) != 0;
}
