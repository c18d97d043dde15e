using Quorum.Managed.Cli;

namespace Quorum.Managed.Simulation.Tests;

// The promises of quorum exec: docs/exec.md.
internal sealed partial class Checker
{
    private static readonly TimeSpan KillTime = TimeSpan.FromMilliseconds(100);

    // The commands of leaders that are alive, also after exec was killed.
    private readonly List<CommandRun> _commands = [];

    public static void ExecEnds(ExecProcess exec, int code)
    {
        const int BySigterm = 143;
        Require(exec.Command is null, $"{exec} ends before its command");
        Require(
            code == RefusedCode ? StartsBesidePacemaker(exec)
                : exec.IsTerminated ? code is 0 or ExecProcess.LostCode or BySigterm
                : code == ExecProcess.LostCode && exec is { Options.Restart: false, Ended.Run.IsLost: true },
            $"{exec} ends with {code}");
    }

    public void CommandBegins(CommandRun command, CommandDeadlines time)
    {
        ExecProcess exec = command.Exec;
        Story.Tell($"{command} begins");
        if (exec.Ended is { } last && exec.AwakeSince > last.At)
        {
            // It was suspended, and so may have taken the last run for a long one.
            exec.Ended = last with { Pause = TimeSpan.Zero };
        }

        Require(
            exec.Ended is not var (_, at, pause) || (exec.Options.Restart && WithDrift(Now - at) >= pause),
            $"{command} starts again without --restart, or without its pause");
        if (exec.Leads)
        {
            command.Source = time.DeadAt == CommandDeadlines.Never ? LeaderSource.Pacemaker : LeaderSource.Election;
            command.Group = command.Source == LeaderSource.Election ? exec.Client.Candidate : null;
            Require(
                _commands.TrueForAll(other => other.Exec.Machine.IsAsleep || IsOverlooked(other.Group, command.Source)
                    || IsCutOff(other.Group, command.Source, exec)
                    || AreUnmet(other.Group, command.Group) || IsUnlisted(exec, other.Exec)),
                $"{command} runs beside {_commands.FirstOrDefault()}");
            _commands.Add(command);
            CheckToken(exec, command.Token, floor: 0, command.Source.Value);
        }
        else
        {
            Require(
                WithDrift(Now - exec.Client.YesSince) >= exec.Options.Settle,
                $"{command} starts before --settle is over");
            Require(!exec.IsStrict || command.Token != 0, $"{command} gets no fencing token");
        }

        CommandMayRun(command, time);
        Cluster.Note(Occasion.WorkBegins, exec.Node);
    }

    // The guard keeps to these times, whatever happens to exec.
    public void CommandMayRun(CommandRun command, CommandDeadlines time)
    {
        ExecProcess exec = command.Exec;
        if (exec.IsStrict || command.Source == LeaderSource.Election)
        {
            Moment end = exec.Leads ? TermEnds(exec.Client) : LeaseEnds(exec.Client, isRelied: true);
            Require(
                time.DeadAt != CommandDeadlines.Never
                    && TrueMoment(exec, time.DeadAt + KillTime) <= Moment.Later(end, Now + KillTime),
                $"{command} may run until after the end of its lease or term");
            Require(
                time.DeadAt - time.TermAt >= (exec.GivenGrace ?? LeastDefaultGrace),
                $"{command} does not get its grace");
        }
        else if (!exec.Leads)
        {
            Require(
                TrueMoment(exec, time.TermAt) <= YesEnds(exec.Client),
                $"{command} may run although corosync's last current yes is too old");
        }
    }

    public void CommandIsTold(CommandRun command)
    {
        ExecProcess exec = command.Exec;
        Story.Tell($"{command} gets SIGTERM");
        command.ToldAt = Now;
        Require(
            exec.IsTerminated || exec.IsDead || MayPause(exec.Client)
                || GivesWayToPacemaker(exec.Leads, command.Source) || (exec.Leads && HasLowToken(exec)),
            $"{command} is stopped while all is well");
        Cluster.Note(Occasion.WorkIsTold, exec.Node);
    }

    public void CommandEnds(CommandRun command)
    {
        ExecProcess exec = command.Exec;
        Story.Tell($"{command} has ended");
        _commands.Remove(command);

        // After runs shorter than 10 s exec pauses, from 1 s up to 30 s. It learns of the end when it runs.
        double before = exec.Ended?.Pause.TotalSeconds ?? 0;
        TimeSpan pause = TimeSpan.FromSeconds(Math.Clamp(2 * before, 1, 30));
        bool isShort = WithDrift(Moment.Later(Now, exec.AwakeSince) - command.BeganAt) < TimeSpan.FromSeconds(9);
        exec.Ended = (command, Now, isShort && exec.AwakeSince < command.BeganAt ? pause : TimeSpan.Zero);
        exec.LongestPause = Now - command.BeganAt > TimeSpan.FromSeconds(10.5) ? TimeSpan.Zero
            : TimeSpan.FromSeconds(Math.Clamp(2 * exec.LongestPause.TotalSeconds, 1, 30));
        NoteChange(exec is { Options.Restart: true, IsDead: false, IsTerminated: false } ? exec.LongestPause : default);
        Cluster.Note(Occasion.WorkEnds, exec.Node);
    }

    private void AuditCommand(CommandRun command)
    {
        ExecProcess exec = command.Exec;
        if (command.ToldAt is not null)
        {
            NoteChange();
            return;
        }

        (Moment at, string why) = LossOf(exec.Client, command.Source, command.BeganAt, command.Token, command.Group);
        Require(
            !HadTime(Moment.Later(exec.AwakeSince, command.BeganAt), at, Now), $"{command} runs on, although {why}");
    }
}
