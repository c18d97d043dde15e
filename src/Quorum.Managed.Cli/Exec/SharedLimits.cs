namespace Quorum.Managed.Cli;

// The limits of control groups that exec shares with the command. When the command has used one up, the kernel holds
// up exec and the guard too. Memory and Cpu: the nearest file that sets such a limit, or null. Control groups above the
// root of a container cannot be seen.
internal sealed record SharedLimits(string? Memory, string? Cpu)
{
    private const string Consequence = "When the command uses it up, exec is held up too, and may stop the command "
        + "only after another node has taken over. ";

    private const string Recipe =
        "or limit only the command: see \"Limit only the program\" in the manual's systemd.md.";

    // proc: the folder of this process in /proc.
    public static SharedLimits Read(string proc = "/proc/self")
    {
        string[] groups = KernelFile.ReadLines(proc + "/cgroup");
        string[] mounts = KernelFile.ReadLines(proc + "/mountinfo");
        string[] unified = [.. Folders(groups, mounts, controller: "")];
        return new SharedLimits(
            FindLimit(unified, "memory.high"),
            FindLimit(unified, "cpu.max") ?? FindLimit(Folders(groups, mounts, "cpu"), "cpu.cfs_quota_us"));
    }

    public IEnumerable<string> Warnings()
    {
        if (Memory is not null)
        {
            yield return $"exec shares a memory limit with the command ({Memory}). {Consequence}Replace MemoryHigh= "
                + $"with MemoryMax=, {Recipe}";
        }

        if (Cpu is not null)
        {
            yield return $"exec shares a CPU limit with the command ({Cpu}). {Consequence}Replace CPUQuota=, --cpus "
                + $"or limits.cpu with a CPU weight or request, {Recipe}";
        }
    }

    // The first file of this name that holds a limit. No limit is "max" in cgroup v2, and -1 in v1.
    private static string? FindLimit(IEnumerable<string> folders, string name) => folders
        .Select(folder => Path.Combine(folder, name))
        .FirstOrDefault(static file => KernelFile.ReadLines(file) is [[>= '0' and <= '9', ..], ..]);

    // The folders of this process's control group and of its ancestors, the nearest first.
    // controller: of cgroup v1, or empty for v2.
    private static IEnumerable<string> Folders(string[] groups, string[] mounts, string controller)
    {
        // A line is ID:CONTROLLERS:PATH.
        string? own = groups.Select(static line => line.Split(':', 3))
            .FirstOrDefault(fields => fields.Length == 3 && Lists(fields[1], controller))?[2];
        if (own is null)
        {
            yield break;
        }

        foreach (string mount in mounts)
        {
            // A container's mount can begin below the root of the hierarchy. See proc_pid_mountinfo(5).
            if (mount.Split(' ') is [_, _, _, var root, var point, .., "-", var type, _, var options]
                && (controller is "" ? type is "cgroup2" : type is "cgroup" && Lists(options, controller))
                && NamesBelow(Unescape(root), own) is { } names)
            {
                for (int depth = names.Length; depth >= 0; depth--)
                {
                    yield return Path.Combine([Unescape(point), .. names[..depth]]);
                }
            }
        }
    }

    // The names that lead from root to path. Null if path is not below root.
    private static string[]? NamesBelow(string root, string path)
    {
        string[] above = root.Split('/', StringSplitOptions.RemoveEmptyEntries);
        string[] names = path.Split('/', StringSplitOptions.RemoveEmptyEntries);
        return names.AsSpan().StartsWith(above) && names.AsSpan(above.Length) is not ["..", ..]
            ? names[above.Length..]
            : null;
    }

    private static bool Lists(string list, string word) => list.Split(',').AsSpan().Contains(word);

    // systemd's names of control groups can contain backslashes.
    private static string Unescape(string path) => path
        .Replace(@"\040", " ", StringComparison.Ordinal)
        .Replace(@"\134", @"\", StringComparison.Ordinal);
}
