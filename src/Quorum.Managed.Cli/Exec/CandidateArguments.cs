using System.CommandLine;

namespace Quorum.Managed.Cli;

// The options of exec --leader that say how the leader is chosen.
internal sealed class CandidateArguments
{
    private readonly Option<LeaderSource?> _source = ParsedOption.Choice(
        "--leader-source",
        "With --leader: who chooses the leader. Give all nodes the same. If the cluster has Pacemaker, give pacemaker: "
        + "automatic elects while Pacemaker is stopped, even beside a leader that is cut off. Default: automatic, "
        + "which follows Pacemaker where it runs and elects elsewhere.",
        ("automatic", LeaderSource.Automatic),
        ("pacemaker", LeaderSource.Pacemaker),
        ("election", LeaderSource.Election));

    private readonly Option<TimeSpan?> _duration = ParsedOption.Duration(
        "--lease-duration",
        "With --leader: elect the leader, and let it keep the lead for this long while it hears nothing from the "
        + "cluster. With 15s on three nodes, CMD keeps running when another node dies. In return, the next leader "
        + "starts later when the leader's node dies. Give all nodes the same: two can lead if their durations differ. "
        + "Set or change it only while all nodes are members. "
        + "Default: corosync's consensus timeout; a shorter value changes nothing.",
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
