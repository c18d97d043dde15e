namespace Quorum.Managed;

/// <summary>What a <see cref="QuorumMonitor"/> says about this node.</summary>
public enum QuorumState
{
    /// <summary>
    /// The state cannot be known: there is no daemon, no answer, or an answer that may be outdated. Act as if this node
    /// were not quorate.
    /// </summary>
    Unknown = 0,

    /// <summary>The daemon says that this node is not in a quorate partition.</summary>
    Inquorate = 1,

    /// <summary>
    /// The daemon confirmed within <see cref="QuorumMonitorOptions.MaxStaleness"/> that this node is in a quorate
    /// partition.
    /// </summary>
    Quorate = 2,
}

/// <summary>Why a <see cref="QuorumMonitor"/> says <see cref="QuorumState.Unknown"/>.</summary>
public enum QuorumUnknownReason
{
    /// <summary>The state is not <see cref="QuorumState.Unknown"/>.</summary>
    None = 0,

    /// <summary><see cref="QuorumMonitor.Start"/> has not been called.</summary>
    NotStarted = 1,

    /// <summary>
    /// There is no connection. <see cref="QuorumSnapshot.Error"/> says why once an attempt has failed.
    /// </summary>
    Disconnected = 2,

    /// <summary>The monitor is connected, and the daemon has not yet given its first answer.</summary>
    Starting = 3,

    /// <summary>
    /// The daemon has confirmed nothing within <see cref="QuorumMonitorOptions.MaxStaleness"/>. The daemon or this
    /// process has stalled.
    /// </summary>
    Stale = 4,

    /// <summary>
    /// The daemon says quorate, and the monitor waits before it says so too. With <see cref="QuorumAssurance.Leased"/>
    /// this is the normal wait for the first lease, at the start or in a new ring. After a time without answers, the
    /// daemon's answer may be outdated, and <see cref="QuorumSnapshot.Error"/> says why once that is known. See
    /// <see cref="QuorumMonitorOptions.Assurance"/>.
    /// </summary>
    Settling = 5,

    /// <summary>The monitor was disposed.</summary>
    Stopped = 6,

    /// <summary>
    /// The daemon has no quorum provider, so it says quorate whatever happens. <see cref="QuorumSnapshot.Error"/> says
    /// what to configure.
    /// </summary>
    NoQuorumProvider = 7,

    /// <summary>
    /// The lease of <see cref="QuorumAssurance.Leased"/> has ended, and no message has come back to renew it. Another
    /// node may have failed, or this node may be cut off; no node can know which until about the token timeout has
    /// passed.
    /// </summary>
    LeaseExpired = 8,

    /// <summary>
    /// <see cref="QuorumAssurance.Leased"/> is set, but this daemon's services or timing do not allow a lease.
    /// <see cref="QuorumSnapshot.Error"/> says why and what to do.
    /// </summary>
    LeaseUnavailable = 9,

    /// <summary>
    /// Nodes have left, and the cluster's quorum device has not voted yet. The vote decides which side of a cut stays
    /// quorate, and no side knows that before. See docs/monitor.md, "Quorum device".
    /// </summary>
    AwaitingDevice = 10,

    /// <summary>
    /// <see cref="QuorumAssurance.Leased"/> is set, and the members do not have the majority of the votes that
    /// corosync.conf gives, so there is no lease. <see cref="QuorumSnapshot.Error"/> says what decides then.
    /// </summary>
    NotExclusive = 11,
}

/// <summary>What the "quorate" of a <see cref="QuorumSnapshot"/> rests on, besides the daemon's answer.</summary>
public enum QuorumBasis
{
    /// <summary>
    /// Only the daemon's answer: there was no gap after which more proof was needed. Also the value while the state is
    /// not quorate.
    /// </summary>
    None = 0,

    /// <summary>A lease: this process's own messages show that the totem token goes round.</summary>
    TokenCounter = 1,

    /// <summary>
    /// After the last gap the token and consensus timeouts passed. By then a daemon knows the truth.
    /// </summary>
    Timing = 2,

    /// <summary>
    /// After the last gap a fixed time passed: <see cref="QuorumMonitorOptions.RecoverySettleTime"/>, or 30 s if the
    /// daemon's timeouts cannot be read.
    /// </summary>
    Fixed = 3,

    /// <summary>corosync's own record of stalls shows none after which "quorate" could be outdated.</summary>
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
        QuorumUnknownReason.NotExclusive =>
            "the members lack the majority of the votes in corosync.conf, so there is no lease",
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
