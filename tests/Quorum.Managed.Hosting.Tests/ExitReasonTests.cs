using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>Whenever a background service sets a failing exit code, its log says why.</summary>
[NonParallelizable]
public sealed class ExitReasonTests : HostFixture
{
    public const string Argument = "--exit-reason";

    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(0.7);
    private static readonly TimeSpan LeastWait = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    [SetUp]
    [TearDown]
    public void ResetExitCode() => Environment.ExitCode = 0;

    // As when a web server has used up the ShutdownTimeout. If the service has not heard yet that its work is overdue,
    // Main would return before it does.
    [Test]
    public async Task Host_that_stops_without_waiting_for_overdue_work_says_so_once(
        [Values] bool leads, [Values] bool serviceHasHeard)
    {
        TaskCompletionSource batch = new();
        await using Job job = new(leads, Time, _ => batch.Task);
        using IHost host =
            Build(builder => WithHostClock(builder.Services).AddSingleton<IHostedService>(job.Service));
        using CancellationTokenSource shutdownTimeout = new();
        await host.StartAsync();
        await job.BeginAsync();
        Task stopping = host.StopAsync(shutdownTimeout.Token);
        await Wait.UntilAsync(() => Time.IsArmed(Grace, Grace), "the grace");
        Time.Advance(Grace);
        await Wait.ForAsync(job.IsOverdue.Task);
        if (serviceHasHeard)
        {
            job.MayHear.SetResult();
            await Wait.UntilAsync(() => job.Lines.Any(static line => line.Id == 20), "the wait for the work");
        }

        await shutdownTimeout.CancelAsync();
        Time.Advance(LeastWait);
        await Wait.ForAsync(stopping);

        Assert.That(job.Errors, Is.EqualTo(["StopAbandonsWork"]));
        Assert.That(Environment.ExitCode, Is.EqualTo(1));
        _ = job.MayHear.TrySetResult();
        await Wait.UntilAsync(() => Time.IsArmed(Interval, Interval), "the library's watch over the work");
        batch.SetResult();
        await Wait.ForAsync(job.Service.ExecuteTask!);
        Assert.That(job.Errors, Is.EqualTo(["StopAbandonsWork"]));
        Assert.That(job.Lines.Any(static line => line.Id == 20), Is.EqualTo(serviceHasHeard), "the host waits");
    }

    [Test]
    public async Task Work_can_save_its_state_although_ShutdownTimeout_is_used_up([Values] bool leads)
    {
        TaskCompletionSource save = new();
        await using Job job = new(leads, Time, _ => save.Task);
        job.MayHear.SetResult();
        using IHost host =
            Build(builder => WithHostClock(builder.Services).AddSingleton<IHostedService>(job.Service));
        await host.StartAsync();
        await job.BeginAsync();
        host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();

        Task stopping = job.Service.StopAsync(new CancellationToken(canceled: true));
        await Wait.UntilAsync(() => Time.IsArmed(Grace, Grace), "the grace");
        Time.Advance(LeastWait - Interval);
        await Wait.UntilAsync(() => job.Lines.Any(static line => line.Id == 20), "the wait for the work");
        Assert.That(stopping.IsCompleted, Is.False);

        save.SetResult();
        await Wait.ForAsync(stopping);
        await Wait.ForAsync(host.StopAsync());
        Assert.That(job.Errors, Is.Empty);
        Assert.That(Environment.ExitCode, Is.Zero);
    }

