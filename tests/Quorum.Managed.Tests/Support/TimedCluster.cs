using CsCheck;

namespace Quorum.Managed.Tests;

// The timing of a cluster, with token timeouts from 0.5 to 60 s.
// IsTerm: the period is an elected term, and not the lease alone.
internal sealed record TimedCluster(int TokenMilliseconds, double ConsensusFactor, int Retransmits, bool IsTerm)
{
    // Short timeouts are where little is left, so they come as often as all others.
    public static Gen<TimedCluster> Clusters { get; } = Gen.Select(
        Gen.OneOf(Gen.Int[500, 5000], Gen.Int[500, 60_000]),
        Gen.OneOf(Gen.Const(1.2), Gen.Double[1.2, 3]),
        Gen.OneOf(Gen.Const(4), Gen.Int[4, 20]),
        Gen.Bool,
        static (token, consensus, retransmits, isTerm) => new TimedCluster(token, consensus, retransmits, isTerm));

    // A grace or a step: of any length, and within a moment of the limits.
    public static Gen<(TimedCluster Cluster, TimeSpan Time)> Times { get; } = Clusters.SelectMany(static cluster =>
        Gen.OneOf(
            Gen.Long[0, cluster.MinRemaining.Ticks * 2],
            Gen.Long[-100, 100].Select(ticks => cluster.MinRemaining.Ticks + ticks),
            Gen.Long[0, 200 * TimeSpan.TicksPerMillisecond]
                .Select(ticks => Math.Max(0, cluster.MinRemaining.Ticks - ticks)))
        .Select(ticks => (cluster, new TimeSpan(ticks))));

    public TimeSpan MinRemaining =>
        IsTerm ? ElectionRule.MinRemaining(Lease().MinRemaining) : Lease().MinRemaining!.Value;

    // Just after a renewal.
    public TimeSpan MaxSeenRemaining =>
        IsTerm && ElectionRule.MaxRemaining < Lease().Lease ? ElectionRule.MaxRemaining : Lease().Lease;

    // corosync derives its other timeouts like this.
    private LeaseTiming Lease()
    {
        TimeSpan token = TimeSpan.FromMilliseconds(TokenMilliseconds);
        TimeSpan retransmit = token / (Retransmits + 0.2);
        LeaseTiming lease = new(new QuorumMonitorOptions().LeaseMargin, TimeProvider.System);
        lease.Read(
            new DaemonConfiguration(new TotemTokenTiming(token, token * ConsensusFactor, retransmit), Votes: null));
        return lease;
    }
}

// A period that has just been renewed whenever somebody asks.
internal sealed class HealthyPeriod(TimedCluster cluster) : IActingPeriod
{
    public TimeProvider Time { get; } = new RunningClock();

    public string Name => "the period";

    public bool Lasts => true;

    public CancellationToken Lost => CancellationToken.None;

    public bool IsLost => false;

    public bool IsSimulated => true;

    public TimeSpan? MinRemaining => cluster.MinRemaining;

    public FinishedWork? Finished => null;

    public RunningCalls Calls { get; } = new();

    public Moment? RenewOrExpire() => Time.Now() + cluster.MaxSeenRemaining;
}

// Each reading is 20 us after the one before. Its timers never fire.
file sealed class RunningClock : TimeProvider
{
    private long _now;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Interlocked.Add(ref _now, 20 * TimeSpan.TicksPerMicrosecond);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        base.CreateTimer(static _ => { }, null, dueTime, period);
}
