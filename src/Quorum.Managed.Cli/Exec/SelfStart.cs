using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Quorum.Managed.Ipc;

namespace Quorum.Managed.Cli;

// The first thing in Main: the process becomes what the command needs it to be, by starting the program again in its
// place. The pid, the working directory and the descriptors stay.
internal static unsafe class SelfStart
{
    private const int StandardDescriptors = 3;
    private const int GetDescriptorFlags = 1; // F_GETFD
    private const int ReadOnly = 0;
    private const int ReadWrite = 2;
    private const int PathOnly = 0x200000; // O_PATH

    // Returns if nothing is to be changed, or if the program cannot be started again.
    public static void Run(string[] args)
    {
        bool[] missing = [.. Enumerable.Range(0, StandardDescriptors).Select(IsMissing)];
        bool isExec = args is ["exec", ..] && StartState.FromEnvironment() is null;
        if (!isExec && !missing.Contains(value: true))
        {
            return;
        }

        ProcessImage image = ProcessImage.Read(args);
        byte[][] environment = image.Environment;
        if (isExec)
        {
            StartState start = StartState.Read();
            environment = [[.. start.Text.Select(static c => (byte)c)], .. environment];
        }

        byte** arguments = NativeText.Vector([.. image.Host, .. image.Arguments]);
        byte** variables = NativeText.Vector(environment);
        byte* program = NativeText.Copy(image.Program);
        ulong blocked = Libc.Blocked;
        if (isExec)
        {
            // From here on signals wait. The new start reads them from a descriptor. SIGCHLD must not be ignored:
            // nobody could wait for a child then.
            Libc.Blocked = blocked | SignalSet.Held;
            Libc.ResetAction((int)SignalNumber.Child);
        }

        // A command of exec may write to a closed descriptor, and nothing comes of it. An answer must not seem written.
        if (!Fill(missing, isExec ? ReadWrite : ReadOnly) && !isExec)
        {
            // Another start would find the same descriptors missing.
            return;
        }

        Libc.Execve(program, arguments, variables);
        Libc.Blocked = blocked;
    }

    // What execve would close was opened by the runtime, in the place of a descriptor that the program was started
    // without.
    private static bool IsMissing(int descriptor) =>
        Libc.Fcntl(descriptor, GetDescriptorFlags) is var flags
            && (flags == -Errno.EBADF || (flags > 0 && (flags & 1) != 0));

    // Otherwise the runtime would open files of its own in these places, and the output would go there: a timestamp in
    // the runtime's pipe for signals ended the process by signal 50.
    private static bool Fill(bool[] missing, int access)
    {
        if (!missing.Contains(value: true))
        {
            return true;
        }

        fixed (byte* nothing = "/dev/null\0"u8, root = "/\0"u8)
        {
            // An empty container has no /dev/null. Reading and writing a mere path fail as on a closed descriptor.
            int file = Libc.Open(nothing, access);
            file = file < 0 ? Libc.Open(root, PathOnly) : file;
            if (file < 0)
            {
                return false;
            }

            for (int descriptor = 0; descriptor < missing.Length; descriptor++)
            {
                if (!missing[descriptor])
                {
                    continue;
                }

                if (file == descriptor)
                {
                    _ = Libc.Fcntl(descriptor, 2);
                }
                else
                {
                    Libc.Dup2(file, descriptor);
                }
            }
        }

        return true;
    }
}

// What the process was like when exec was started, as far as the runtime changes it: the command gets it back.
// Ignored and Blocked are sets of signals: bit n - 1 is signal n. OpenFiles is the soft RLIMIT_NOFILE, zero if unknown.
internal sealed record StartState(ulong Ignored, ulong Blocked, ulong OpenFiles)
{
    private const string Variable = "QUORUM_EXEC_START";

    // Written into the environment of exec, where it comes first.
    public string Text => string.Create(
        CultureInfo.InvariantCulture, $"{Variable}={Ignored:x}:{Blocked:x}:{OpenFiles}");

    public static StartState? FromEnvironment() =>
        Environment.GetEnvironmentVariable(Variable) is { } text ? Parse(text) : null;

    // Null if exec has not written this text.
    public static StartState? Parse(string text)
    {
        string[] parts = text[(text.IndexOf('=', StringComparison.Ordinal) + 1)..].Split(':');
        return parts.Length == 3
            && ulong.TryParse(parts[0], NumberStyles.HexNumber, CultureInfo.InvariantCulture, out ulong ignored)
            && ulong.TryParse(parts[1], NumberStyles.HexNumber, CultureInfo.InvariantCulture, out ulong blocked)
            && ulong.TryParse(parts[2], NumberStyles.None, CultureInfo.InvariantCulture, out ulong files)
            ? new StartState(ignored, blocked, files)
            : null;
    }

    public static bool IsVariable(ReadOnlySpan<byte> variable) =>
        variable.StartsWith(Encoding.ASCII.GetBytes(Variable + "="));

    // Reads it in a process that the user started. The runtime has ignored SIGPIPE and taken SIGTERM by now; what these
    // two were can no longer be known, and the command gets them as a shell would start it.
    public static unsafe StartState Read()
    {
        ulong ignored = 0;
        for (int signal = 1; signal <= SignalSet.Last; signal++)
        {
            if (signal != (int)SignalNumber.Pipe && Libc.IsIgnored(signal))
            {
                ignored |= SignalSet.Of(signal);
            }
        }

        return new StartState(ignored, Libc.Blocked, SoftOpenFiles());
    }

    // The runtime raises the soft limit to the hard one. The parent has the same limits as a rule, and still the soft
    // one. If its hard limit differs, nothing can be said.
    private static unsafe ulong SoftOpenFiles()
    {
        ulong* own = stackalloc ulong[2];
        ulong* parents = stackalloc ulong[2];
        int parent = Libc.Getppid();
        return parent > 0
            && Libc.TryGetLimit(0, Libc.OpenFilesResource, own)
            && Libc.TryGetLimit(parent, Libc.OpenFilesResource, parents)
            && own[1] == parents[1]
            ? parents[0]
            : 0;
    }
}
