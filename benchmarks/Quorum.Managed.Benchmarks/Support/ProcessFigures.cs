using System.Diagnostics;
using System.Globalization;

namespace Quorum.Managed.Benchmarks.Support;

// Figures of a process from /proc.
internal static class ProcessFigures
{
    // USER_HZ, the unit of /proc/PID/stat on every machine that corosync runs on.
    private const double TicksPerSecond = 100;

    // User and system time of the running threads. Exact to a nanosecond if the kernel has schedstat, and otherwise to
    // 10 ms.
    public static TimeSpan Cpu(int pid)
    {
        double nanoseconds = 0;
        foreach (string task in Directory.EnumerateDirectories(Path(pid, "task")))
        {
            string file = System.IO.Path.Combine(task, "schedstat");
            if (!File.Exists(file))
            {
                return CpuInTicks(pid);
            }

            nanoseconds += double.Parse(File.ReadAllText(file).Split(' ')[0], CultureInfo.InvariantCulture);
        }

        return nanoseconds > 0 ? TimeSpan.FromMicroseconds(nanoseconds / 1000) : CpuInTicks(pid);
    }

    // How often all threads together have gone to sleep.
    public static long Sleeps(int pid) => Directory.EnumerateDirectories(Path(pid, "task"))
        .Sum(static task => Field(System.IO.Path.Combine(task, "status"), "voluntary_ctxt_switches:"));

    // Of the main thread, on which corosync answers.
    public static (int Policy, int Nice) Scheduling(int pid) => ((int)Stat(pid, 41), (int)Stat(pid, 19));

    public static long ResidentBytes(int pid) => Field(Path(pid, "status"), "VmRSS:") * 1024;

    // Resident memory that no file backs: heaps, stacks, and pages of data that were written.
    public static long AnonymousBytes(int pid) => Field(Path(pid, "status"), "RssAnon:") * 1024;

    public static IEnumerable<int> Children(int pid) =>
        Directory.EnumerateDirectories(Path(pid, "task"))
            .SelectMany(static task => File.ReadAllText(System.IO.Path.Combine(task, "children"))
                .Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Select(static child => int.Parse(child, CultureInfo.InvariantCulture));

    // The bytes of /dev/shm that the connections of the daemon occupy, counted by du(1).
    public static long SharedMemoryBytes(int daemonPid)
    {
        string pattern = string.Create(CultureInfo.InvariantCulture, $"qb-{daemonPid}-*");
        string[] entries = Directory.GetFileSystemEntries("/dev/shm", pattern);
        if (entries.Length == 0)
        {
            return 0;
        }

        string output = Output("du", ["-s", "-c", "-B1", .. entries]);
        string total = output.Split('\n', StringSplitOptions.RemoveEmptyEntries)[^1];
        return long.Parse(total.Split('\t')[0], CultureInfo.InvariantCulture);
    }

    // The output of a command; empty if the command cannot be run.
    public static string Output(string command, params IEnumerable<string> arguments)
    {
        try
        {
            using Process process = Process.Start(new ProcessStartInfo(command, arguments)
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
                UseShellExecute = false,
            })!;
            string output = process.StandardOutput.ReadToEnd();
            process.WaitForExit();
            return output.Trim();
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return "";
        }
    }

    private static TimeSpan CpuInTicks(int pid) =>
        TimeSpan.FromSeconds((Stat(pid, 14) + Stat(pid, 15)) / TicksPerSecond);

    // A field of /proc/PID/stat, by its number in proc(5).
    private static long Stat(int pid, int field)
    {
        // The second field, the name, may contain anything. The others are counted from its closing parenthesis.
        string text = File.ReadAllText(Path(pid, "stat"));
        string[] fields = text[(text.LastIndexOf(')') + 2)..].Split(' ');
        return long.Parse(fields[field - 3], CultureInfo.InvariantCulture);
    }

    // The number of a line such as "VmRSS:      1234 kB".
    private static long Field(string file, string name)
    {
        string line = File.ReadLines(file).First(line => line.StartsWith(name, StringComparison.Ordinal));
        return long.Parse(line[name.Length..].Split("kB")[0], CultureInfo.InvariantCulture);
    }

    private static string Path(int pid, string file) =>
        string.Create(CultureInfo.InvariantCulture, $"/proc/{pid}/{file}");
}
