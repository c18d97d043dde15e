using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Quorum.Managed.Ipc;

[assembly: DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]

namespace Quorum.Managed.Cli;

// fork(2) and execve(2). Written by hand because .NET's Process can neither set up the child in between nor let it
// wait, and needs SIGCHLD. The child has no runtime: it calls functions of libc and does nothing else.
internal static unsafe partial class ForkAndExec
{
    private const int ParentDeathSignal = 1; // PR_SET_PDEATHSIG
    private const int SetMask = 2;
    private const int KillSignal = 9;
    private const int Enoexec = 8;

    // Starts the child of a plan. Returns its pid, or minus the error number.
    public static int Start(ForkPlan* plan)
    {
        Bind();
        return Run(plan);
    }

    // The first call of each function binds it. The child must not: the binding takes locks. None of these calls does
    // anything.
    private static void Bind()
    {
        _ = Getpid();
        _ = Getppid();
        _ = Kill(Getpid(), 0);
        _ = Setpgid(-1, 0);
        _ = Prctl(-1, 0);
        _ = Prlimit(0, -1, null, null);
        _ = Sigaction(0, null, null);
        _ = Sigprocmask(SetMask, null, null);
        _ = Read(-1, null, 0);
        _ = Write(-1, null, 0);
        _ = Execve(null, null, null);
        _ = Marshal.GetLastSystemError();
    }

    [SuppressMessage(
        "Design", "MA0051", Justification = "It is compiled as a whole before it forks: the child has no compiler.")]
    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    private static int Run(ForkPlan* plan)
    {
        int child = Fork();
        if (child != 0)
        {
            return child > 0 ? child : -Marshal.GetLastSystemError();
        }

        // The command's pid in its environment.
        int pid = Getpid();
        for (int i = 0; i < plan->PidCount; i++)
        {
            byte* text = plan->Pids[i];
            int digits = 0;
            for (int rest = pid; rest > 0; rest /= 10)
            {
                digits++;
            }

            text[digits] = 0;
            for (int rest = pid; rest > 0; rest /= 10)
            {
                text[--digits] = (byte)('0' + (rest % 10));
            }
        }

        // A signal that somebody sends from here on acts now, and not on the command.
        for (int signal = 1; signal <= 64; signal++)
        {
            plan->Action[0] = ((plan->Ignored >> (signal - 1)) & 1) != 0 ? 1 : 0;
            _ = Sigaction(signal, plan->Action, null);
        }

        if (plan->OpenFiles[0] != 0)
        {
            _ = Prlimit(0, Libc.OpenFilesResource, plan->OpenFiles, null);
        }

        if (plan->Processes[0] != 0)
        {
            _ = Prlimit(0, Libc.ProcessesResource, plan->Processes, null);
        }

        _ = Sigprocmask(SetMask, plan->Blocked, null);
        _ = Setpgid(0, 0);
        _ = Prctl(ParentDeathSignal, KillSignal);
        byte zero = (byte)'0';
        nint got = 0;

        // Otherwise the parent died before its death could be watched.
        if (Getppid() == plan->Parent)
        {
            if (plan->GroupDescriptor >= 0)
            {
                _ = Write(plan->GroupDescriptor, &zero, 1);
            }

            // The child is ready, and waits. If the descriptor is closed, the command will never be started.
            _ = Write(plan->ParentSocket, &zero, 1);
            do
            {
                got = Read(plan->ParentSocket, plan->TokenPlace, ForkPlan.TokenSize);
            }
            while (got < 0 && Marshal.GetLastSystemError() == Errno.EINTR);
        }

        if (got > 0)
        {
            if (*plan->TokenPlace == 0)
            {
                *plan->TokenVariable = null;
            }

            // As execvp(3): a file that is no program and has no #! is run by the shell. The most telling error counts.
            int error = Errno.ENOENT;
            for (int i = 0; i < plan->PathCount; i++)
            {
                _ = Execve(plan->Paths[i], plan->Arguments, plan->Environment);
                int result = Marshal.GetLastSystemError();
                if (result == Enoexec)
                {
                    plan->ShellArguments[1] = plan->Paths[i];
                    _ = Execve(plan->Shell, plan->ShellArguments, plan->Environment);
                    result = Marshal.GetLastSystemError();
                }

                if (result is not Errno.ENOENT and not Errno.ENOTDIR)
                {
                    error = result;
                    if (result != Errno.EACCES)
                    {
                        break;
                    }
                }
            }

            _ = Write(plan->ParentSocket, &error, sizeof(int));
        }

        // Calling exit would run the exit handlers of the parent's libraries. Bind cannot call _exit, so the child uses
        // it only if the signal is refused.
        while (true)
        {
            _ = Kill(Getpid(), KillSignal);
            Exit(128 + KillSignal);
        }
    }

