using System.Globalization;
using System.Text;

namespace Quorum.Managed.Cli;

// A control group (cgroup v2) for the command, where this user may make one. The kernel ends all of its processes at
// once, also those of another user.
internal sealed unsafe class CommandCgroup
{
    private const int WriteOnly = 1;

    private readonly string _path;
    private readonly int _kill;

    private CommandCgroup(string path, int processes, int kill)
    {
        _path = path;
        Processes = processes;
        _kill = kill;
    }

    // cgroup.procs, to write.
    public int Processes { get; }

    // Null where there is no such control group, or none with cgroup.kill (Linux 5.14).
    public static CommandCgroup? Create()
    {
        if (Own() is not { } own)
        {
            return null;
        }

        string path = PathFor(own, Libc.Getpid());
        try
        {
            if (Directory.Exists(path))
            {
                // The directory may belong to a guard with the same pid in another namespace.
                return null;
            }

            Directory.CreateDirectory(path);
            int processes = Open(Path.Combine(path, "cgroup.procs"));
            int kill = Open(Path.Combine(path, "cgroup.kill"));
            CommandCgroup group = new(path, processes, kill);
            if (processes >= 0 && kill >= 0)
            {
                return group;
            }

            group.Remove();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The directory is not ours.
        }

        return null;
    }

    // Removes what a guard with this pid has left behind, if nothing runs in it.
    public static void RemoveFor(int guard)
    {
        if (Own() is { } own)
        {
            Remove(PathFor(own, guard));
        }
    }

    // Whether the process is in the control group of the guard with this pid, or below it.
    public static bool Contains(int guard, int process) =>
        KernelFile.ReadLines(string.Create(CultureInfo.InvariantCulture, $"/proc/{process}/cgroup")).Any(
            line => line.StartsWith("0::/", StringComparison.Ordinal)
                && line.Split('/').AsSpan().Contains(NameFor(guard)));

    // Kills the processes in the control group of the guard with this pid. Returns false if that is not possible.
    public static bool KillFor(int guard)
    {
        int file = Own() is { } own ? Open(Path.Combine(PathFor(own, guard), "cgroup.kill")) : -1;
        if (file < 0)
        {
            return false;
        }

        bool isKilled = Kill(file);
        Libc.Close(file);
        return isKilled;
    }

    public void Kill() => _ = Kill(_kill);

    public void Remove() => Remove(_path);

    private static bool Kill(int file)
    {
        byte one = (byte)'1';
        return Libc.Write(file, &one, 1) == 1;
    }

    private static void Remove(string path)
    {
        try
        {
            Directory.Delete(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The control group does not exist, or a process in it could not be ended.
        }
    }

    private static string PathFor(string own, int guard) => Path.Combine(own, NameFor(guard));

    private static string NameFor(int guard) => "quorum-exec-" + guard.ToString(CultureInfo.InvariantCulture);

    // The directory of the control group of this process.
    private static string? Own()
    {
        try
        {
            string? line = File.ReadLines("/proc/self/cgroup").FirstOrDefault(
                static line => line.StartsWith("0::/", StringComparison.Ordinal));
            string? mount = File.ReadLines("/proc/self/mounts")
                .Select(static line => line.Split(' '))
                .Where(static fields => fields.Length > 2 && fields[2] is "cgroup2")
                .Select(static fields => fields[1])
                .FirstOrDefault();
            return line is null || mount is null ? null : mount + line[3..];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static int Open(string path)
    {
        fixed (byte* name = Encoding.UTF8.GetBytes(path + '\0'))
        {
            return Libc.Open(name, WriteOnly);
        }
    }
}
