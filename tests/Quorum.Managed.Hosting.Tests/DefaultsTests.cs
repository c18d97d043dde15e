using Quorum.Managed.Ipc;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>The manual's defaults. Other tests set their own, so that a busy machine cannot fail them.</summary>
public sealed class DefaultsTests
{
    [Test]
    public void Monitor_has_the_documented_times([Values] bool isHosted) => Assert.Multiple(() =>
    {
        QuorumMonitorOptions options = isHosted ? new QuorumMonitorSettings().ToOptions(null) : new();
        Assert.That(options.MaxStaleness.TotalSeconds, Is.EqualTo(2));
        Assert.That(options.EffectiveProbeInterval.TotalMilliseconds, Is.EqualTo(500));
        Assert.That(options.LeaseMargin.TotalMilliseconds, Is.EqualTo(100));
        Assert.That(options.RecoverySettleTime, Is.Null);
        Assert.That(options.ReconnectDelay.TotalMilliseconds, Is.EqualTo(100));
        Assert.That(options.ReconnectMaxDelay.TotalSeconds, Is.EqualTo(5));
        Assert.That(options.Connection.ConnectTimeout.TotalSeconds, Is.EqualTo(5));
    });

    [Test]
    public void Election_has_the_documented_times([Values] bool isHosted) => Assert.Multiple(() =>
    {
        LeaderElectionOptions options = isHosted ? new LeaderElectionSettings().ToOptions(null) : new();
        Assert.That(options.LeaseDuration, Is.Null);
        Assert.That(options.LeaseDurationOrDefault.TotalSeconds, Is.EqualTo(15));
        Assert.That(options.Connection.ConnectTimeout.TotalSeconds, Is.EqualTo(5));
        Assert.That(options.Connection.RequestTimeout.TotalSeconds, Is.EqualTo(5));
    });

    [Test]
    public void Work_has_the_documented_times() => Assert.Multiple(static () =>
    {
        Assert.That(new RunWhileQuorateOptions().Grace.TotalSeconds, Is.EqualTo(10));
        Assert.That(new RunWhileQuorateOptions().SettleTime, Is.EqualTo(TimeSpan.Zero));
        Assert.That(new QuorumMonitorSettings().ExitDelay.TotalSeconds, Is.EqualTo(1));
        Assert.That(new LeaderElectionSettings().ExitDelay.TotalSeconds, Is.EqualTo(1));
    });

    [Test]
    public void Group_has_the_documented_limits() => Assert.Multiple(static () =>
    {
        Assert.That(new CpgConnectionOptions().LingerTime.TotalSeconds, Is.EqualTo(5));
        Assert.That(new CpgConnectionOptions().MaxReceivedMessageSize, Is.EqualTo(16 * 1024 * 1024));
    });

    [Test]
    public void Transport_has_5_s_to_connect() =>
        Assert.That(new IpcConnectionOptions { Addresses = [] }.ConnectTimeout.TotalSeconds, Is.EqualTo(5));
}
