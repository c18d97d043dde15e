using Microsoft.Extensions.Logging.Console;

namespace Quorum.Managed.Gateway;

// Never use an event id for two messages, because users filter their logs by it.
internal static partial class Log
{
    [LoggerMessage(2, LogLevel.Information, "This node is {State}")]
    public static partial void Quorate(this ILogger logger, string state);

    [LoggerMessage(3, LogLevel.Warning, "This node's quorum state is {State}")]
    public static partial void NotQuorate(this ILogger logger, string state);

    [LoggerMessage(4, LogLevel.Warning, "The state file and the command get \"not quorate\": {State}")]
    public static partial void NoLease(this ILogger logger, string state);

    [LoggerMessage(5, LogLevel.Information, "The state file and the command get \"quorate\"")]
    public static partial void Leased(this ILogger logger);

    [LoggerMessage(6, LogLevel.Warning, "{Notice}")]
    public static partial void TwoNodes(this ILogger logger, string notice);

    [LoggerMessage(101, LogLevel.Error, "The state file {Path} cannot be written, and is tried again: {Problem}")]
    public static partial void StateFileNotWritten(this ILogger logger, string path, string problem);

    [LoggerMessage(102, LogLevel.Information, "The state file {Path} is written again")]
    public static partial void StateFileWritten(this ILogger logger, string path);

    [LoggerMessage(103, LogLevel.Error, "The --on-change command cannot be started: {Problem}")]
    public static partial void HookNotStarted(this ILogger logger, string problem);

    [LoggerMessage(104, LogLevel.Warning, "The --on-change command ended with exit code {ExitCode}")]
    public static partial void HookFailed(this ILogger logger, int exitCode);

    [LoggerMessage(105, LogLevel.Warning, "The --on-change command took longer than {Limit} and was killed")]
    public static partial void HookKilled(this ILogger logger, TimeSpan limit);

    [LoggerMessage(106, LogLevel.Information, "Listening on {Address}")]
    public static partial void Listening(this ILogger logger, ListenAddress address);

    [LoggerMessage(
        107,
        LogLevel.Warning,
        "The process that writes the state file was killed or hangs. Another one is started")]
    public static partial void KeeperLost(this ILogger logger);

    [LoggerMessage(108, LogLevel.Warning, "The --on-change command cannot be killed: {Problem}")]
    public static partial void HookNotKilled(this ILogger logger, string problem);

    [LoggerMessage(109, LogLevel.Critical, "The gateway has failed and ends")]
    public static partial void Failed(this ILogger logger, Exception error);

    [LoggerMessage(110, LogLevel.Error, "Cannot listen on {Address}, which is tried again each second: {Problem}")]
    public static partial void NotListening(this ILogger logger, ListenAddress address, string problem);

    [LoggerMessage(111, LogLevel.Warning, "This machine has no IPv6, so {Address} is served on IPv4 only")]
    public static partial void NoIPv6(this ILogger logger, ListenAddress address);

    [LoggerMessage(112, LogLevel.Warning, "The service manager's socket {Path} takes no messages: {Problem}")]
    public static partial void ManagerNotReached(this ILogger logger, string path, string problem);

    [LoggerMessage(113, LogLevel.Warning, "Cannot read {Source}: {Problem}")]
    public static partial void SourceNotRead(this ILogger logger, string source, string problem);

    [LoggerMessage(114, LogLevel.Information, "Can read {Source} again")]
    public static partial void SourceRead(this ILogger logger, string source);

    [LoggerMessage(115, LogLevel.Warning, "{Notice}")]
    public static partial void OptionIgnored(this ILogger logger, string notice);

    [LoggerMessage(116, LogLevel.Error, "A change could not be handled")]
    public static partial void Unobserved(this ILogger logger, Exception error);

    [LoggerMessage(117, LogLevel.Warning, "The --on-change command was killed, because its \"quorate\" has ended")]
    public static partial void HookOutdated(this ILogger logger);
}

// Writes each log message as one line to standard error, without the time, because the journal adds its own. If
// standard error goes to the journal, each line begins with its priority, as described in sd-daemon(3).
internal static class LogLines
{
    private static readonly bool IsForJournal = IsJournal();

    // The beginning of a line that reports a failure without a logger.
    public static string ErrorPrefix => IsForJournal ? "<3>" : "";

