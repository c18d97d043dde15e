using System.Text;

namespace Quorum.Managed;

/// <summary>
/// How <see cref="QuorumMonitor.RunWhileQuorateAsync"/> starts and stops the work. Immutable; checked at the call.
/// </summary>
public sealed record RunWhileQuorateOptions
{
    private OptionValue<TimeSpan> _grace = new(TimeSpan.FromSeconds(10));

    /// <summary>
    /// Defaults to 10 s; from zero to a day, or <see cref="Timeout.InfiniteTimeSpan"/> to wait without limit. How long
    /// the work may take to end after its token was cancelled.
    /// </summary>
    /// <remarks>
    /// After that time the call throws <see cref="TimeoutException"/> while the work still runs. End the process if the
    /// work must not continue. If you set <see cref="Strict"/> and no grace, the work gets 10 s if that fits the
    /// cluster's lease, and otherwise half of the longest grace that fits.
    /// </remarks>
    public TimeSpan Grace
    {
        get => _grace.Read(this);
        init => _grace.Write(this, value);
    }

    /// <summary>
    /// Defaults to zero; up to a day. How long this node must have been quorate without interruption before the work
    /// starts. Short quorate periods then start no work.
    /// </summary>
    public TimeSpan SettleTime { get; init; }

    /// <summary>Defaults to <see langword="true"/>. Whether the work starts again when quorum is back.</summary>
    public bool Restart { get; init; } = true;

    /// <summary>
    /// Defaults to <see langword="false"/>. Whether the work must have ended before any other node may act. Needs a
    /// monitor with <see cref="QuorumAssurance.Leased"/>.
    /// </summary>
    /// <remarks>
    /// The work's token is then cancelled <see cref="Grace"/> before the lease ends, so the grace has passed when the
    /// lease ends. The grace must therefore be shorter than what a lease has left just before it is renewed, which
    /// grows with corosync's timeouts. The default always fits. If a grace that you set does not, the call throws
    /// <see cref="InvalidOperationException"/>, and the message names the longest one. Do not give the process a CPU
    /// limit that its work can use up: the limit also holds up this library, so the cancellation can come late.
    /// </remarks>
    public bool Strict { get; init; }

    // Whether the grace depends on the cluster's timeouts.
    internal bool FitsGrace => Strict && _grace.Given is null;

    // minRemaining: what the lease has left just before it is renewed; null if that is not known.
    internal TimeSpan GraceFor(TimeSpan? minRemaining) => FitsGrace ? DefaultGrace.For(minRemaining, Grace) : Grace;

    internal void Validate(QuorumAssurance assurance)
    {
        if (Strict && assurance != QuorumAssurance.Leased)
        {
            throw new ArgumentException($"{nameof(Strict)} needs a monitor with leased assurance.", nameof(assurance));
        }

        if (Strict && Grace == Timeout.InfiniteTimeSpan)
        {
            throw new ArgumentException($"{nameof(Strict)} needs a finite {nameof(Grace)}.", nameof(assurance));
        }

        if (Grace != Timeout.InfiniteTimeSpan)
        {
            Check(Grace, nameof(Grace));
        }

        Check(SettleTime, nameof(SettleTime));
    }

    // For ToString. With Strict, the default grace depends on the cluster.
    private bool PrintMembers(StringBuilder builder)
    {
        string limit = Strict && _grace.Given is null ? "at most " : "";
        _ = builder.AppendJoin(
            ", ",
            Member(nameof(Grace), limit + Grace),
            Member(nameof(SettleTime), SettleTime),
            Member(nameof(Restart), Restart),
            Member(nameof(Strict), Strict));
        return true;

        static string Member(string name, object value) => $"{name} = {value}";
    }

    private static void Check(TimeSpan value, string name)
    {
        if (value < TimeSpan.Zero || value > TimeSpan.FromDays(1))
        {
            throw new ArgumentOutOfRangeException(name, value, "Must be between zero and a day.");
        }
    }
}