    // The end of the work ends its term. At a planned stop, the service must not take that for a loss.
    [Test]
    public async Task Overdue_work_that_ends_before_its_service_hears_of_it_fails_only_after_a_loss(
        [Values] bool isPlanned)
    {
        TaskCompletionSource batch = new();
        await using Job job = new(leads: true, Time, _ => batch.Task);
        using IHost host = Build(builder => builder.Services.AddSingleton<IHostedService>(job.Service));
        await host.StartAsync();
        await job.BeginAsync();
        Task stopping = isPlanned
            ? job.Service.StopAsync(CancellationToken.None)
            : Task.Run(() => job.Election.Follow());
        await Wait.UntilAsync(() => Time.IsArmed(Grace, Grace), "the grace");
        Time.Advance(Grace);
        await Wait.ForAsync(job.IsOverdue.Task);
        batch.SetResult();
        await Wait.UntilAsync(
            () => job.Election.Leader is null && job.Lines.Any(static line => line.Id == 9), "the end of the work");

        job.MayHear.SetResult();
        await Wait.ForAsync(stopping);
        Assert.That(
            await Wait.ForErrorAsync(job.Service.ExecuteTask!), isPlanned ? Is.Null : Is.TypeOf<TimeoutException>());
        Assert.That(job.Errors, isPlanned ? Is.Empty : Is.EqualTo(["ServiceFailed"]));
        Assert.That(Environment.ExitCode, Is.EqualTo(isPlanned ? 0 : 1));
    }

    [Test]
    public async Task Overdue_work_that_still_runs_fails_if_the_term_is_lost_during_a_planned_stop()
    {
        TaskCompletionSource batch = new();
        await using Job job = new(leads: true, Time, _ => batch.Task);
        using IHost host = Build(builder => builder.Services.AddSingleton<IHostedService>(job.Service));
        await host.StartAsync();
        await job.BeginAsync();
        Task stopping = job.Service.StopAsync(CancellationToken.None);
        await Wait.UntilAsync(() => Time.IsArmed(Grace, Grace), "the grace");
        Time.Advance(Grace);
        await Wait.ForAsync(job.IsOverdue.Task);
        job.Election.Follow();
        Time.Advance(Interval);

        job.MayHear.SetResult();
        await Wait.ForAsync(stopping);
        batch.SetResult();
        Assert.That(await Wait.ForErrorAsync(job.Service.ExecuteTask!), Is.TypeOf<TimeoutException>());
        Assert.That(job.Errors, Is.EqualTo(["CancelledWorkGoesOn"]));
        Assert.That(Environment.ExitCode, Is.EqualTo(1));
    }

    // Nobody awaits a service that the program has started, so no host logs its exception.
    [Test]
    public async Task Failure_of_a_service_without_a_host_is_logged([Values] bool leads)
    {
        FormatException error = new();
        await using Job job = new(leads, Time, _ => Task.FromException(error));
        await job.Service.StartAsync(CancellationToken.None);
        await job.BeginAsync();

        await Assert.ThatAsync(() => Wait.ForAsync(job.Service.ExecuteTask!), Throws.Exception.SameAs(error));
        Assert.That(Environment.ExitCode, Is.EqualTo(1));
        Assert.That(job.Errors, Is.EqualTo(["ServiceFailed"]));
        Assert.That(job.Lines[^1].Exception, Is.SameAs(error));
    }

    // A host that has begun to stop takes any OperationCanceledException for a clean end, and logs nothing.
    [Test]
    public async Task Timeout_of_the_work_before_the_stop_has_reached_its_service_is_logged([Values] bool leads)
    {
        TaskCompletionSource call = new();
        await using Job job = new(leads, Time, _ => call.Task);
        using IHost host = Build(builder => builder.Services.AddSingleton<IHostedService>(job.Service));
        await host.StartAsync();
        await job.BeginAsync();
        host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        call.SetException(new TaskCanceledException("The timeout of HttpClient has elapsed."));

        await Assert.ThatAsync(
            () => Wait.ForAsync(job.Service.ExecuteTask!), Throws.InstanceOf<OperationCanceledException>());
        Assert.That(Environment.ExitCode, Is.EqualTo(1));
        Assert.That(job.Errors, Is.EqualTo(["ServiceFailed"]));
    }

    [Test]
    public async Task Ordinary_stop_logs_no_error([Values] bool leads)
    {
        await using Job job = new(leads, Time, static lost => Task.Delay(Timeout.Infinite, lost));
        using IHost host = Build(builder => builder.Services.AddSingleton<IHostedService>(job.Service));
        await host.StartAsync();
        await job.BeginAsync();
        await Wait.ForAsync(host.StopAsync());

        Assert.That(job.Errors, Is.Empty);
        Assert.That(Environment.ExitCode, Is.Zero);
    }

