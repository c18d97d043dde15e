using System.Runtime.InteropServices;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// Creates the source that chooses the leader, according to the options.
internal static class LeaderSources
{
    public static ILeaderSource Create(
        string name, LeaderElectionOptions options, ElectionConnector connector, TimeProvider time)
    {
        switch (options.Source)
        {
            case LeaderSource.Pacemaker:
                return new PacemakerSource(name, options, connector, time, new MonitorClock());
            case LeaderSource.Election:
                return new ElectionSource(name, options, connector, time);
            default:
                PacemakerPresence presence = new(name, options, connector, time);
                ElectionSource election = new(name, options, connector, time, presence);
                return new AutomaticSource(name, election, presence);
        }
    }

    // The socket whose closing tells corosync that this process has left the group: see ILeaderTerm.GroupSocket. Null
    // with the socket transport (qb_ipc_type: socket), which has none that could be given away. None is needed there:
    // Pacemaker does not run, and an elected term ends by its time.
    public static SafeHandle? GroupSocketOf(CpgConnection group)
    {
        try
        {
            return group.ConnectionType == IpcConnectionType.SharedMemory ? group.PollHandle : null;
        }
        catch (Exception e) when (e is ObjectDisposedException or QuorumException)
        {
            // corosync has gone.
            return null;
        }
    }
}
