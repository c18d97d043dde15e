using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// What can go wrong with a group, and what to do.
internal static class CpgErrors
{
    public static InvalidOperationException JoinedBefore() => new(
        "This connection has joined a group before, and corosync lets it join nothing more. Join on a new connection.");

    public static InvalidOperationException NotJoined() => new(
        "This connection is in no group, and the daemon would silently drop the message. Join before you send.");

    public static InvalidOperationException NothingToLeave() => new("This connection is in no group to leave.");

    public static ArgumentException TooManyAtOnce(int count, long size, string parameter) => new(
        $"Cannot send {count} messages with {size} bytes, headers included. One call must have 1 to "
        + $"{CpgConnection.MaxMessagesAtOnce} messages, with at most {WireLimits.CpgMaxMessageSize} bytes.",
        parameter);

    public static QuorumException TooLongForSocket(int length, int most) => new(
        CorosyncError.TooBig,
        Errno.EMSGSIZE,
        IpcStage.Request,
        $"A message of {length} bytes was not sent: this machine allows datagrams of {most} bytes. Raise "
        + "net.core.wmem_max to 1048576 on each node, for corosync too, or use shared memory (qb_ipc_type: shm).");

    public static QuorumException NotRead(int limit) => new(
        CorosyncError.NoSpace,
        0,
        IpcStage.Request,
        $"Nothing was sent, because this connection has sent about {limit / 1_000_000} MB without reading. A member "
        + "gets its own messages back, and corosync keeps them in its memory until they are read. Read while you send, "
        + "even if only to discard: await foreach (var _ in connection.ReadNotificationsAsync()) { }, or "
        + "Dispatch(DispatchFlags.All). Read all that waits, and not just one event. The connection stays usable.");

    public static QuorumException LosesMessages() => new(
        CorosyncError.NotSupported,
        0,
        IpcStage.Request,
        "This node's corosync is older than 3.1.6, and can lose or damage a group's messages. This process stayed "
        + "out, and the connection is closed. Upgrade corosync on all nodes.");

    public static QuorumException Full(string group, int members) => new(
        CorosyncError.NoSpace,
        0,
        IpcStage.Request,
        $"The group {group} has {members} members{(members > CpgConnection.MaxMembers ? " or more" : "")}, and "
        + $"corosync can crash with more than {CpgConnection.MaxMembers}. "
        + "This process stayed out, and the connection is closed. Spread the processes over several groups, "
        + "or let one process a node join.");

    public static QuorumException Crowded(string group, int members) => new(
        CorosyncError.TryAgain,
        Errno.ETIMEDOUT,
        IpcStage.Request,
        $"The group {group} has {members} of at most {CpgConnection.MaxMembers} members, and other questions from this "
        + "node did not leave it in time. Ask less often. If 'corosync-cpgtool' shows that they never leave, see "
        + "docs/troubleshooting.md.");

    public static QuorumException NumberTaken(string group, uint process) => new(
        CorosyncError.Exist,
        0,
        IpcStage.Request,
        $"This node has a member {process} of the group {group} already. The connection is closed: connect with "
        + "another ProcessId, or without the option.");

    public static QuorumException NotJoinedInTime(string group, TimeSpan timeout) => NotInTime(
        $"This process did not become a member of {group} within {timeout.TotalSeconds:0.#######} s. ");

    public static QuorumException NotLeftInTime(string group, TimeSpan timeout) => NotInTime(
        $"corosync did not confirm within {timeout.TotalSeconds:0.#######} s that this process left {group}. ");

    private static QuorumException NotInTime(FormattableString what) => new(
        CorosyncError.TryAgain,
        Errno.ETIMEDOUT,
        IpcStage.Request,
        Invariant.Text(what)
        + "It may be forming a ring, stopped or overloaded. The connection is closed: try again on a new one.");

    public static QuorumException TooLong(CpgFragmentEvent part, int most) => new(
        CorosyncError.TooBig,
        0,
        IpcStage.Event,
        $"Node {part.NodeId}, process {part.ProcessId} sent a message of {part.Total} bytes to the group. It was "
        + $"dropped, because MaxReceivedMessageSize is {most}. The connection stays usable.");

    public static QuorumException FragmentMismatch(CpgFragmentEvent part) => new(
        CorosyncError.MessageError,
        0,
        IpcStage.Event,
        $"Node {part.NodeId}, process {part.ProcessId} sent a long message whose parts are not as long as the whole. It "
        + "was dropped. The connection stays usable.");
}
