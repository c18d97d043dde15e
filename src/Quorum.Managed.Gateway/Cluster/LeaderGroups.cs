using Quorum.Managed.Protocol;

namespace Quorum.Managed.Gateway;

// Finds out whether a program leads in each election, and how many standbys it has. It lists the members of the
// leader's group and does not join it, so it sends nothing to other nodes. A suspended process is a member too.
internal sealed class LeaderGroups(GatewayOptions options, Monitors monitors, Leaders leaders)
{
    private readonly WakeUp _wake = new();
    private volatile Reading[] _readings = [];

    // Null unless a leader is known on a quorate node. Pacemaker chooses a node whether or not a program runs there.
    public bool? ProgramLeads(ILeaderElection election) => Read(election) is var (leader, members)
        ? leader.Source == LeaderSource.Election || members.Any(member => member.NodeId == leader.NodeId)
        : null;

    // Elsewhere: those on other nodes than the leader's. Null unless an elected leader is known on a quorate node.
    // Pacemaker's standbys join no group of their own.
    public (int All, int Elsewhere)? Standbys(ILeaderElection election) =>
        Read(election) is ({ Source: LeaderSource.Election } leader, var members)
            && members.Any(member => member.NodeId == leader.NodeId)
            ? (members.Count - 1, members.Count(member => member.NodeId != leader.NodeId))
            : null;

    // Reads the groups once in each interval, and when a leader changes.
    public async Task RunAsync(Action changed, CancellationToken cancellationToken)
    {
        foreach (ILeaderElection election in leaders.Elections)
        {
            election.Changed += (_, _) => _wake.Set();
        }

        // The connection carries no messages, so it has the smallest ring buffers.
        CpgConnectionOptions small =
            ServiceOptions.Of<CpgConnectionOptions>(options.Connection) with { HasPrivateGroup = true };
        using ReusedConnection<CpgConnection> connection = new(stop => CpgConnection.ConnectAsync(small, stop));
        while (true)
        {
            try
            {
                if (leaders.Elections.Any(static election => election.Leader is not null))
                {
                    _readings = await connection.UseAsync(ReadAllAsync, cancellationToken);
                }
                else
                {
                    // corosync would store the events of a connection that nobody reads.
                    connection.Dispose();
                    _readings = [];
                }
            }
            catch (QuorumException)
            {
                // The monitor reports a daemon that has gone or hangs. The next round connects again.
                _readings = [];
            }

            changed();
            await _wake.WaitAsync(options.Interval, cancellationToken);
        }
    }

    private async ValueTask<Reading[]> ReadAllAsync(CpgConnection connection, CancellationToken cancellationToken)
    {
        // corosync reports each new ring even to a connection without a group.
        _ = connection.Dispatch(DispatchFlags.All, cancellationToken);
        List<Reading> readings = [];
        foreach (ILeaderElection election in leaders.Elections)
        {
            if (election.Leader is { } leader)
            {
                string group = leader.Source == LeaderSource.Election
                    ? ElectionGroups.Candidates(election.Name)
                    : ElectionGroups.NamedByPacemaker(election.Name);
                readings.Add(new(leader, await connection.GetMembersAsync(group, cancellationToken)));
            }
        }

        return [.. readings];
    }

    // A reading holds only for the leader that it was made for. A group can keep members of a node that has long gone.
    private Reading? Read(ILeaderElection election) =>
        monitors.Ready.Current is { IsQuorate: true, Members: var nodes }
            && election.Leader is { } leader && Array.Find(_readings, one => one.Leader == leader) is { } reading
            ? reading with { Members = [.. reading.Members.Where(member => nodes.Contains(member.NodeId))] }
            : null;

    private sealed record Reading(LeaderInfo Leader, IReadOnlyList<CpgMember> Members);
}
