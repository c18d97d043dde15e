namespace Quorum.Managed.Cli.Tests;

// What the tests of exec's parts have in common.
internal static class Usual
{
    public static readonly TimeSpan Instant = TimeSpan.FromTicks(1);

    // The graces outlast each test, so that only the times which a test gives can end a command.
    public static ExecOptions Options { get; } = new(
        "command",
        Grace: TimeSpan.FromDays(1),
        StopGrace: TimeSpan.FromDays(2),
        Settle: TimeSpan.Zero,
        Timeout: null,
        Restart: false,
        Strict: false,
        KillMode: null,
        MaxStaleness: TimeSpan.FromSeconds(2),
        LostCode: ExitCodes.NotQuorate,
        TimeoutCode: null,
        NotEndedCode: ExitCodes.NotEnded);

    // SIGTERM is due after so many hours, and SIGKILL a minute later. The real clock never gets there in a test.
    public static CommandDeadlines InHours(int hours)
    {
        Moment termAt = Libc.Now + TimeSpan.FromHours(hours);
        return new CommandDeadlines(termAt, termAt + TimeSpan.FromMinutes(1));
    }
}
