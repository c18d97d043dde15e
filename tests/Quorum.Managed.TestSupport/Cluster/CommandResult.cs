namespace Quorum.Managed.TestSupport;

/// <summary>What a finished command left behind. A command that died of signal n has exit code 128 + n.</summary>
public sealed record CommandResult(int ExitCode, string Output, string Error)
{
    /// <summary>
    /// Whether a .NET host has ended as it does for overdue work: it throws, which aborts the process, unless the
    /// library's ExitDelay has passed before. An abort for any other reason does not count.
    /// </summary>
    public bool FitsOverdueWork() =>
        ExitCode == 1 || (ExitCode == 134 && Error.Contains("The work still runs", StringComparison.Ordinal));
}
