using System.CommandLine;

namespace Quorum.Managed.Cli;

// The options of exec --leader that say how the leader is chosen.
internal sealed class CandidateArguments
{
    private readonly Option<LeaderSource?> _source = ParsedOption.Choice(
        "--leader-source",
        "With --leader: who chooses the leader. Use the same value on all nodes. Default: automatic, which leaves the "
        + "choice to Pacemaker if Pacemaker is running or corosync.conf has two_node: 1, and otherwise holds an "
        + "election. With --lease-duration, automatic always holds an election. If the cluster has Pacemaker, use "
        + "pacemaker, because automatic can elect a second leader while Pacemaker is stopped and the first leader is "
        + "cut off.",
        ("automatic", LeaderSource.Automatic),
        ("pacemaker", LeaderSource.Pacemaker),
        ("election", LeaderSource.Election));

    private readonly Option<TimeSpan?> _duration = ParsedOption.Duration(
        "--lease-duration",
        "With --leader: how long an elected leader keeps leading while it hears nothing from the cluster. With 15s on "
        + "three nodes, CMD keeps running when another node dies, but replacing a dead leader takes longer. Setting "
        + "any value selects an election instead of Pacemaker, so this option cannot be combined with --leader-source "
        + "pacemaker. To avoid two leaders, use the same value on all nodes, "
        + "and set or change it only while all nodes are members. Default: corosync's consensus timeout, which also "
        + "applies if your value is shorter. At most 10m.",
        TimeSpan.Zero,
        LeaderElectionOptions.MaxLeaseDuration);

    public CandidateArguments(Command command)
    {
        command.Add(_source);
        command.Add(_duration);
    }

    public LeaderElectionOptions Read(ParseResult result, bool hasLeader)
    {
        LeaderSource? source = result.GetValue(_source);
        TimeSpan? duration = result.GetValue(_duration);
        if (!hasLeader && (source is not null || duration is not null))
        {
            throw new UsageException(
                $"{(source is null ? _duration.Name : _source.Name)} needs --leader NAME. Without --leader, CMD runs "
                + "on every quorate node.");
        }

        if (source == LeaderSource.Pacemaker && duration is not null)
        {
            throw new UsageException(
                "--lease-duration cannot be combined with --leader-source pacemaker. Leave out --lease-duration: only "
                + "an elected leader has a lease.");
        }

        return new() { Source = source ?? LeaderSource.Automatic, LeaseDuration = duration };
    }
}
