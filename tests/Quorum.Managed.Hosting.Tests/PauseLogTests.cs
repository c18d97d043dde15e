using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Quorum.Managed.Testing;
using Quorum.Managed.Tests;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>What a host logs after a pause of its process.</summary>
public sealed class PauseLogTests
{
    [Test]
    public async Task Pause_that_ends_the_yes_gets_one_warning()
    {
        FakeLogger logger = new();
        PausableClock time = new();
        FakeDaemon daemon = new();
        await using QuorumMonitor monitor =
            new(new() { RecoverySettleTime = TimeSpan.FromMinutes(1) }, time, daemon.ConnectAsync);
        daemon.Say(true, new(new(1), 5), [new(1), new(2)]);
        new LoggedMonitor(monitor, new SafeLogger(logger)).Start();
        await Wait.UntilAsync(() => monitor.Current.IsQuorate, "the yes");

        daemon.Hang();
        time.Pause(3, collecting: 3);
        Assert.That(monitor.Current.UnknownReason, Is.EqualTo(QuorumUnknownReason.Stale));
        daemon.Continue();
        await time.PassUntilAsync(
            TimeSpan.FromMilliseconds(1),
            () => logger.Collector.GetSnapshot().Any(static line => line.Message.Contains("Settling")),
            "the next reason");

        Assert.That(
            logger.Collector.GetSnapshot().Single(static line => line.Level == LogLevel.Warning).Message,
            Does.Contain("Stale").And.Contain("paused for about 3 s, and garbage collection took 3 s"));
    }

    [Test]
    public async Task Pause_that_stops_strict_work_while_the_lease_lasts_is_logged()
    {
        FakeLogger logger = new();
        PausableClock time = new();
        using FakeQuorumMonitor monitor = new(timeProvider: time);
        monitor.SetQuorate(lease: TimeSpan.FromSeconds(4));
        using StrictJob job = new(monitor, logger);
        await job.StartAsync(CancellationToken.None);
        await Wait.ForAsync(logger.Collector.GetLogsAsync(), static line => line.Id.Id == 8, "the start");

        time.Pause(3.5);
        time.Advance(TimeSpan.Zero);

        FakeLogRecord warning =
            await Wait.ForAsync(logger.Collector.GetLogsAsync(), static line => line.Id.Id == 29, "a warning");
        Assert.That(warning.Message, Does.StartWith("StrictJob was told to stop").And.Contain("about 3.5 s"));
        await job.StopAsync(CancellationToken.None);
    }

    private sealed class StrictJob(IQuorumMonitor monitor, ILogger logger)
        : QuorateBackgroundService(monitor, new() { Strict = true, Grace = TimeSpan.FromSeconds(1) }, logger)
    {
        protected override Task ExecuteWhileQuorateAsync(CancellationToken quorumLost) =>
            Task.Delay(Timeout.Infinite, quorumLost);
    }
}
