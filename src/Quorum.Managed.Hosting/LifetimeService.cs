using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Quorum.Managed.Hosting;

// Starts and stops a monitor or an election with the host. It stops after all other services, because their work still
// uses the monitor or election.
internal abstract class LifetimeService : IHostedLifecycleService
{
    private readonly IServiceProvider _services;

    protected LifetimeService(IServiceProvider services, object owner)
    {
        _services = services;
        Owner = owner;
        services.GetRequiredService<ServiceHost>().Add(this);
    }

    // The monitor or the election.
    public object Owner { get; }

    public abstract TimeSpan ExitDelay { get; }

    // Several monitors can have one name.
    public abstract bool HasNameOf(object owner);

    // The host calls this before it starts any service.
    public virtual Task StartingAsync(CancellationToken cancellationToken)
    {
        _services.GetRequiredService<ServiceHost>().IsRunning = true;
        _services.GetRequiredService<MissingKeys>().CheckOnce();
        _services.GetRequiredService<UnreadSettings>().WarnOnce();
        return Task.CompletedTask;
    }

    public abstract Task StartAsync(CancellationToken cancellationToken);

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public abstract Task StoppedAsync(CancellationToken cancellationToken);
}