    public static void AddLines(this ILoggingBuilder logging)
    {
        logging.ClearProviders();
        if (IsForJournal)
        {
            logging.AddSystemdConsole();
        }
        else
        {
            logging.AddSimpleConsole(static console =>
            {
                console.SingleLine = true;
                console.ColorBehavior = LoggerColorBehavior.Disabled;
            });
        }

        logging.Services.Configure<ConsoleLoggerOptions>(static console =>
        {
            console.LogToStandardErrorThreshold = LogLevel.Trace;
            // A log that nobody reads must not hold up the other outputs.
            console.QueueFullMode = ConsoleLoggerQueueFullMode.DropWrite;
        });
        logging.SetMinimumLevel(LogLevel.Information);
        logging.AddFilter("Microsoft", LogLevel.Warning);
        // When too many clients are connected, Kestrel would log a line for each refused client, which would fill the
        // journal.
        logging.AddFilter("Microsoft.AspNetCore.Server.Kestrel.Connections", LogLevel.Error);
        // With this logger, ASP.NET Core traces each request, and fails at a header Host that it cannot decode.
        logging.AddFilter("Microsoft.AspNetCore.Hosting.Diagnostics", LogLevel.None);
        // If the start fails, the program itself reports it, in one line.
        logging.AddFilter("Microsoft.Extensions.Hosting.Internal.Host", LogLevel.None);
    }

    // The variable has the device and the inode of the journal's stream. Compare them with standard error, because a
    // child process inherits the variable even if its standard error goes elsewhere. Source: systemd.exec(5).
    private static bool IsJournal() =>
        Environment.GetEnvironmentVariable("JOURNAL_STREAM")?.Split(':') is [_, var inode]
        && new FileInfo("/proc/self/fd/2").LinkTarget?.EndsWith($":[{inode}]", StringComparison.Ordinal) == true;
}

// Logs each change once. With two nodes, it also logs a notice about leases, so that the user reads it before the first
// cut. Not thread-safe.
internal sealed class StateLog(Monitors monitors, GatewayOptions options, ILogger<NodeWatch> logger)
{
    private const string OnlyBoth =
        "With two nodes, an output that uses a lease reports quorate only while both are members: if one is gone, the "
        + "other cannot know whether it is alone. With fencing, use --assurance live: then the remaining node keeps "
        + "running.";

    private LoggedState? _ready;
    private LoggedState? _alone;
    private bool _knowsCluster;

    public void Write(QuorumSnapshot ready, QuorumSnapshot alone, ClusterView view)
    {
        if (RecordIfNew(ready, ref _ready))
        {
            (ready.IsQuorate ? (Action<ILogger, string>)Log.Quorate : Log.NotQuorate)(logger, Text(ready));
        }

        // Only log this while the node is quorate. Otherwise the line above already says why.
        bool hadLease = _alone?.Change.State == QuorumState.Quorate;
        if (monitors.HasLease && ready.IsQuorate && RecordIfNew(alone, ref _alone))
        {
            if (!alone.IsQuorate)
            {
                logger.NoLease(Text(alone));
            }
            else if (!hadLease)
            {
                logger.Leased();
            }
        }

        if (!_knowsCluster && view.ConfigurationState != ConfigurationState.Lost
            && view.Parts.Any(static part => part is { Kind: ClusterPartKind.Configuration, IsMissing: false }))
        {
            _knowsCluster = true;
            if (view.Nodes.Count == 2 && (monitors.HasLease || options.Assurance == QuorumAssurance.Leased))
            {
                logger.TwoNodes(OnlyBoth);
            }
        }
    }

    private static string Text(QuorumSnapshot snapshot) =>
        (snapshot with { IsChanging = false }).ToString().ReplaceLineEndings(" ");

    // The log also reports a different problem with the same reason, because it needs a different remedy.
    private bool RecordIfNew(QuorumSnapshot snapshot, ref LoggedState? last)
    {
        LoggedState now = new(Change.Of(snapshot, snapshot.Since), StateReason.Of(snapshot));
        bool isNews = now.Change.IsNewsAfter(last?.Change, monitors.SinceStart)
            || (snapshot.Error is not null && last is not null && now.Reason != last.Reason);
        last = isNews ? now : last;
        return isNews;
    }

    private sealed record LoggedState(Change Change, StateReason Reason);
}
