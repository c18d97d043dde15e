using System.Globalization;

namespace Quorum.Managed.Cli.Tests;

// What /proc shows of a process, above all which signals it has got.
internal static class ProcessStatus
{
    // A signal stays pending while the process blocks it or is stopped.
    public static bool HasPending(int process, SignalNumber signal) =>
        ulong.Parse(Read(process, "ShdPnd") ?? "0", NumberStyles.HexNumber, CultureInfo.InvariantCulture)
            .Has((int)signal);

    // True as soon as SIGKILL was sent.
    public static bool IsKilled(int process) =>
        HasPending(process, SignalNumber.Kill) || Read(process, "State") is null or ['Z' or 'X', ..];

    public static bool IsStopped(int process) => Read(process, "State") is ['T', ..];

    public static bool LeadsGroup(int process) => Read(process, "NSpgid") == $"{process}";

    // Null if the process is gone.
    private static string? Read(int process, string field) => KernelFile.ReadLines($"/proc/{process}/status")
        .FirstOrDefault(line => line.StartsWith(field + ":", StringComparison.Ordinal))?.Split('\t')[1];
}
