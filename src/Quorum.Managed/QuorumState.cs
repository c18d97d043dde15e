namespace Quorum.Managed;

/// <summary>Whether this node is quorate, as reported by a <see cref="QuorumMonitor"/>.</summary>
public enum QuorumState
{
    /// <summary>
    /// The monitor cannot tell whether this node may act, for example because corosync is not running, does not answer,
    /// or may be giving outdated answers. Act as if this node were not quorate.
    /// </summary>
    /// <remarks><see cref="QuorumSnapshot.UnknownReason"/> gives the reason.</remarks>
    Unknown = 0,

    /// <summary>corosync reports that this node does not have quorum.</summary>
    Inquorate = 1,

    /// <summary>
    /// This node has quorum, and corosync has confirmed that within the last
    /// <see cref="QuorumMonitorOptions.MaxStaleness"/>.
    /// </summary>
    Quorate = 2,
}

/// <summary>The reason why a <see cref="QuorumMonitor"/> reports the state <see cref="QuorumState.Unknown"/>.</summary>
public enum QuorumUnknownReason
{
    /// <summary>The state is not <see cref="QuorumState.Unknown"/>.</summary>
    None = 0,

    /// <summary>The monitor has not been started yet. See <see cref="QuorumMonitor.Start"/>.</summary>
    NotStarted = 1,

    /// <summary>
    /// The monitor is not connected to corosync. If the connection was lost or an attempt to connect has failed,
    /// <see cref="QuorumSnapshot.Error"/> gives the cause.
    /// </summary>
    Disconnected = 2,

    /// <summary>
    /// The monitor is connected, and is waiting for corosync to confirm the state. This happens right after connecting,
    /// and also if the membership changes while the state is already unknown.
    /// </summary>
    Starting = 3,

    /// <summary>
    /// corosync has not confirmed the state within the last <see cref="QuorumMonitorOptions.MaxStaleness"/>. Either
    /// corosync or this process hung or was paused, or a membership change is taking longer than that.
    /// </summary>
    Stale = 4,

    /// <summary>
    /// corosync reports that this node is quorate, but the monitor is still waiting until it can trust that answer.
    /// </summary>
    /// <remarks>
    /// <para>
    /// With <see cref="QuorumAssurance.Leased"/>, this is the normal wait for the first lease after connecting or after
    /// a membership change.
    /// </para>
    /// <para>
    /// After connecting, or after a time without answers, the monitor also waits while corosync's answer may be
    /// outdated. If it finds a cause, such as a pause of corosync, <see cref="QuorumSnapshot.Error"/> describes it. See
    /// <see cref="QuorumMonitorOptions.Assurance"/>.
    /// </para>
    /// </remarks>
    Settling = 5,

    /// <summary>The monitor was disposed.</summary>
    Stopped = 6,

    /// <summary>
    /// corosync has no quorum provider configured, so it would report this node as quorate whatever happens.
    /// <see cref="QuorumSnapshot.Error"/> explains what to configure.
    /// </summary>
    NoQuorumProvider = 7,

    /// <summary>
    /// This node's lease expired before the monitor could renew it. Another node may have failed, this node may be cut
    /// off, or this process may have been paused. Occurs only with <see cref="QuorumAssurance.Leased"/>.
    /// </summary>
    /// <remarks>
    /// The monitor renews its lease by sending messages through the cluster, and these have not come back in time. It
    /// takes roughly corosync's totem token timeout before a node can tell whether it is the one that was cut off.
    /// </remarks>
    LeaseExpired = 8,

    /// <summary>
    /// The monitor needs a lease (<see cref="QuorumAssurance.Leased"/>), but corosync's services, configuration or
    /// timeouts do not allow one. <see cref="QuorumSnapshot.Error"/> explains why, and what to do.
    /// </summary>
    LeaseUnavailable = 9,

    /// <summary>
    /// Nodes have left the membership, and the cluster's quorum device has not voted yet. Until it has, neither side of
    /// a network partition knows whether it stays quorate.
    /// </summary>
    /// <remarks>See docs/monitor.md, "Quorum device", in the repository.</remarks>
    AwaitingDevice = 10,

