using System.CommandLine;
using System.Diagnostics;

namespace Quorum.Managed.Cli;

// Shows once all that the daemon tells about quorum. The daemon sends its state when tracking starts, so nothing is
// waited for unless the membership is changing at that moment.
internal static class StatusCommand
{
    // A daemon that is well tells the details within milliseconds. The answer that they follow must not grow old.
    private static readonly TimeSpan Details = TimeSpan.FromSeconds(2);

    public static Command Create(CommandHost host)
    {
        Command command = new(
            "status",
            "Show whether this node is quorate, which nodes are in its partition, the votes, and what is wrong with " +
            "links, services and fencing.");
        DaemonArguments arguments = DaemonArguments.ForAnswer(command);
        command.SetAction((result, cancellationToken) => StatusAnswer.GiveAsync(
            host,
            arguments.Connection(result),
            AskAsync,
            arguments.Json(result),
            StatusText.Write,
            outputIsTheAnswer: true,
            isQuiet: false,
            cancellationToken));
        return command;
    }

    private static async ValueTask<StatusReport> AskAsync(QuorumConnectionOptions options, AnswerLimit limit)
    {
        await using PacemakerQuestion question = new(options, limit.Token);
        StatusReport report = await StatusQuestion.AskAsync(options, wantsMembers: true, Details, limit);
        long answered = Stopwatch.GetTimestamp();
        PacemakerAnswer pacemaker = await question.EndAsync(report.Details.View, PacemakerText.IsFencingNews);
        return (StatusReport.IsOld(answered)
            ? await StatusQuestion.AskAsync(options, wantsMembers: true, Details, limit)
            : report).With(pacemaker);
    }
}

// What status and check have in common: one report also after a failure, and the exit code for it.
internal static class StatusAnswer
{
    public static async Task<int> GiveAsync(
        CommandHost host,
        QuorumConnectionOptions options,
        Func<QuorumConnectionOptions, AnswerLimit, ValueTask<StatusReport>> ask,
        bool json,
        Action<TextWriter, StatusReport> writeText,
        bool outputIsTheAnswer,
        bool isQuiet,
        CancellationToken cancellationToken)
    {
        FirstProcess.EndOnSignals();
        StatusReport report;
        try
        {
            report = await AnswerLimit.AskAsync(options, limit => ask(options, limit), cancellationToken);
        }
        catch (QuorumException e)
        {
            report = StatusReport.Failed(CommandHost.OneLine(e.Message));
        }

        if (report.Error is not null)
        {
            host.WriteError(report.Error);
        }
        else if (isQuiet && report.Without is { IsInDoubt: true } doubt)
        {
            host.WriteError(doubt.Text);
        }

        // JSON has all its fields also without an answer.
        return isQuiet || (!json && report is { Error: not null, Members: null })
            ? report.ExitCode
            : host.WriteInTime(
                writer => (json ? StatusJson.Write : writeText)(writer, report), report.ExitCode, outputIsTheAnswer);
    }
}
