using Microsoft.Extensions.Configuration;

namespace Quorum.Managed;

/// <summary>
/// The options of a <see cref="QuorumMonitor"/>. They are immutable, and are validated when a monitor is created.
/// </summary>
public sealed partial record QuorumMonitorOptions
{
    internal static readonly TimeSpan DefaultMaxStaleness = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The name that identifies this monitor in metrics and traces. Defaults to the name "default". Must not be empty.
    /// </summary>
    /// <remarks>
    /// In metrics and traces, the name appears as the attribute <c>quorum.monitor.name</c>. If several monitors in a
    /// process have the same name, the attribute <c>quorum.monitor.instance</c> gives each of them a number.
    /// </remarks>
    public string Name { get; init; } = "default";

    /// <summary>
    /// The options with which the monitor connects to corosync. Defaults to <c>new QuorumConnectionOptions()</c>.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The monitor ignores <see cref="CorosyncConnectionOptions.RequestTimeout"/>. Its requests time out after
    /// <see cref="MaxStaleness"/> instead.
    /// </para>
    /// <para>
    /// corosync before 3.1 has only the older version of the quorum API, model V0. The monitor then falls back to that
    /// model, unless you set <see cref="QuorumConnectionOptions.FallBackToV0"/> to <see langword="false"/>. For the
    /// differences, see docs/compatibility.md, "Model V0", in the repository.
    /// </para>
    /// </remarks>
    public QuorumConnectionOptions Connection { get; init; } = QuorumConnectionOptions.Default;

    /// <summary>
    /// The maximum age of corosync's last confirmation that this node is or is not quorate. If the confirmation is
    /// older, the state becomes <see cref="QuorumState.Unknown"/>. Defaults to 2 s. Must be between 10 ms and one hour.
    /// </summary>
    /// <remarks>
    /// <para>
    /// If corosync hangs, the monitor can keep reporting <see cref="QuorumState.Quorate"/> for this long, even if the
    /// node has lost quorum. A smaller value is safer, but makes the state unknown more often on a busy machine.
    /// </para>
    /// <para>
    /// Keep the value below twice corosync's totem token timeout (<c>totem.token</c>), which defaults to 3 s, or to 1 s
    /// before corosync 3.1. If corosync hangs, the state then becomes unknown before the other nodes can form a quorate
    /// membership without this node.
    /// </para>
    /// <para>With a quorum device, the right value depends on corosync's version:</para>
    /// <list type="bullet">
    /// <item><description>
    /// With corosync 3.1 or newer, choose a value longer than the device takes to vote. For two nodes with corosync's
    /// default timeouts, use 5 s. See docs/monitor.md, "Quorum device", in the repository.
    /// </description></item>
    /// <item><description>
    /// With an older corosync, keep the value short. The monitor cannot tell that the device's vote is still pending,
    /// and can keep reporting quorum for this long.
    /// </description></item>
    /// </list>
    /// </remarks>
    public TimeSpan MaxStaleness { get; init; } = DefaultMaxStaleness;

    /// <summary>
    /// How often the monitor asks corosync for the state while no notifications arrive. Defaults to
    /// <see langword="null"/>, which means a quarter of <see cref="MaxStaleness"/>. Must be at least 1 ms and less than
    /// <see cref="MaxStaleness"/>.
    /// </summary>
    /// <remarks>
    /// <para>
    /// A request costs corosync only microseconds, and the monitor may ask more often than you specify. It asks at
    /// least every 500 ms in these cases:
    /// </para>
    /// <list type="bullet">
    /// <item><description>
    /// It uses <see cref="QuorumAssurance.Live"/>, and <see cref="RecoverySettleTime"/> is not set.
    /// </description></item>
    /// <item><description>It has a lease.</description></item>
    /// </list>
    /// </remarks>
    public TimeSpan? ProbeInterval { get; init; }

    /// <summary>
    /// Specifies what the monitor verifies before it trusts corosync's answer that this node is quorate. Defaults to
    /// <see cref="QuorumAssurance.Live"/>.
    /// </summary>
    [ConfigurationIgnore]
    public QuorumAssurance Assurance { get; init; } = QuorumAssurance.Live;