    [Test]
    [Category(Lane.Slow)]
    public async Task Main_that_returns_between_the_exit_code_and_its_reason_waits_for_the_reason()
    {
        await using NodeProcess program =
            NodeProcess.Start(["dotnet", typeof(HungHost).Assembly.Location, Argument]);
        CommandResult end = await program.WaitAsync(Wait.Bound);
        Assert.That(end.Output, Does.Contain("has failed"), end.Error);
    }

    // The program's side. Its logger is so slow that it writes an error only when the process has begun to exit.
    internal static async Task PlayAsync()
    {
        TaskCompletionSource logs = new(TaskCreationOptions.RunContinuationsAsynchronously);
        FakeLogger logger = new(line =>
        {
            if (line.Contains("has failed", StringComparison.Ordinal))
            {
                logs.SetResult();
                _ = ThisProcess.Exiting.WaitHandle.WaitOne();
                Console.WriteLine(line);
            }
        });
        FakeQuorumMonitor monitor = new();
        monitor.SetQuorate();
        Quorate service = new(monitor, logger, static _ => throw new FormatException());
        await service.StartAsync(CancellationToken.None);
        _ = await Task.WhenAny(logs.Task, service.ExecuteTask!);
    }

    // A service of either kind, with a fake whose TimeoutException reaches the service only when the test allows it.
    private sealed class Job : IAsyncDisposable
    {
        private readonly FakeLogger _logger = new();
        private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly FakeQuorumMonitor _monitor;

        public Job(bool leads, TimeProvider time, Func<CancellationToken, Task> work)
        {
            _monitor = new(timeProvider: time);
            Election = new("billing", time);
            Service = leads
                ? new Leader(HeldTimeout.Around<ILeaderElection>(Election, HoldAsync), _logger, WorkAsync)
                : new Quorate(HeldTimeout.Around<IQuorumMonitor>(_monitor, HoldAsync), _logger, WorkAsync);

            Task WorkAsync(CancellationToken lost)
            {
                _started.SetResult();
                return work(lost);
            }
        }

        public FakeLeaderElection Election { get; }

        public BackgroundService Service { get; }

        public TaskCompletionSource IsOverdue { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource MayHear { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public IReadOnlyList<FakeLogRecord> Lines => _logger.Collector.GetSnapshot();

        public string?[] Errors =>
            [.. Lines.Where(static line => line.Level >= LogLevel.Error).Select(static line => line.Id.Name)];

        public Task BeginAsync()
        {
            _monitor.SetQuorate();
            Election.Lead();
            return Wait.ForAsync(_started.Task);
        }

        public ValueTask DisposeAsync()
        {
            Service.Dispose();
            _monitor.Dispose();
            return Election.DisposeAsync();
        }

        private async Task<bool> HoldAsync(Task<bool> call)
        {
            try
            {
                return await call;
            }
            catch (TimeoutException)
            {
                IsOverdue.SetResult();
                await MayHear.Task;
                throw;
            }
        }
    }

    // A wrapper of a monitor or an election, which passes each call that runs work through a function.
    [SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it.")]
    private class HeldTimeout : DispatchProxy
    {
        private object _inner = null!;
        private Func<Task<bool>, Task<bool>> _hold = null!;

        public static T Around<T>(T inner, Func<Task<bool>, Task<bool>> hold)
            where T : class
        {
            T wrapper = Create<T, HeldTimeout>();
            HeldTimeout self = (HeldTimeout)(object)wrapper;
            (self._inner, self._hold) = (inner, hold);
            return wrapper;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            object? result = targetMethod!.Invoke(_inner, args);
            return result is Task<bool> call ? _hold(call) : result;
        }
    }

    private sealed class Leader(ILeaderElection election, ILogger logger, Func<CancellationToken, Task> work)
        : LeaderBackgroundService(election, new() { Grace = Grace }, logger)
    {
        protected override Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost) => work(lost);
    }

    private sealed class Quorate(IQuorumMonitor monitor, ILogger logger, Func<CancellationToken, Task> work)
        : QuorateBackgroundService(monitor, new() { Grace = Grace }, logger)
    {
        protected override Task ExecuteWhileQuorateAsync(CancellationToken quorumLost) => work(quorumLost);
    }
}
