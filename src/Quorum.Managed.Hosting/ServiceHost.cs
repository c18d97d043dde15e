using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Quorum.Managed.Hosting;

// What a service needs of its host. Watchers: the host's monitors and elections.
internal sealed record ServiceHost(
    IHostApplicationLifetime Lifetime, HostOptionsReader Options, WatcherService[] Watchers, ILogger Logger)
{
    public static readonly TimeSpan DefaultExitDelay = TimeSpan.FromSeconds(1);

    public static void CheckExitDelay(TimeSpan delay)
    {
        if (delay != Timeout.InfiniteTimeSpan && (delay < TimeSpan.Zero || delay > TimeSpan.FromDays(1)))
        {
            throw new ArgumentException("ExitDelay must be between zero and a day, or never.");
        }
    }

    // Sets ConditionalWork.Host in all services that have such work. Call it before any service starts.
    public static void Attach(IServiceProvider services)
    {
        IHostedService[] all = [.. services.GetServices<IHostedService>()];
        WatcherService[] watchers = [.. all.OfType<WatcherService>()];
        foreach (IConditionalService service in all.OfType<IConditionalService>())
        {
            service.Work.Host = new ServiceHost(
                services.GetRequiredService<IHostApplicationLifetime>(),
                new HostOptionsReader(services),
                watchers,
                services.GetRequiredService<ILoggerFactory>().CreateLogger(service.GetType()));
        }
    }

    // The setting of the monitor or the election that runs the work, whatever wrapper the service has around it. If the
    // program has created that object itself, it has no settings, and gets those of the host's with the same name.
    public TimeSpan ExitDelayOf(PeriodWork work)
    {
        WatcherService? watcher = Array.Find(Watchers, each => each.Runs(work.Owner))
            ?? Array.Find(Watchers, each => each.HasNameOf(work.Owner));
        return watcher?.ExitDelay ?? DefaultExitDelay;
    }
}