    /// <summary>
    /// corosync reports that this node is quorate, but its configuration does not show that the current members are the
    /// cluster's majority. <see cref="QuorumSnapshot.Error"/> gives the details.
    /// </summary>
    /// <remarks>
    /// <para>
    /// With <see cref="QuorumAssurance.Leased"/>, the members lack a majority of the votes in corosync.conf, so there
    /// is no lease. An example is a two-node cluster that has lost a node.
    /// </para>
    /// <para>
    /// With <see cref="QuorumAssurance.Live"/>, corosync still runs with the corosync.conf of Debian's or Ubuntu's
    /// package, or <c>two_node: 1</c> is left over in a cluster that has more than two nodes with votes, or the cluster
    /// has more than the 509 votes that corosync can count. An unreadable value that may hide one of these counts
    /// too.
    /// </para>
    /// </remarks>
    NotExclusive = 11,
}

/// <summary>The reason why a <see cref="QuorumMonitor"/> trusts corosync's answer that this node is quorate.</summary>
public enum QuorumBasis
{
    /// <summary>
    /// The monitor reports quorum on corosync's answer alone, without having verified that answer. This is also the
    /// value whenever the state is not <see cref="QuorumState.Quorate"/>.
    /// </summary>
    None = 0,

    /// <summary>
    /// The monitor has a lease. The messages that it sent through the cluster have come back, which shows that the
    /// members could still reach each other.
    /// </summary>
    TokenCounter = 1,

    /// <summary>
    /// The monitor could not check whether corosync had been paused, so it waited instead. The wait covered corosync's
    /// totem token timeout plus its consensus timeout. After that time, a pause can no longer make corosync's answer
    /// outdated.
    /// </summary>
    Timing = 2,

    /// <summary>
    /// The monitor waited for a fixed time, in case a pause had made corosync's answer outdated. That time is
    /// <see cref="QuorumMonitorOptions.RecoverySettleTime"/> if you set it. Otherwise, the monitor waited for 30 s,
    /// because it could read neither corosync's statistics nor its timeouts.
    /// </summary>
    Fixed = 3,

    /// <summary>
    /// The monitor checked corosync's statistics, and found no hang or pause that could still make corosync's answer
    /// outdated.
    /// </summary>
    NoStall = 4,
}

// The words for a state, its basis and what keeps it unknown. They are the same in snapshots, in metrics, in the output
// of the quorum command and on the gateway's page.
internal static class QuorumStateNames
{
    // These texts are for people; the snapshot's Error says what failed. There is no default arm, so that the compiler
    // reports a new reason that has no text yet. isLeased: whether the monitor is; null if the caller does not know.
#pragma warning disable CS8524 // It would demand an arm for numbers that are no reason.
    public static string Explain(QuorumUnknownReason reason, bool? isLeased = null) => reason switch
    {
        QuorumUnknownReason.None => "nothing is unknown",
        QuorumUnknownReason.Disconnected => "there is no connection to corosync",
        QuorumUnknownReason.NotStarted or QuorumUnknownReason.Starting => "corosync has not answered yet",
        QuorumUnknownReason.Stale => "no recent answer: either corosync or this process is held up",
        QuorumUnknownReason.Settling => isLeased switch
        {
            true => "corosync says quorate; waiting for the first lease",
            false => "corosync says quorate, but that may be outdated",
            null => "corosync says quorate; waiting for the first lease, or to rule out an outdated answer",
        },
        QuorumUnknownReason.Stopped => "the monitor has stopped",
        QuorumUnknownReason.NoQuorumProvider => "corosync has no quorum provider",
        QuorumUnknownReason.LeaseExpired =>
            "corosync says quorate, but the lease has ended, and no message has come back to renew it",
        QuorumUnknownReason.LeaseUnavailable => "corosync says quorate, but it cannot give a lease",
        QuorumUnknownReason.AwaitingDevice => "nodes have left, and the quorum device has yet to vote",
        QuorumUnknownReason.NotExclusive => isLeased == true
            ? "the members lack the majority of the votes in corosync.conf, so there is no lease"
            : "corosync says quorate, but its configuration does not let these members act",
    };
#pragma warning restore CS8524

    public static string NameOf(QuorumState state) => state switch
    {
        QuorumState.Quorate => "quorate",
        QuorumState.Inquorate => "inquorate",
        _ => "unknown",
    };

    public static string NameOf(QuorumBasis basis) => basis switch
    {
        QuorumBasis.TokenCounter => "tokenCounter",
        QuorumBasis.Timing => "timing",
        QuorumBasis.Fixed => "fixed",
        QuorumBasis.NoStall => "noStall",
        _ => "none",
    };
}