    // The runtime is not told that the thread is in native code: the child has no other threads, so a runtime that
    // waited for one of them would wait forever.
    [LibraryImport("libc", EntryPoint = "fork")]
    [SuppressGCTransition]
    private static partial int Fork();

    [LibraryImport("libc", EntryPoint = "getpid")]
    [SuppressGCTransition]
    private static partial int Getpid();

    [LibraryImport("libc", EntryPoint = "getppid")]
    [SuppressGCTransition]
    private static partial int Getppid();

    [LibraryImport("libc", EntryPoint = "kill")]
    [SuppressGCTransition]
    private static partial int Kill(int process, int signal);

    [LibraryImport("libc", EntryPoint = "_exit")]
    [SuppressGCTransition]
    private static partial void Exit(int code);

    [LibraryImport("libc", EntryPoint = "setpgid")]
    [SuppressGCTransition]
    private static partial int Setpgid(int process, int group);

    [LibraryImport("libc", EntryPoint = "prctl")]
    [SuppressGCTransition]
    private static partial int Prctl(int option, nint argument);

    [LibraryImport("libc", EntryPoint = "prlimit")]
    [SuppressGCTransition]
    private static partial int Prlimit(int process, int resource, ulong* limits, ulong* before);

    [LibraryImport("libc", EntryPoint = "sigaction")]
    [SuppressGCTransition]
    private static partial int Sigaction(int signal, nint* action, nint* before);

    [LibraryImport("libc", EntryPoint = "sigprocmask")]
    [SuppressGCTransition]
    private static partial int Sigprocmask(int how, ulong* signals, ulong* before);

    [LibraryImport("libc", EntryPoint = "read")]
    [SuppressGCTransition]
    private static partial nint Read(int descriptor, void* buffer, nint size);

    [LibraryImport("libc", EntryPoint = "write")]
    [SuppressGCTransition]
    private static partial nint Write(int descriptor, void* buffer, nint size);

    [LibraryImport("libc", EntryPoint = "execve")]
    [SuppressGCTransition]
    private static partial int Execve(byte* path, byte** arguments, byte** environment);
}

// What a forked child does, in native memory, so that the child reads nothing of the runtime's.
internal unsafe struct ForkPlan
{
    // The digits of a 64-bit number, and a zero byte.
    public const int TokenSize = 21;

    // The child gets SIGKILL when its parent dies.
    public int Parent;

    // cgroup.procs of the command's own control group, or -1.
    public int GroupDescriptor;

    // The child's end of a socket: it writes a byte when it is ready, reads the fencing token's digits when it may run,
    // and writes the error number if it cannot. Closes on execve.
    public int ParentSocket;

    // Signals: bit n - 1 is signal n. Blocked is a whole sigset_t.
    public ulong Ignored;
    public fixed ulong Blocked[16];

    // Soft and hard limit; nothing is set where the soft one is zero.
    public fixed ulong OpenFiles[2];
    public fixed ulong Processes[2];

    // A struct sigaction.
    public nint* Action;

    // The candidates for the program, in their order.
    public byte** Paths;
    public int PathCount;
    public byte** Arguments;
    public byte** Environment;
    public byte* Shell;
    public byte** ShellArguments;

    // The places in the environment where the command's pid belongs.
    public byte** Pids;
    public int PidCount;

    // The variable of the fencing token, the last of the environment, and the place of its digits.
    public byte** TokenVariable;
    public byte* TokenPlace;
}
