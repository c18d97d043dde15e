using System.CommandLine;

namespace Quorum.Managed.Cli;

// The options of exec --leader that say how the leader is chosen.
internal sealed class CandidateArguments
{
    private readonly Option<LeaderSource?> _source = ParsedOption.Choice(
        "--leader-source",
        "With --leader: who chooses the leader. Use the same value on all nodes. With \"pacemaker\", Pacemaker "
        + "chooses. With \"election\", the exec processes elect the leader. The default is \"automatic\". It "
        + "means \"election\", except that exec ends with 64 if it finds Pacemaker at its start, and does not lead "
        + "while it finds Pacemaker later.",
        ("automatic", LeaderSource.Automatic),
        ("pacemaker", LeaderSource.Pacemaker),
        ("election", LeaderSource.Election));

    private readonly Option<TimeSpan?> _duration = ParsedOption.Duration(
        "--lease-duration",
        "With --leader: how long an elected leader keeps leading while it hears nothing from the cluster. "
        + "Default: 15s, which keeps CMD running when another node dies, on three nodes at default timing. A shorter "
        + "value replaces a dead leader sooner, down to corosync's consensus timeout or 4.4s, whichever is shorter. "
        + "The maximum is 10m. To avoid two leaders, use the same value on all nodes. Set or change it "
        + "only while all nodes are members of the cluster. It cannot be combined with --leader-source pacemaker.",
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
