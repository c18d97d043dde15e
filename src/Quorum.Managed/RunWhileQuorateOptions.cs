using System.Text;
using Microsoft.Extensions.Configuration;

namespace Quorum.Managed;

/// <summary>
/// Options that control how <see cref="QuorumMonitor.RunWhileQuorateAsync"/> starts and stops your work. They are
/// immutable, and are validated when you call that method.
/// </summary>
public sealed partial record RunWhileQuorateOptions
{
    // The second way out if strict work needs more time than a lease can give.
    internal const string HowToOutlastLease = "If the work may outlast the lease, set Strict = false.";

    private OptionValue<TimeSpan> _grace = new(TimeSpan.FromSeconds(10));

    /// <summary>
    /// The grace period, which is how long your work may take to stop after its cancellation token is cancelled.
    /// Defaults to 10 s. On a monitor with a lease, the work is <see cref="Strict"/>, and the default is about 1 s at
    /// corosync's default timeouts. Must be between zero and one day, or <see cref="Timeout.InfiniteTimeSpan"/> to wait
    /// indefinitely.
    /// </summary>
    /// <remarks>
    /// <para>
    /// If the work has not stopped by the end of the grace period, <see cref="QuorumMonitor.RunWhileQuorateAsync"/>
    /// throws <see cref="TimeoutException"/> while the work is still running. If it runs without quorum, the library
    /// then ends the process after <see cref="QuorumMonitorOptions.ExitDelay"/>.
    /// </para>
    /// <para>
    /// If you leave this property unset, the work gets up to 30 s while this node is quorate and no lease of strict
    /// work is ending, as when you cancel the call. A value that you set applies in that case too. When a .NET host
    /// stops a background service, the work has the host's <c>ShutdownTimeout</c> instead.
    /// </para>
    /// <para>
    /// <see cref="Strict"/> work must stop before this node's lease expires, so its grace period has an upper limit
    /// and cannot be infinite. On three nodes with corosync's default timeouts, it must be shorter than
    /// 1.9 s. The default always fits. See "Grace and steps" in docs/timing.md in the repository.
    /// </para>
    /// </remarks>
    [ConfigurationIgnore]
    public TimeSpan Grace
    {
        get => _grace.Read(this);
        init => _grace.Write(this, value);
    }

    /// <summary>
    /// How long this node must have been quorate without interruption before your work starts. Use it to keep the work
    /// from starting when quorum returns only briefly. Defaults to zero. Must be between zero and one day.
    /// </summary>
    public TimeSpan SettleTime { get; init; }

    /// <summary>
    /// Whether your work starts again when quorum returns, after the monitor has cancelled it. Defaults to
    /// <see langword="true"/>.
    /// </summary>
    /// <remarks>
    /// With <see cref="Strict"/>, this also applies to work that was cancelled because the lease was about to expire.
    /// </remarks>
    [ConfigurationIgnore]
    public bool Restart { get; init; } = true;

    /// <summary>
    /// Whether your work is cancelled early enough to stop before this node's lease expires. It then stops before the
    /// other side of a network partition can get a lease. Defaults to <see langword="null"/>, which means
    /// <see langword="true"/> on a monitor with <see cref="QuorumAssurance.Leased"/>, and <see langword="false"/> on
    /// any other. Other monitors refuse the value <see langword="true"/>.
    /// </summary>
    /// <remarks>
    /// <para>
    /// Your work is cancelled as soon as the time left on the lease drops to the grace period (<see cref="Grace"/>). A
    /// lease is short, so the grace period has an upper limit and cannot be infinite. The limit is the time left on a
    /// lease just before each renewal. It grows with corosync's timeouts.
    /// </para>
    /// <para>
    /// The default grace period is always short enough. If you set one that is too long,
    /// <see cref="QuorumMonitor.RunWhileQuorateAsync"/> throws an <see cref="InvalidOperationException"/> whose message
    /// states the limit. If your work needs longer, and may overlap with the other side, set this property to
    /// <see langword="false"/>. The work is then cancelled only when the lease has ended.
    /// </para>
    /// <para>
    /// If the process has a CPU limit, as in a container, make sure that your work stays below it. When the process
    /// reaches the limit, this library is throttled too, and could cancel the work too late.
    /// </para>
    /// </remarks>
    public bool? Strict { get; init; }

    internal bool HasDefaultGrace => _grace.Given is null;

    // The grace of strict work. minRemaining: what the lease has left just before it is renewed; null if not known.
    internal TimeSpan GraceFor(TimeSpan? minRemaining) =>
        HasDefaultGrace ? DefaultGrace.For(minRemaining, Grace) : Grace;

    internal void Validate(bool isLeased)
    {
        if (Strict is true && !isLeased)
        {
            throw new ArgumentException($"{nameof(Strict)} needs a monitor with leased assurance.");
        }

        if ((Strict ?? isLeased) && Grace == Timeout.InfiniteTimeSpan)
        {
            throw new ArgumentException(
                $"Work must end before its lease, so it needs a finite {nameof(Grace)}. {HowToOutlastLease}");
        }

        if (Grace != Timeout.InfiniteTimeSpan)
        {
            Check(Grace, nameof(Grace));
        }

        Check(SettleTime, nameof(SettleTime));
    }

    // For ToString. The default grace of strict work depends on the cluster.
    private bool PrintMembers(StringBuilder builder)
    {
        string limit = Strict is not false && HasDefaultGrace ? "at most " : "";
        _ = builder.AppendJoin(
            ", ",
            Member(nameof(Grace), limit + Grace),
            Member(nameof(SettleTime), SettleTime),
            Member(nameof(Restart), Restart),
            Member(nameof(Strict), Strict));
        return true;

        static string Member(string name, object? value) => $"{name} = {value}";
    }

    private static void Check(TimeSpan value, string name)
    {
        if (value < TimeSpan.Zero || value > TimeSpan.FromDays(1))
        {
            throw new ArgumentOutOfRangeException(name, value, "Must be between zero and a day.");
        }
    }
}