    /// <summary>
    /// The safety margin by which each lease is shortened. It applies only to <see cref="QuorumAssurance.Leased"/>.
    /// Defaults to 100 ms. Must be between zero and one minute.
    /// </summary>
    /// <remarks>
    /// <para>
    /// A lease lasts for corosync's consensus timeout (<c>totem.consensus</c>) minus this margin. The margin allows for
    /// clocks that run at different rates, and for the time that this process needs to react when the lease expires.
    /// </para>
    /// <para>
    /// A larger margin makes each lease shorter, so work that must stop before the lease expires has less time to do
    /// so. A larger margin also lengthens the interruption when another node fails. If the margin leaves too little
    /// time for a lease, the state is <see cref="QuorumState.Unknown"/>, and <see cref="QuorumSnapshot.Error"/>
    /// explains why.
    /// </para>
    /// </remarks>
    [ConfigurationIgnore]
    public TimeSpan LeaseMargin { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// A fixed time that the monitor waits before it reports quorum again, after corosync has been unresponsive. Too
    /// short a time can make it report quorum wrongly. Defaults to <see langword="null"/>, which lets
    /// <see cref="Assurance"/> decide when corosync can be trusted again. Must be between zero and one hour.
    /// </summary>
    /// <remarks>
    /// <para>
    /// Normally leave this <see langword="null"/>. After a hang or a pause, corosync can report quorum although the
    /// other nodes have continued without it. By default, the monitor handles that according to its assurance. See
    /// "After corosync has stalled" in docs/settings.md in the repository.
    /// </para>
    /// <para>
    /// If you set a value, a fixed wait replaces the check of corosync's statistics of pauses. The wait applies when
    /// corosync answers again after a silence longer than <see cref="MaxStaleness"/>.
    /// </para>
    /// <para>Setting a value has two risks:</para>
    /// <list type="bullet">
    /// <item><description>
    /// The monitor can trust an outdated answer if the value is shorter than corosync's totem token timeout plus its
    /// consensus timeout.
    /// </description></item>
    /// <item><description>
    /// With any value, the monitor overlooks a pause that ended while it was disconnected. Reconnecting alone, as after
    /// a restart of corosync, does not start the wait.
    /// </description></item>
    /// </list>
    /// </remarks>
    public TimeSpan? RecoverySettleTime { get; init; }

    /// <summary>
    /// Whether the monitor also reads the cluster's votes and provides them in <see cref="QuorumSnapshot.Votes"/>.
    /// Defaults to <see langword="false"/>.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The monitor reads the votes from corosync's votequorum service, over a separate connection. It reads them when
    /// it starts, whenever votequorum reports a change, and every 5 s. Each request times out after
    /// <see cref="MaxStaleness"/>.
    /// </para>
    /// <para>
    /// If votequorum does not answer in time or refuses the request, snapshots have no votes. That does not affect the
    /// state, or how soon the monitor notices a loss of quorum.
    /// </para>
    /// </remarks>
    public bool IncludeVotes { get; init; }

    /// <summary>
    /// Whether the monitor also reads the names of the nodes and provides them in <see cref="QuorumSnapshot.Names"/>.
    /// Defaults to <see langword="false"/>.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The monitor reads the names from corosync's configuration service (cmap), over a separate connection. It reads
    /// them when it starts, whenever the configured node list changes, and every 5 s. Each request times out after
    /// <see cref="MaxStaleness"/>.
    /// </para>
    /// <para>
    /// If cmap does not answer in time or refuses the request, snapshots have no names. That does not affect the state,
    /// or how soon the monitor notices a loss of quorum.
    /// </para>
    /// </remarks>
    public bool IncludeNames { get; init; }

    /// <summary>
    /// How long the monitor waits before its first attempt to reconnect to corosync. Defaults to 100 ms. Must be
    /// between 1 ms and one hour, and must not exceed <see cref="ReconnectMaxDelay"/>.
    /// </summary>
    /// <remarks>
    /// The delay doubles after each failed attempt, up to <see cref="ReconnectMaxDelay"/>. Each delay is randomly
    /// shortened by up to half.
    /// </remarks>
    public TimeSpan ReconnectDelay { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The maximum delay between two attempts to connect to corosync. Defaults to 5 s. Must be between
    /// <see cref="ReconnectDelay"/> and one hour.
    /// </summary>
    /// <remarks>
    /// After an error that is not transient, such as corosync refusing access, the monitor goes straight to this delay.
    /// </remarks>
    public TimeSpan ReconnectMaxDelay { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// A callback that receives exceptions from your code that the monitor cannot pass on to any caller. Defaults to
    /// <see langword="null"/>, which ignores these exceptions.
    /// </summary>
    /// <remarks>
    /// <para>It receives the exceptions that are thrown by the following code:</para>
    /// <list type="bullet">
    /// <item><description>Handlers of <see cref="QuorumMonitor.Changed"/>.</description></item>
    /// <item><description>Callbacks registered on <see cref="QuorumMonitor.QuorumLost"/>.</description></item>
    /// <item><description>
    /// Work that <see cref="QuorumMonitor.RunWhileQuorateAsync"/> has already cancelled.
    /// </description></item>
    /// </list>
    /// <para>
    /// The callback must not throw. It runs on the thread pool, or on the thread that runs the cancellation token's
    /// callbacks.
    /// </para>
    /// </remarks>
    public Action<Exception>? UnobservedError { get; init; }

    /// <summary>
    /// How long the library waits before it ends the process with exit code 1, if the work of
    /// <see cref="QuorumMonitor.RunWhileQuorateAsync"/> has outlived its grace period and runs without quorum. Defaults
    /// to 1 s. Must be between zero and one day, or <see cref="Timeout.InfiniteTimeSpan"/>. With a longer delay than
    /// the default, the work can keep running while another node takes over.
    /// </summary>
    /// <remarks>
    /// <para>
    /// With <see cref="RunWhileQuorateOptions.Strict"/>, the delay begins when the work's lease is lost or about to
    /// end, or when you dispose the monitor. For other work, the delay runs only while the monitor does not report
    /// <see cref="QuorumState.Quorate"/>, and it begins again with each loss of quorum. Such work does not end the
    /// process if you dispose the monitor while it reports <see cref="QuorumState.Quorate"/>.
    /// </para>
    /// <para>
    /// The process is not ended if the work stops during this delay, while a debugger is attached, or if the monitor
    /// uses a simulator in the same process.
    /// </para>
    /// </remarks>
    [ConfigurationIgnore]
    public TimeSpan ExitDelay
    {
        get => GivenExitDelay ?? StopRule.DefaultExitDelay;
        init => GivenExitDelay = value;
    }

    // For a program that asks once: if a daemon keeps no record of its stalls, its answer counts at once. Without this,
    // each such program would have to wait for the daemon's timeouts.
    internal bool AsksOnce { get; init; }

    // Set only by an election: how much of the lease its terms need to be left. The lease and the wait then do not
    // depend on equal timeouts on all nodes: LeaseTiming.Bound.
    internal TimeSpan? LeaseReserve { get; init; }

    // Null if the user has not set ExitDelay. A background service then gets the setting of its host.
    internal TimeSpan? GivenExitDelay { get; private init; }

    internal TimeSpan EffectiveProbeInterval => ProbeInterval ?? MaxStaleness / 4;

    /// <summary>
    /// Checks that each option is within its range and consistent with the other options. The constructor of
    /// <see cref="QuorumMonitor"/> calls this method.
    /// </summary>
    /// <exception cref="ArgumentException">An option is out of range or otherwise invalid.</exception>
    public void Validate()
    {
        if (!Enum.IsDefined(Assurance))
        {
            throw new ArgumentOutOfRangeException(nameof(Assurance), Assurance, "Must be None, Live or Leased.");
        }

        ArgumentException.ThrowIfNullOrEmpty(Name);
        ArgumentNullException.ThrowIfNull(Connection);
        Connection.Validate();
        Check(MaxStaleness, TimeSpan.FromMilliseconds(10), nameof(MaxStaleness));
        Check(EffectiveProbeInterval, TimeSpan.FromMilliseconds(1), nameof(ProbeInterval));
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(
            EffectiveProbeInterval, MaxStaleness, nameof(ProbeInterval));
        if (LeaseMargin < TimeSpan.Zero || LeaseMargin > TimeSpan.FromMinutes(1))
        {
            throw new ArgumentOutOfRangeException(nameof(LeaseMargin), LeaseMargin, "Must be between 0 and 1 min.");
        }

        Check(RecoverySettleTime ?? TimeSpan.Zero, TimeSpan.Zero, nameof(RecoverySettleTime));
        Check(ReconnectDelay, TimeSpan.FromMilliseconds(1), nameof(ReconnectDelay));
        Check(ReconnectMaxDelay, ReconnectDelay, nameof(ReconnectMaxDelay));
        StopRule.CheckExitDelay(ExitDelay);
    }

    private static void Check(TimeSpan value, TimeSpan least, string name)
    {
        if (value < least || value > TimeSpan.FromHours(1))
        {
            throw new ArgumentOutOfRangeException(
                name, value, $"Must be between {Durations.Format(least)} and one hour.");
        }
    }
}

/// <summary>
/// Specifies what a <see cref="QuorumMonitor"/> verifies before it trusts corosync's answer that this node is quorate.
/// </summary>
/// <remarks>For the guarantees and their limits, see docs/guarantees.md in the repository.</remarks>
public enum QuorumAssurance
{
    /// <summary>
    /// The monitor trusts corosync's answer without further checks, even if corosync has just recovered from a hang or
    /// a pause.
    /// </summary>
    /// <remarks>
    /// After a hang or a pause, corosync can report quorum that this node has already lost. That can last for
    /// corosync's totem token timeout plus its consensus timeout. To make the monitor wait before it trusts corosync
    /// again, set <see cref="QuorumMonitorOptions.RecoverySettleTime"/>.
    /// </remarks>
    None = 0,

    /// <summary>
    /// The monitor trusts corosync's answer only after checking that no recent hang or pause of corosync has made it
    /// outdated. It does not trust a quorum that a minority has only because <c>two_node: 1</c> is left over in a
    /// cluster of more than two nodes, or because corosync miscounts more than 509 votes. Nor does it trust the
    /// cluster of one node that Debian's and Ubuntu's package starts. This is the default.
    /// </summary>
    /// <remarks>
    /// <para>
    /// corosync keeps statistics of its own pauses. The monitor checks them after connecting, and whenever answers
    /// resume after an interruption. If they cannot be read, the monitor instead lets some time pass before it trusts
    /// corosync again. Setting <see cref="QuorumMonitorOptions.RecoverySettleTime"/> also replaces the check with a
    /// wait.
    /// </para>
    /// <para>
    /// A node that is cut off from the others still reports <see cref="QuorumState.Quorate"/> until corosync notices
    /// the network partition.
    /// </para>
    /// </remarks>
    Live = 1,

    /// <summary>
    /// The monitor reports <see cref="QuorumState.Quorate"/> only while it has a lease, which is a permission that
    /// expires unless it is renewed. Two sides of a network partition never have a lease at the same time.
    /// </summary>
    /// <remarks>
    /// <para>
    /// A lease is valid until <see cref="QuorumSnapshot.LeaseEnd"/>, even if this node is cut off in the meantime. Two
    /// nodes have leases at the same time only while each of them counts the other as a member. By default, work
    /// is cancelled about 1 s before the lease ends, and must stop in that time. See
    /// <see cref="RunWhileQuorateOptions.Strict"/>.
    /// </para>
    /// <para>
    /// The drawback is an interruption when another node fails. This node then reports
    /// <see cref="QuorumState.Unknown"/> for several seconds, until it is clear which of the two was cut off.
    /// </para>
    /// <para>
    /// To renew the lease, the process sends two short messages through the cluster. On three nodes with corosync's
    /// default timeouts, it does so every 1.3 s.
    /// </para>
    /// </remarks>
    Leased = 2,
}
