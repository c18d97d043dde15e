using System.CommandLine;

namespace Quorum.Managed.Cli;

// wait --standby: returns when this node's process of an election can stop. It asks as "quorum leaders" does, again and
// again. A yes rests only on the answer of a program on another node, so Pacemaker's tools are not asked.
internal sealed class StandbyWait(string name, QuorumMonitor monitor, QuorumConnectionOptions options)
{
    private const string PacemakerNote =
        "With Pacemaker, this says only that a program on another node is ready. 'quorum check --without . --services' "
        + "says whether the resource can move.";

    // Each question wakes all processes of the election.
    private static readonly TimeSpan QuestionPause = TimeSpan.FromSeconds(1);

    // A look at the monitor costs corosync nothing.
    private static readonly TimeSpan MonitorPause = TimeSpan.FromMilliseconds(50);

    private static readonly Answer Unanswered = new(ExitCodes.Unknown, "no answer has come yet");

    // --timeout limits the whole wait, and a request that hangs must not use it up.
    private readonly QuorumConnectionOptions _options =
        options with { RequestTimeout = new QuorumConnectionOptions().RequestTimeout };

    // The answer to the last question; null if the state has not been quorate since.
    private Answer? _last;

    private Answer Current => WaitingReason.Of(monitor.Current) is { } noQuorum
        ? new(monitor.Current.State == QuorumState.Inquorate ? ExitCodes.NotQuorate : ExitCodes.Unknown, noQuorum.Text)
        {
            Codes = noQuorum.Codes,
        }
        : _last ?? Unanswered;

    public static Option<string?> AddOptionTo(Command command)
    {
        Option<string?> option = new("--standby")
        {
            HelpName = "NAME",
            Description = "Wait until this node's process of the election NAME can stop: this node is quorate, and "
                + "another node leads or has a standby that is ready. With Pacemaker, this does not check whether the "
                + "resource can move. If --timeout expires first, the exit code is 1, or 2 if the answer is unknown.",
        };
        command.Add(option);
        return option;
    }

    public static void Check(string name, bool hasLeader)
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

    public async Task<int> RunAsync(
        CommandHost host, TimeSpan? timeout, bool json, bool isQuiet, CancellationToken cancellationToken)
    {
        monitor.Start();
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(timeout ?? Timeout.InfiniteTimeSpan);
        Answer answer;
        try
        {
            answer = await WaitAsync(isQuiet ? static _ => { } : host.WriteError, limit.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            answer = Current;
        }

        if (!answer.IsYes && (!isQuiet || answer.ExitCode == ExitCodes.Unknown))
        {
            string verdict = answer.ExitCode == ExitCodes.Unknown ? "cannot tell whether another" : "no other";
            host.WriteError(
                $"{verdict} node is ready for {name} after {Durations.Format(timeout!.Value)}: {answer.Text}");
        }

        if ((answer.IsYes || json) && !isQuiet)
        {
            string line = json
                ? LeaderText.JsonOf(name, answer.Standbys?.Leader, standbys: answer.Standbys)
                : $"{name}: {answer.Text}";
            _ = host.TryWrite(writer => writer.WriteLine(line), CommandHost.NoLimit);
        }

        if (!isQuiet
            && answer is { IsYes: true, Standbys.Leader: { Source: LeaderSource.Pacemaker, IsThisNode: true } })
        {
            host.WriteError(PacemakerNote);
        }

        return answer.ExitCode;
    }

    private static Answer Judge(Standbys standbys)
    {
        string leader = LeaderText.NameOf(standbys.Leader);
        (int exitCode, string text) = standbys switch
        {
            { Leader.IsThisNode: true, Successor: { } ready } =>
                (ExitCodes.Done, $"a standby on {ready.Node} is ready"),
            { Leader.IsThisNode: false, HasLeaderAnswered: true } => (ExitCodes.Done, $"{leader} leads"),
            { Leader.IsThisNode: false, ProgramLeads: true } =>
                (ExitCodes.Unknown, $"the leader on {leader} does not answer"),
            { ProgramLeads: false } => (ExitCodes.NotQuorate, Joined(standbys.Lines)),
            _ => (standbys.Count is null ? ExitCodes.Unknown : ExitCodes.NotQuorate,
                "this node leads. " + Joined(standbys.Lines)),
        };
        return new(exitCode, text) { Standbys = standbys };
    }

    private static string Joined(IEnumerable<string> lines) =>
        string.Join(' ', lines.Select(static line => line.Trim().TrimEnd('.') + "."));

    private async Task<Answer> WaitAsync(Action<string> report, CancellationToken cancellationToken)
    {
        WaitingNotice notice = new($"another node to be ready for {name}", report);
        while (true)
        {
            QuorumSnapshot before = monitor.Current;
            _last = before.IsQuorate ? await AskAsync(before, cancellationToken) : null;
            if (_last is { IsYes: true })
            {
                // The node that has answered may have gone since.
                if (monitor.Current is { IsQuorate: true, IsChanging: false } after
                    && after.RingSequence == before.RingSequence)
                {
                    return _last;
                }

                _last = new(ExitCodes.Unknown, "the membership is changing");
            }

            notice.ReportIfDue(() => Current is var now ? new(now.Codes, now.Text) : null);
            await Task.Delay(before.IsQuorate ? QuestionPause : MonitorPause, cancellationToken);
        }
    }

    private async Task<Answer> AskAsync(QuorumSnapshot quorum, CancellationToken cancellationToken)
    {
        try
        {
            LeaderList list = await LeaderList.FindAsync(_options, TimeProvider.System, cancellationToken);
            if (!list.Elections.Contains(name, StringComparer.Ordinal))
            {
                return new(ExitCodes.NotQuorate, LeaderText.NoSuchElection(name, list.Elections));
            }

            list.AsksRoles = true;
            LeaderInfo? leader = (await list.AskAsync([name], cancellationToken))[name];
            if (list.ProcessesOf(name) is null)
            {
                return new(ExitCodes.Unknown, "corosync did not list the election's processes");
            }

            NamedProcess[] processes = [.. NamedProcess.OnMembers(list, name, quorum.Members.Contains)];
            return leader is null
                ? new(ExitCodes.NotQuorate, $"nobody leads, as far as this node knows. See 'quorum leaders {name}'.")
                : Judge(Standbys.Of(leader, processes));
        }
        catch (QuorumException e)
        {
            return new(ExitCodes.Unknown, e.Message) { Codes = FailureCodes.Of(e)! };
        }
    }

    // ExitCode: what the command ends with if this is its last answer.
    private sealed record Answer(int ExitCode, string Text)
    {
        public bool IsYes => ExitCode == ExitCodes.Done;

        // The same for answers that are not worth another line: see WaitingReason.
        public object Codes { get; init; } = Failures.WithoutDetails(Text)!;

        // Null unless a leader is known.
        public Standbys? Standbys { get; init; }
    }
}
