using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

public sealed class MonitorLoopTests : MonitorFixture
{
    [Test]
    public async Task Yes_of_a_daemon_that_stalled_while_the_monitor_connected_is_in_doubt()
    {
        Daemon.Say(true, Ring, All);
        await using QuorumMonitor monitor = new(Options, Time, (options, identity, time, cancellationToken) =>
        {
            Time.Jump(TimeSpan.FromMinutes(1));
            return Daemon.ConnectAsync(options, identity, time, cancellationToken);
        });
        monitor.Start();

        await Wait.UntilAsync(
            () => monitor.Current.UnknownReason is QuorumUnknownReason.None or QuorumUnknownReason.Settling,
            "the first answer");
        Assert.That(monitor.Current.IsQuorate, Is.False);
    }
}
