using System.CommandLine;

namespace Quorum.Managed.Cli;

// Shows once all that the daemon reports about quorum. The daemon sends its state when tracking starts, so nothing is
// waited for unless the membership is changing at that moment.
internal static class StatusCommand
{
    public static Command Create(CommandHost host)
    {
        Command command = new(
            "status",
            "Show whether this node is quorate, and why. The report lists the nodes on this node's side of the " +
            "cluster, the votes, and any problems with links, services and fencing.");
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
        StatusReport report = await StatusQuestion.AskAsync(options, wantsMembers: true, limit);
        report = await StatusQuestion.AddDetailsAsync(
            report, options, DetailsTimeout(options.ConnectTimeout, report.AnswerDuration));
        PacemakerAnswer pacemaker = await question.AddStopReasonsAsync(
            await question.EndAsync(report.Details.View, PacemakerText.IsFencingNews));
        return (report.IsOld ? await RefreshAsync(report, options, limit) : report).With(pacemaker);
    }

    // The details get the same share of the limit as Pacemaker. If they take longer than usual, corosync is asked about
    // quorum again, so they must leave time for that.
    private static TimeSpan DetailsTimeout(TimeSpan timeout, TimeSpan answerDuration)
    {
        TimeSpan half = (timeout - answerDuration) / 2;
        TimeSpan usual = Shorter(StatusReport.UsualDetailsTimeout, half);
        TimeSpan longer = Shorter(CrmMon.TimeoutWithin(timeout), half - answerDuration);
        return longer > usual ? longer : usual;

        static TimeSpan Shorter(TimeSpan one, TimeSpan other) => one < other ? one : other;
    }

    // The details are kept if they still fit. Otherwise they get so little time that the new answer cannot grow old.
    private static async ValueTask<StatusReport> RefreshAsync(
        StatusReport old, QuorumConnectionOptions options, AnswerLimit limit)
    {
        StatusReport fresh = await StatusQuestion.AskAsync(options, wantsMembers: true, limit);
        return fresh.HasSameMembership(old)
            ? fresh with { Details = old.Details }
            : await StatusQuestion.AddDetailsAsync(fresh, options, StatusReport.UsualDetailsTimeout);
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
        Pid1Signals.EndOnSignals();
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
