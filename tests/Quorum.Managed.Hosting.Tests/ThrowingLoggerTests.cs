using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Quorum.Managed.AspNetCore;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>A logger throws at each line of this library, as it may when its disk is full.</summary>
[NonParallelizable]
public sealed class ThrowingLoggerTests
{
    private const string Nowhere = "abstract:quorum-without-daemon";

    [TearDown]
    public void ResetExitCode() => Environment.ExitCode = 0;

    [Test]
    public async Task Work_starts_again_and_finishes([Values] bool leads)
    {
        using FakeQuorumMonitor monitor = new();
        await using FakeLeaderElection election = new();
        TaskCompletionSource started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using BackgroundService job = leads ? new LeaderJob(election, WorkAsync) : new QuorateJob(monitor, WorkAsync);
        using IHost host = Build(services => services.AddHostedService(_ => job));
        await host.StartAsync();
        monitor.SetQuorate();
        election.Lead();
        await Wait.ForAsync(Task.WhenAny(started.Task, job.ExecuteTask!));

        monitor.SetInquorate();
        monitor.SetQuorate();
        election.Lead();

        await Wait.ForAsync(job.ExecuteTask!);
        await host.StopAsync();
        Assert.That(Environment.ExitCode, Is.Zero);

        // The first run fails when it is cancelled, and the second returns.
        async Task WorkAsync(CancellationToken lost)
        {
            if (started.TrySetResult())
            {
                await Task.Delay(Timeout.Infinite, lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                throw new FormatException();
            }
        }
    }

    [Test]
    public async Task Planned_stop_still_waits_for_slow_work()
    {
        await using FakeLeaderElection election = new();
        TaskCompletionSource started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource end = new(TaskCreationOptions.RunContinuationsAsynchronously);
        FullDisk disk = new(line => _ = line.Name == "StopWaitsForWork" && end.TrySetResult());
        using LeaderJob job = new(
            election,
            _ =>
            {
                started.SetResult();
                return end.Task;
            },
            TimeSpan.FromMilliseconds(1));
        using IHost host = Build(services => services.AddHostedService(_ => job), disk);
        await host.StartAsync();
        election.Lead();
        await Wait.ForAsync(Task.WhenAny(started.Task, job.ExecuteTask!));

        await host.StopAsync();

        await Wait.ForAsync(job.ExecuteTask!);
    }

    [Test]
    public async Task Request_that_fails_at_the_loss_gets_503()
    {
        using FakeQuorumMonitor monitor = new();
        monitor.SetQuorate();
        await using WebApplication app = await WebServer.StartAsync(
            monitor,
            app => app.MapGet("/", () =>
            {
                monitor.SetInquorate();
                throw new FormatException();
            }).RequireQuorum(),
            static services => services.AddSingleton<ILoggerProvider>(new FullDisk()));
        using HttpClient client = WebServer.ClientOf(app);
        using HttpResponseMessage response = await WebServer.GetAsync(client, "/");
        Assert.That(response.StatusCode, Is.EqualTo(HttpStatusCode.ServiceUnavailable));
    }

    private static IHost Build(Action<IServiceCollection> add, FullDisk? disk = null)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<ILoggerProvider>(disk ?? new FullDisk());
        builder.Services.AddQuorumMonitor(static settings => settings.Endpoint = Nowhere);
        add(builder.Services);
        return builder.Build();
    }

    private sealed class FullDisk(Action<EventId>? onLine = null) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => categoryName.StartsWith("Quorum.", StringComparison.Ordinal)
            ? this
            : NullLogger.Instance;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            onLine?.Invoke(eventId);
            throw new IOException("No space left on device");
        }

        public void Dispose()
        {
        }
    }

    private sealed class QuorateJob(IQuorumMonitor monitor, Func<CancellationToken, Task> work)
        : QuorateBackgroundService(monitor, new() { Grace = Wait.Bound })
    {
        protected override Task ExecuteWhileQuorateAsync(CancellationToken quorumLost) => work(quorumLost);
    }

    private sealed class LeaderJob(ILeaderElection election, Func<CancellationToken, Task> work, TimeSpan? grace = null)
        : LeaderBackgroundService(election, new() { Grace = grace ?? Wait.Bound })
    {
        protected override Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost) => work(lost);
    }
}
