using System.Globalization;

namespace Quorum.Managed.Programs;

// The rights of this process by which Pacemaker decides whether to answer it.
internal static class OwnRights
{
    // The number of Pacemaker's group, or null. The static binary cannot ask the C library for it.
    public static string? Haclient() => Lines("/etc/group").Select(static line => line.Split(':'))
        .FirstOrDefault(static fields => fields is ["haclient", _, _, _])?[2];

    public static bool IsRootOrInHaclient() => Environment.IsPrivilegedProcess
        || Status("Gid:").Concat(Status("Groups:")).Contains(Haclient(), StringComparer.Ordinal);

    public static bool IsRootWithoutCapability()
    {
        const ulong opensAllFiles = 1 << 1; // CAP_DAC_OVERRIDE
        return Environment.IsPrivilegedProcess && Status("CapEff:").Any(static text =>
            ulong.TryParse(text, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out ulong set)
            && (set & opensAllFiles) == 0);
    }

    // The values of one field of proc_pid_status(5).
    private static IEnumerable<string> Status(string field) => Lines("/proc/self/status")
        .Where(line => line.StartsWith(field, StringComparison.Ordinal))
        .SelectMany(line => line[field.Length..].Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries));

    // A file that cannot be read only makes a message less exact.
    private static string[] Lines(string file)
    {
        try
        {
            return File.ReadAllLines(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
