using System.Globalization;

namespace Quorum.Managed.Cli;

// Notices that the command can become a user whose processes exec may not signal. Even root needs CAP_KILL for that.
internal static class KillRight
{
    private const ulong Kill = 1 << 5; // CAP_KILL
    private const ulong SetUser = 1 << 7; // CAP_SETUID

    private const string Lack = "exec has neither CAP_KILL nor a control group for it. So exec could not stop it "
        + "before another node takes over. ";

    // The warning holds only if the command gets no control group. Null if there is nothing to warn of.
    public static string? Warning(string program) => Warning(program, ReadCapabilities());

    public static string? Warning(string program, ulong capabilities) =>
        (capabilities & Kill) != 0 ? null
        : (capabilities & SetUser) != 0
            ? $"the command may change its user, as with gosu, and {Lack}Add CAP_KILL (cap_add: [KILL] in Compose), "
                + "or run exec itself as that user."
        : Path.GetFileName(program) is "sudo" or "doas" or "su" or "pkexec"
            ? $"the command changes its user with {program}, and {Lack}Run exec itself as that user, or as root."
        : null;

    // Without /proc nothing is known, and exec says that it cannot read /proc.
    private static ulong ReadCapabilities() =>
        KernelFile.ReadLines("/proc/self/status").Select(static line => line.Split('\t'))
            .FirstOrDefault(static fields => fields is ["CapEff:", _]) is { } found
            ? ulong.Parse(found[1], NumberStyles.HexNumber, CultureInfo.InvariantCulture)
            : Kill;
}
