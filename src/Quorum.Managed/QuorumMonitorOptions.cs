namespace Quorum.Managed;

/// <summary>How a <see cref="QuorumMonitor"/> works. Immutable; checked when a monitor is created.</summary>
public sealed record QuorumMonitorOptions
{
    internal static readonly TimeSpan DefaultMaxStaleness = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Defaults to <c>default</c>. The name of this monitor in metrics and traces, as attribute
    /// <c>quorum.monitor.name</c>. If several monitors with one name are running, <c>quorum.monitor.instance</c>
    /// numbers them.
    /// </summary>
    public string Name { get; init; } = "default";

    /// <summary>
    /// Defaults to <see cref="QuorumConnectionOptions.Default"/>. How the daemon is reached. If the daemon does not
    /// have model V1, the monitor uses V0, unless <see cref="QuorumConnectionOptions.FallBackToV0"/> forbids it. What
    /// differs then is in
    /// docs/compatibility.md, "Model V0". <see cref="CorosyncConnectionOptions.RequestTimeout"/> has no effect:
    /// requests of a monitor time out after <see cref="MaxStaleness"/>.
    /// </summary>
    public QuorumConnectionOptions Connection { get; init; } = QuorumConnectionOptions.Default;

    /// <summary>
    /// Defaults to 2 s; from 10 ms to an hour. How old the daemon's last confirmation may be. When it is older, the
    /// state is <see cref="QuorumState.Unknown"/>.
    /// </summary>
    /// <remarks>
    /// <para>
    /// If the daemon hangs, the monitor can say "quorate" for this long although it is no longer true. A smaller value
    /// is safer, but on a loaded machine the state is then Unknown more often.
    /// </para>
    /// <para>
    /// Keep it below twice corosync's token timeout (<c>totem.token</c>; 1 s or 3 s unless configured). If a node is
    /// cut off because its daemon hangs, the node then says Unknown before the other nodes can form a quorate
    /// partition.
    /// </para>
    /// <para>
    /// With a quorum device, keep it above the time that the device takes to vote: 5 s fits corosync's own timing with
    /// two nodes. See docs/monitor.md, "Quorum device".
    /// </para>
    /// </remarks>
    public TimeSpan MaxStaleness { get; init; } = DefaultMaxStaleness;

    /// <summary>
    /// Defaults to <see langword="null"/>: a quarter of <see cref="MaxStaleness"/>. At least 1 ms, and below
    /// <see cref="MaxStaleness"/>. How often the daemon is asked while it sends no notifications:
    /// with <see cref="QuorumAssurance.Live"/> every 500 ms at least. An answer costs the daemon microseconds.
    /// </summary>
    public TimeSpan? ProbeInterval { get; init; }

    /// <summary>
    /// Defaults to <see cref="QuorumAssurance.Live"/>. How much proof the monitor needs before it believes the daemon's
    /// "quorate".
    /// </summary>
    public QuorumAssurance Assurance { get; init; } = QuorumAssurance.Live;

