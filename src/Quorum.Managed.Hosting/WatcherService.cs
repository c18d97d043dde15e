using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Quorum.Managed.Hosting;

// Starts and stops a monitor or an election with the host. It stops after all other services, because their work still
// uses the monitor or election.
internal abstract class WatcherService(IServiceProvider services) : IHostedLifecycleService
{
    public abstract TimeSpan ExitDelay { get; }

    // Whether it runs this monitor or election.
    public abstract bool Runs(object owner);

    // Several monitors can have one name.
    public abstract bool HasNameOf(object owner);

    // The host calls this before it starts any service.
    public virtual Task StartingAsync(CancellationToken cancellationToken)
    {
        ServiceHost.Attach(services);
        services.GetRequiredService<MissingKeys>().WarnOnce();
        return Task.CompletedTask;
    }

    public abstract Task StartAsync(CancellationToken cancellationToken);

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public abstract Task StoppedAsync(CancellationToken cancellationToken);
}
