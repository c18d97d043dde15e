using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Quorum.Managed.Hosting;

namespace Quorum.Managed.Simulation.Tests;

// A program in the generic host, with a background service for each piece of work.
internal sealed class HostedProcess(World world, Node node, int number)
    : UserProcess(world, node, number), IHostLifetime
{
    public static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(8);

    private readonly TaskCompletionSource _stopping = new(TaskCreationOptions.RunContinuationsAsynchronously);

    Task IHostLifetime.WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostLifetime.StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected override async Task RunProgramAsync()
    {
        using IHost host = Build();
        Use(host.Services.GetService<QuorumMonitor>(), host.Services.GetKeyedService<LeaderElection>(ElectionName));
        await using CancellationTokenRegistration stop =
            host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.Register(Stop);
        await host.StartAsync();
        foreach ((BackgroundService service, Job job) in
            host.Services.GetServices<IHostedService>().OfType<BackgroundService>().Zip(Jobs))
        {
            Verdict.Watch(FollowAsync(service, job));
        }

        await _stopping.Task;
        await StopAsync(host).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Checker.Disposed(this);

        // A foreground thread of the work keeps some processes alive, so that only the library can end them.
        for (bool waits = Chance.OneIn(2); waits && Jobs.Exists(static job => job.Running is not null);)
        {
            await Job.PauseAsync(TimeSpan.FromSeconds(0.1), default);
        }
    }

    protected override void Stop()
    {
        base.Stop();
        _stopping.TrySetResult();
    }

    // The host would measure ShutdownTimeout with a real timer, which it sets at the beginning of the call.
    private static async Task StopAsync(IHost host)
    {
        HostOptions options = host.Services.GetRequiredService<IOptions<HostOptions>>().Value;
        using CancellationTokenSource timeout = new(ShutdownTimeout, TimeProvider.System);
        options.ShutdownTimeout = Timeout.InfiniteTimeSpan;
        Scheduler.IsAtomic = true;
        Task stopped = host.StopAsync(timeout.Token);
        options.ShutdownTimeout = ShutdownTimeout;
        await stopped;
    }

    private IHost Build()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        IServiceCollection services = builder.Services.AddSingleton<IHostLifetime>(this);
        services.Configure<HostOptions>(static options => options.ShutdownTimeout = ShutdownTimeout);
        if (MonitorOptions is { } monitor)
        {
            Job job = new(this, leads: false);
            Jobs.Add(job);
            services.AddQuorumMonitor(settings =>
                (settings.Assurance, settings.MaxStaleness, settings.SharedMemoryDirectory) =
                (monitor.Assurance, monitor.MaxStaleness, monitor.Connection.SharedMemoryDirectory));
            services.AddHostedService(provider => new Worker(provider.GetRequiredService<IQuorumMonitor>(), job));
        }

        if (ElectionOptions is { } election)
        {
            Job job = new(this, leads: true);
            Jobs.Add(job);
            services.AddLeaderElection(ElectionName, settings =>
                (settings.Source, settings.Value, settings.LeaseDuration, settings.SharedMemoryDirectory) =
                (election.Source, election.Value, election.LeaseDuration, election.Connection.SharedMemoryDirectory));
            services.AddHostedService(provider => new Leader(provider.GetRequiredService<ILeaderElection>(), job));
        }

        return builder.Build();
    }

    // This program has done its job when one of its services has.
    private async Task FollowAsync(BackgroundService service, Job job)
    {
        Task call = service.ExecuteTask!;
        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Exception? thrown = call.Exception?.InnerException;
        Exception? error = thrown ?? job.LoggedError;
        Checker.Require(thrown is not TimeoutException, $"overdue work makes the host of {this} throw");
        Checker.Require(thrown is not null || error is null || StoppingSince is not null, $"{this} does not stop");
        IsRefused |= error is MissingSourceException;
        HasFailed |= error is not (null or MissingSourceException);
        World.Checker.CallEnded(job, hasFinished: call.IsCompletedSuccessfully && StoppingSince is null, error);
        Stop();
    }

    private sealed class ErrorLog(Job job) : ILogger
    {
        // This event has only the message of its exception.
        private const int Refusal = 35;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Error;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter) =>
            job.LoggedError ??= eventId.Id == Refusal ? new MissingSourceException(ElectionName) : exception;
    }

    private sealed class Worker(IQuorumMonitor monitor, Job job)
        : QuorateBackgroundService(monitor, job.QuorateOptions, new ErrorLog(job))
    {
        protected override Task ExecuteWhileQuorateAsync(CancellationToken quorumLost) =>
            job.WorkAsync(null, quorumLost);
    }

    private sealed class Leader(ILeaderElection election, Job job)
        : LeaderBackgroundService(election, job.LeaderOptions, new ErrorLog(job))
    {
        protected override Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost) =>
            job.WorkAsync(term, lost);
    }
}
