namespace Quorum.Managed.Protocol;

/// <summary>The size limits and service names that corosync and its clients agree on. All sizes are in bytes.</summary>
/// <remarks>Source: protocol-docs/handshake.md and protocol-docs/quorum-messages.md.</remarks>
public static class WireLimits
{
    /// <summary>
    /// The maximum number of nodes in a corosync cluster, and therefore in any list of nodes in a message.
    /// </summary>
    public const int MaxNodes = 384;

    /// <summary>The size in bytes of a <see cref="ConnectRequest"/>, which opens a connection.</summary>
    public const int ConnectRequestSize = 24;

    /// <summary>
    /// The size in bytes of a <see cref="ConnectResponse"/>, whether it accepts or refuses the connection.
    /// </summary>
    public const int ConnectResponseSize = 12328;

    /// <summary>The size in bytes of the header at the beginning of each request.</summary>
    public const int RequestHeaderSize = 16;

    /// <summary>The size in bytes of the header at the beginning of each response and each event.</summary>
    public const int ResponseHeaderSize = 24;

    /// <summary>
    /// The lowest value, in bytes, that a client should request as a connection's maximum message size. libqb's own
    /// client never requests less.
    /// </summary>
    /// <remarks>
    /// Newer servers disconnect a client that sends a request larger than the connection's maximum message size.
    /// </remarks>
    public const int MinMaxMessageSize = 12328;

    /// <summary>
    /// The maximum message size, in bytes, to request for a connection to corosync's cmap service. It is enough for any
    /// value, and for an event that contains both an old and a new value.
    /// </summary>
    /// <remarks>
    /// With a smaller size, corosync drops responses and events that do not fit. If the connection uses shared memory,
    /// no more events arrive after one was dropped.
    /// </remarks>
    public const int CmapMaxMessageSize = 36864;

    /// <summary>
    /// The size in bytes of the largest event of corosync's cmap service. That event contains an old and a new value of
    /// 16385 bytes each.
    /// </summary>
    public const int LargestCmapEventSize = 336 + (2 * 16385);

    /// <summary>
    /// The size in bytes of the largest votequorum event that this library reads. That event lists the states of
    /// <see cref="MaxNodes"/> nodes and one quorum device.
    /// </summary>
    public const int LargestVoteQuorumEventSize = 48 + (8 * (MaxNodes + 1));

    /// <summary>
    /// The size in bytes of the buffer for an event of corosync's cfg service. The largest known event has 32 bytes. If
    /// a newer corosync sends an event of an unknown type, the client skips it, even if it is longer than the buffer.
    /// </summary>
    public const int LargestCfgEventSize = 4096;

    /// <summary>
    /// The maximum message size, in bytes, to request for a connection to corosync's cpg service. Always request
    /// exactly this size. With a larger one, a client could send a message that crashes corosync on every node.
    /// </summary>
    public const int CpgMaxMessageSize = 1 << 20;

    /// <summary>
    /// The size in bytes of the largest group message that corosync's cpg service accepts in one request. A longer
    /// message must be split into fragments of at most this size.
    /// </summary>
    public const int LargestCpgMessageSize = 1047552;

    /// <summary>
    /// The size in bytes of the largest event of corosync's cpg service, which is a <see cref="CpgFragmentEvent"/> with
    /// a fragment of the maximum size.
    /// </summary>
    public const int LargestCpgEventSize = 200 + LargestCpgMessageSize;

    /// <summary>
    /// The size in bytes of the largest message of corosync's quorum service, which is a
    /// <see cref="NodeListChangedEvent"/> with <see cref="MaxNodes"/> nodes in each of its three lists.
    /// </summary>
    public const int LargestEventSize = 64 + (3 * 4 * MaxNodes);

    /// <summary>
    /// The name of corosync's quorum service. The service's socket address is derived from this name.
    /// </summary>
    public const string ServiceName = "quorum";

    /// <summary>
    /// The name of corosync's cmap service, which provides the configuration and statistics as keys and values.
    /// </summary>
    public const string CmapServiceName = "cmap";

    /// <summary>
    /// The name of corosync's votequorum service, which counts the votes. The service exists only if corosync.conf
    /// contains the line "provider: corosync_votequorum".
    /// </summary>
    public const string VoteQuorumServiceName = "votequorum";

    /// <summary>
    /// The name of corosync's cfg service, which reports the addresses of nodes and the network links between them.
    /// </summary>
    public const string CfgServiceName = "cfg";

    /// <summary>
    /// The name of corosync's cpg service (closed process groups), which delivers messages to groups of processes.
    /// </summary>
    public const string CpgServiceName = "cpg";
}
