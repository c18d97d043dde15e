using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Quorum.Managed.Protocol;
using Quorum.Managed.Tests;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

// A host with a monitor that is connected to a fake daemon, on a clock that only the test moves.
public abstract class HostFixture
{
    private protected static readonly TimeSpan Bound = Wait.Bound;
    private protected static readonly RingId Ring = new(new NodeId(1), 0xd);
    private protected static readonly NodeList All = NodeList.Create([new(1), new(2), new(3)]);

    private IAsyncEnumerator<FakeLogRecord> _log = null!;

    private protected FakeDaemon Daemon { get; private set; } = null!;

    private protected SuspendableTimeProvider Time { get; private set; } = null!;

    private FakeLogCollector Logs { get; set; } = null!;

    [SetUp]
    public void CreateDaemon()
    {
        Daemon = new FakeDaemon();
        Time = new SuspendableTimeProvider();
        Logs = new FakeLogCollector();
        _log = Logs.GetLogsAsync().GetAsyncEnumerator();
    }

    private protected IHost Build(Action<HostApplicationBuilder>? configure = null)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(new FakeLoggerProvider(Logs));
        builder.Services.AddSingleton<TimeProvider>(Time);
        QuorumMonitorOptions options = new()
        {
            Name = TestContext.CurrentContext.Test.Name,
            RecoverySettleTime = TimeSpan.Zero,
        };
        builder.Services.AddSingleton(new QuorumMonitor(options, Time, Daemon.ConnectAsync));
        builder.Services.AddQuorumMonitor();
        configure?.Invoke(builder);
        return builder.Build();
    }

    // The services then measure their least wait for the work on the test's clock.
    private protected IServiceCollection WithHostClock(IServiceCollection services) =>
        services.AddSingleton(provider => new ServiceHost(provider) { Clock = Time });

    // Reads the log on, up to a line. The monitor's changes are logged on the thread pool, so the line may come later.
    private protected async Task LoggedAsync(string line)
    {
        do
        {
            Assert.That(await Wait.ForAsync(_log.MoveNextAsync().AsTask(), $"the line '{line}'"));
        }
        while (_log.Current.Message != line);
    }

    private protected static async Task WaitAsync(QuorumMonitor monitor, Predicate<QuorumSnapshot> condition)
    {
        using CancellationTokenSource limit = new(Bound);
        try
        {
            await foreach (QuorumSnapshot snapshot in monitor.WatchAsync(limit.Token))
            {
                if (condition(snapshot))
                {
                    return;
                }
            }
        }
        catch (OperationCanceledException e)
        {
            throw new TimeoutException($"The expected snapshot did not come. The monitor says: {monitor.Current}", e);
        }

        throw new InvalidOperationException($"The monitor ended before the expected snapshot: {monitor.Current}");
    }
}
