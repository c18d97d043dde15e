using System.CommandLine;

namespace Quorum.Managed.Cli;

// Returns when this node is quorate, for scripts that need quorum to go on.
internal static class WaitCommand
{
    public static Command Create(CommandHost host)
    {
        Command command = new(
            "wait",
            "Wait until this node is quorate. This works even if corosync has not started yet. Use --timeout to limit "
            + "the wait.");
        DaemonArguments daemon = DaemonArguments.ForQuorum(command);
        MonitorArguments arguments = new(
            command,
            daemon,
            "Wait until this node is quorate and is also the leader of the election NAME. This only watches the "
            + "election, and does not take part in it. If --timeout expires while this node is not the leader, the "
            + "exit code is 1, or 2 if the state is unknown.");
        Option<string?> standby = StandbyWait.AddOptionTo(command);
        Option<bool> quiet = Quiet.AddTo(command);
        command.SetAction(async (result, cancellationToken) =>
        {
            Pid1Signals.EndOnSignals();
            bool isQuiet = result.GetValue(quiet);
            bool json = daemon.Json(result);
            await using QuorumMonitor monitor = arguments.Create(result, host.WriteError);
            if (result.GetValue(standby) is { } name)
            {
                StandbyWait.Check(name, arguments.HasLeader(result));
                return await new StandbyWait(name, monitor, arguments.Connection(result))
                    .RunAsync(host, daemon.GivenTimeout(result), json, isQuiet, cancellationToken);
            }

            if (arguments.CreateElection(result, host.WriteError) is { } election)
            {
                return await LeaderWait.RunAsync(
                    host, election, monitor, daemon.GivenTimeout(result), json, isQuiet, cancellationToken);
            }

            return await WaitForQuorumAsync(
                host, monitor, daemon.GivenTimeout(result), json, isQuiet, cancellationToken);
        });
        return command;
    }

    private static async Task<int> WaitForQuorumAsync(
        CommandHost host,
        QuorumMonitor monitor,
        TimeSpan? timeout,
        bool json,
        bool isQuiet,
        CancellationToken cancellationToken)
    {
        monitor.Start();
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(timeout ?? Timeout.InfiniteTimeSpan);
        QuorumSnapshot last;
        try
        {
            last = await WaitAsync(monitor, !isQuiet ? host.WriteError : static _ => { }, limit.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // Quorum can come at this very moment.
            last = monitor.Current;
        }

        StatusReport report = StatusReport.Of(last);
        if (!last.IsQuorate)
        {
            string problem = $"not quorate after {Durations.Format(timeout!.Value)}: {last}";
            report = report with { Error = CommandHost.OneLine(problem) };
            if (!isQuiet || last.State == QuorumState.Unknown)
            {
                host.WriteError(problem);
            }
        }

        if ((last.IsQuorate || json) && !isQuiet)
        {
            string line = json ? StatusJson.Of(report) : $"{QuorateText.Of(true)}, basis {report.Basis}";
            _ = host.TryWrite(writer => writer.WriteLine(line), CommandHost.NoLimit);
        }

        return ExitCodes.For(last.State);
    }

    private static async Task<QuorumSnapshot> WaitAsync(
        QuorumMonitor monitor, Action<string> report, CancellationToken cancellationToken)
    {
        WaitingNotice notice = new("quorum", report);
        Task<QuorumSnapshot> quorate = monitor.WaitForQuorumAsync(cancellationToken);
        while (await Task.WhenAny(quorate, Task.Delay(WaitingNotice.Interval / 4, CancellationToken.None)) != quorate)
        {
            notice.ReportIfDue(() => WaitingReason.Of(monitor.Current));
        }

        return await quorate;
    }
}
