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
        Option<string?> standby = new("--standby")
        {
            HelpName = "NAME",
            Description = "Wait until this node's process of the election NAME can stop: this node is quorate, and "
                + "another node leads or has a standby that is ready. With Pacemaker, this does not check whether the "
                + "resource can move. If --timeout expires first, the exit code is 1, or 2 if the answer is unknown.",
        };
        command.Add(standby);
        Option<bool> quiet = Quiet.AddTo(command);
        command.SetAction(async (result, cancellationToken) =>
        {
            Pid1Signals.EndOnSignals();
            bool isQuiet = result.GetValue(quiet);
            bool json = daemon.Json(result);
            await using QuorumMonitor monitor = arguments.Create(result, host.WriteError);
            if (result.GetValue(standby) is { } name)
            {
                CheckStandby(name, arguments.HasLeader(result));

                // --timeout limits the whole wait, and a request that hangs must not use it up.
                QuorumConnectionOptions options =
                    arguments.Connection(result) with { RequestTimeout = new QuorumConnectionOptions().RequestTimeout };
                return await new StandbyWait(name, monitor, options)
                    .RunAsync(host, daemon.GivenTimeout(result), json, isQuiet, cancellationToken);
            }

            if (arguments.CreateElection(result, host.WriteError) is { } election)
            {
                return await LeaderWait.RunAsync(
                    host, election, monitor, daemon.GivenTimeout(result), json, isQuiet, cancellationToken);
            }

            monitor.Start();
            using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            limit.CancelAfter(daemon.GivenTimeout(result) ?? Timeout.InfiniteTimeSpan);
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
                string problem = $"not quorate after {Durations.Format(daemon.GivenTimeout(result)!.Value)}: {last}";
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
        });
        return command;
    }

    private static void CheckStandby(string name, bool hasLeader)
    {
        if (hasLeader)
        {
            throw new UsageException("--standby and --leader ask different questions. Give only one of them.");
        }

        if (!LeaderElection.IsName(name))
        {
            throw new UsageException(
                $"--standby: '{name}' is not a valid election name: use 1 to 64 letters, digits, _ and -.");
        }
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