    /// <summary>
    /// Defaults to 100 ms; from zero to a minute. How much earlier a lease ends than corosync's consensus timeout would
    /// allow. Only <see cref="QuorumAssurance.Leased"/> uses it.
    /// </summary>
    /// <remarks>
    /// It covers what the lease cannot see: clocks that run at different rates, and the time between the end of the
    /// lease and the moment at which this process acts on it. A larger value leaves less time for the work to stop, and
    /// makes pauses longer. If the value leaves no time for a lease, the state is Unknown, with an error.
    /// </remarks>
    public TimeSpan LeaseMargin { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Defaults to <see langword="null"/>: see remarks. From zero to an hour. How long the monitor waits before it
    /// believes the daemon's "quorate" again, after a silence of more than <see cref="MaxStaleness"/>.
    /// </summary>
    /// <remarks>
    /// <para>
    /// After a stall, a daemon gives outdated answers until it learns that the cluster carried on without it. Without a
    /// value, <see cref="QuorumAssurance.Live"/> believes the daemon if corosync's record of stalls shows no recent
    /// one. If that record cannot be read, the monitor waits for corosync's token and consensus timeouts and one
    /// second, or for 30 s if these cannot be read either.
    /// </para>
    /// <para>
    /// With a value, only the time counts. If the value is shorter than the token and consensus timeouts together, the
    /// monitor can believe an outdated answer. It also overlooks a stall that ended while it had no connection: a
    /// restart of corosync does not begin the time. With zero, and with <see cref="QuorumAssurance.None"/> and no
    /// value, it believes the daemon at once.
    /// </para>
    /// </remarks>
    public TimeSpan? RecoverySettleTime { get; init; }

    /// <summary>
    /// Defaults to <see langword="false"/>. Whether snapshots have <see cref="QuorumSnapshot.Votes"/>, which come from
    /// votequorum.
    /// </summary>
    /// <remarks>
    /// The votes are read over a connection of their own: at the start, whenever votequorum reports a change, and every
    /// 5 s. If votequorum is silent, slow or refuses, the votes are missing, but neither the state nor the time at
    /// which a loss is noticed depends on them. An answer may take <see cref="MaxStaleness"/>.
    /// </remarks>
    public bool IncludeVotes { get; init; }

    /// <summary>
    /// Defaults to <see langword="false"/>. Whether snapshots have <see cref="QuorumSnapshot.Names"/>, which come from
    /// cmap.
    /// </summary>
    /// <remarks>
    /// They are read at the same times as the votes, and whenever the node list of the configuration changes. See
    /// <see cref="IncludeVotes"/>.
    /// </remarks>
    public bool IncludeNames { get; init; }

    /// <summary>
    /// Defaults to 100 ms; from 1 ms to an hour. The pause before the first attempt to reconnect. Each further pause is
    /// twice as long, up to <see cref="ReconnectMaxDelay"/>. Each is shortened at random by up to a half.
    /// </summary>
    public TimeSpan ReconnectDelay { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Defaults to 5 s; from <see cref="ReconnectDelay"/> to an hour. The longest pause between attempts to connect. It
    /// is used at once after an error that is not transient, for example when the daemon refuses access.
    /// </summary>
    public TimeSpan ReconnectMaxDelay { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Defaults to <see langword="null"/>: such errors are ignored. Called with the exceptions of the handlers of
    /// <see cref="QuorumMonitor.Changed"/>, of the callbacks registered at <see cref="QuorumMonitor.QuorumLost"/>, and
    /// of work that <see cref="QuorumMonitor.RunWhileQuorateAsync"/> has cancelled. It runs on the thread pool, or on
    /// the thread that runs those callbacks. Must not throw.
    /// </summary>
    public Action<Exception>? UnobservedError { get; init; }

    // For a program that asks once: if a daemon keeps no record of its stalls, its answer counts at once. Without this,
    // each such program would have to wait for the daemon's timeouts.
    internal bool AsksOnce { get; init; }

    internal TimeSpan EffectiveProbeInterval => ProbeInterval ?? MaxStaleness / 4;

    /// <summary>Checks each option's range and how the options fit together. A new monitor calls it.</summary>
    /// <exception cref="ArgumentException">An option is out of its range.</exception>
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

/// <summary>How much proof a <see cref="QuorumMonitor"/> needs before it believes the daemon's "quorate".</summary>
/// <remarks>
/// The promises and their limits are in docs/guarantees.md.
/// </remarks>
public enum QuorumAssurance
{
    /// <summary>
    /// Only the daemon's answer. After a stall the daemon is believed as soon as it answers again, although its answers
    /// can be outdated for as long as the token and consensus timeouts together.
    /// </summary>
    None = 0,

    /// <summary>
    /// The daemon's answer. After connecting and after a silence, the monitor believes "quorate" only if corosync's
    /// record of stalls shows that the daemon has not stalled recently.
    /// </summary>
    Live = 1,

    /// <summary>
    /// A "quorate" that expires at <see cref="QuorumSnapshot.LeaseEnd"/> and holds until then, even if this node is cut
    /// off now. The leases of two nodes overlap only while each has the other among its members. The price: when
    /// another node dies, this node says Unknown for some seconds, until it is known which of them was cut off. The
    /// process also sends two short messages through the cluster, every 1.3 s on three nodes at default timing.
    /// </summary>
    Leased = 2,
}
