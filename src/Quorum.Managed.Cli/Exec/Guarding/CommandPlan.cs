using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;

namespace Quorum.Managed.Cli;

// How the user's command is started: its arguments and environment as execve(2) takes them, made before there is
// quorum.
internal static unsafe class CommandPlan
{
    // The PATH of execvp(3) where the environment has none.
    private static readonly byte[] DefaultPath = "/usr/local/bin:/usr/bin:/bin"u8.ToArray();

    // Variables that name the process they are meant for: sd_listen_fds(3), sd_watchdog_enabled(3), systemd.exec(5).
    private static readonly string[] PidVariables = ["LISTEN_PID", "WATCHDOG_PID", "SYSTEMD_EXEC_PID"];

    private static ReadOnlySpan<byte> FencingToken => "QUORUM_FENCING_TOKEN="u8;

    public static ForkPlan* Create(byte[][] command, byte[][] environment, StartState start, int exec)
    {
        ForkPlan* plan = (ForkPlan*)NativeMemory.AllocZeroed((nuint)sizeof(ForkPlan));
        plan->Parent = Libc.Getpid();
        plan->GroupDescriptor = -1;
        plan->Ignored = start.Ignored;
        plan->Blocked[0] = start.Blocked;
        plan->Action = (nint*)NativeMemory.AllocZeroed(32, (nuint)sizeof(nint));
        SetOpenFiles(plan, start.OpenFiles);
        SetProcesses(plan);
        SetPaths(plan, command[0], environment);
        plan->Arguments = NativeText.Vector(command);
        plan->Shell = NativeText.Copy("/bin/sh"u8);
        plan->ShellArguments = NativeText.Vector([[.. "sh"u8], [], .. command[1..]]);
        SetEnvironment(plan, environment, exec);
        return plan;
    }

    private static void SetOpenFiles(ForkPlan* plan, ulong soft)
    {
        ulong* limits = stackalloc ulong[2];
        if (soft != 0 && Libc.TryGetLimit(0, Libc.OpenFilesResource, limits) && soft < limits[0])
        {
            plan->OpenFiles[0] = soft;
            plan->OpenFiles[1] = limits[1];
        }
    }

    // A thread counts as a process of the user. When the command has used up all, exec and the guard can still start
    // some: the .NET runtime aborts a process where it cannot start a thread.
    private static void SetProcesses(ForkPlan* plan)
    {
        const ulong most = 8;
        ulong* limits = stackalloc ulong[2];
        if (Libc.TryGetLimit(0, Libc.ProcessesResource, limits) && limits[0] != ulong.MaxValue)
        {
            plan->Processes[0] = limits[0] - Math.Min(most, limits[0] / 8);
            plan->Processes[1] = limits[1];
        }
    }

    // The file itself is looked for at the start, as a shell does.
    private static void SetPaths(ForkPlan* plan, byte[] command, byte[][] environment)
    {
        List<byte[]> paths = [];
        if (command.Contains((byte)'/') || command.Length == 0)
        {
            paths.Add(command);
        }
        else
        {
            ReadOnlySpan<byte> list = environment.Select(static v => Value(v, "PATH"u8)).FirstOrDefault(
                static value => value is not null) ?? DefaultPath;
            foreach (Range range in list.Split((byte)':'))
            {
                // An empty entry is the working directory.
                ReadOnlySpan<byte> directory = list[range];
                paths.Add(directory.IsEmpty ? [.. "./"u8, .. command] : [.. directory, (byte)'/', .. command]);
            }
        }

        plan->Paths = NativeText.Vector(paths);
        plan->PathCount = paths.Count;
    }

    private static void SetEnvironment(ForkPlan* plan, byte[][] environment, int exec)
    {
        const int digits = 10;
        byte[] number = Encoding.ASCII.GetBytes(exec.ToString(CultureInfo.InvariantCulture));
        // The number of exec's pidfd (systemd 258). Without it sd_listen_fds compares the pid alone.
        byte[] listener = [.. "LISTEN_PID="u8, .. number];
        if (environment.Any(variable => variable.AsSpan().SequenceEqual(listener)))
        {
            environment = [.. environment.Where(static variable => Value(variable, "LISTEN_PIDFDID"u8) is null)];
        }

        // A fencing token inherited from an outer exec says nothing about this cluster.
        environment = [.. environment.Where(static variable => Value(variable, "QUORUM_FENCING_TOKEN"u8) is null)];
        plan->Environment = NativeText.Vector(environment.Length + 1);
        plan->TokenVariable = plan->Environment + environment.Length;
        *plan->TokenVariable = NativeText.Copy(FencingToken, ForkPlan.TokenSize);
        plan->TokenPlace = *plan->TokenVariable + FencingToken.Length;
        plan->Pids = NativeText.Vector(environment.Length);
        for (int i = 0; i < environment.Length; i++)
        {
            byte* variable = NativeText.Copy(environment[i], digits);
            plan->Environment[i] = variable;
            foreach (byte[] name in PidVariables.Select(Encoding.ASCII.GetBytes))
            {
                if (Value(environment[i], name) is { } value && value.AsSpan().SequenceEqual(number))
                {
                    plan->Pids[plan->PidCount++] = variable + name.Length + 1;
                }
            }
        }
    }

    private static byte[]? Value(byte[] variable, ReadOnlySpan<byte> name) =>
        variable.Length > name.Length && variable[name.Length] == '=' && variable.AsSpan().StartsWith(name)
            ? variable[(name.Length + 1)..]
            : null;
}
