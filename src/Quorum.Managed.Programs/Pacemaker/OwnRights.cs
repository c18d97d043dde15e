using System.Globalization;

namespace Quorum.Managed.Programs;

// The rights of this process by which Pacemaker decides whether to answer it.
internal static class OwnRights
{
    // capabilities(7): CAP_DAC_OVERRIDE, and beside it CAP_CHOWN and CAP_SETUID.
    private const ulong OpensAllFiles = 1 << 1;
    private const ulong UsualOfRoot = OpensAllFiles | (1 << 0) | (1 << 7);

    // The number of Pacemaker's group, or null. The static binary cannot ask the C library for it.
    public static string? Haclient() => Lines("/etc/group").Select(static line => line.Split(':'))
        .FirstOrDefault(static fields => fields is ["haclient", _, _, _])?[2];

    public static bool IsRootOrInHaclient() => Environment.IsPrivilegedProcess
        || Status("Gid:").Concat(Status("Groups:")).Contains(Haclient(), StringComparer.Ordinal);

    public static bool IsRootWithoutCapability() =>
        Environment.IsPrivilegedProcess && (Capabilities() & OpensAllFiles) == 0;

    // Root as a shell or a container starts it. If a unit has taken root's other capabilities away, somebody has left
    // it CAP_DAC_OVERRIDE on purpose.
    public static bool IsUnrestrictedRoot() =>
        Environment.IsPrivilegedProcess && (Capabilities() is not { } set || (set & UsualOfRoot) == UsualOfRoot);

    // Null if they cannot be read.
    private static ulong? Capabilities() => ulong.TryParse(
        Status("CapEff:").FirstOrDefault(), NumberStyles.HexNumber, CultureInfo.InvariantCulture, out ulong set)
        ? set
        : null;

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
