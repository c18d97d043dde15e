using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Quorum.Managed.Hosting;

/// <summary>
/// Provides extension methods that register a <see cref="QuorumMonitor"/>, which the host then starts and stops.
/// </summary>
public static class QuorumServiceCollectionExtensions
{
    /// <summary>
    /// Registers a quorum monitor as a singleton that you can inject as <see cref="IQuorumMonitor"/>.
    /// </summary>
    /// <remarks>
    /// The monitor starts with the host, or earlier if your code calls a method that waits for quorum. It keeps running
    /// until all of the host's services have stopped, regardless of the order in which they were registered. If a test
    /// registers a <c>FakeQuorumMonitor</c> as <see cref="IQuorumMonitor"/>, this monitor never connects to corosync.
    /// </remarks>
    /// <param name="services">The service collection to add the monitor to.</param>
    /// <param name="configure">
    /// A delegate that configures the settings, or <see langword="null"/> to use the defaults.
    /// </param>
    /// <returns>The same service collection, so that calls can be chained.</returns>
    public static IServiceCollection AddQuorumMonitor(
        this IServiceCollection services, Action<QuorumMonitorSettings>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        OptionsBuilder<QuorumMonitorSettings> builder = services.AddOptions<QuorumMonitorSettings>();
        if (configure is not null)
        {
            builder.Configure(configure);
        }

        return Add(services);
    }

    /// <summary>
    /// Registers a quorum monitor as a singleton that you can inject as <see cref="IQuorumMonitor"/>, and reads its
    /// settings from configuration.
    /// </summary>
    /// <remarks>
    /// The configuration is read when the host starts, so later changes require a restart. To learn when the monitor
    /// starts and stops, see <see cref="AddQuorumMonitor(IServiceCollection, Action{QuorumMonitorSettings})"/>.
    /// </remarks>
    /// <param name="services">The service collection to add the monitor to.</param>
    /// <param name="configuration">
    /// The configuration section that contains the <see cref="QuorumMonitorSettings"/>, for example
    /// <c>builder.Configuration.GetSection("Quorum")</c>.
    /// </param>
    /// <returns>The same service collection, so that calls can be chained.</returns>
    public static IServiceCollection AddQuorumMonitor(this IServiceCollection services, IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(configuration);
        services.AddOptions<QuorumMonitorSettings>().Read(configuration);
        return Add(services);
    }

    /// <summary>
    /// Registers a quorum monitor as a keyed singleton, for a process that watches several clusters. Use one key for
    /// each cluster.
    /// </summary>
    /// <remarks>
    /// Inject the monitor with <c>[FromKeyedServices("KEY")] IQuorumMonitor monitor</c>. A second call with the same
    /// key does not add another monitor, but applies its settings to the existing one.
    /// </remarks>
    /// <param name="services">The service collection to add the monitor to.</param>
    /// <param name="serviceKey">
    /// The key under which the monitor is registered. It is also the monitor's name, unless you set
    /// <see cref="QuorumMonitorSettings.Name"/>.
    /// </param>
    /// <param name="configure">
    /// A delegate that configures the settings, such as the endpoint, or <see langword="null"/> to use the defaults.
    /// </param>
    /// <returns>The same service collection, so that calls can be chained.</returns>
    /// <exception cref="ArgumentException">The key is empty.</exception>
    public static IServiceCollection AddKeyedQuorumMonitor(
        this IServiceCollection services, string serviceKey, Action<QuorumMonitorSettings>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentException.ThrowIfNullOrEmpty(serviceKey);
        OptionsBuilder<QuorumMonitorSettings> builder = AddKeyedOptions(services, serviceKey);
        if (configure is not null)
        {
            builder.Configure(configure);
        }

        return Add(services, serviceKey);
    }

    /// <summary>
    /// Registers a quorum monitor as a keyed singleton, and reads its settings from configuration. If a process watches
    /// several clusters, use one key for each cluster.
    /// </summary>
    /// <remarks>
    /// Inject the monitor with <c>[FromKeyedServices("KEY")] IQuorumMonitor monitor</c>. A second call with the same
    /// key does not add another monitor, but applies its settings to the existing one.
    /// </remarks>
    /// <param name="services">The service collection to add the monitor to.</param>
    /// <param name="serviceKey">
    /// The key under which the monitor is registered. It is also the monitor's name, unless you set
    /// <see cref="QuorumMonitorSettings.Name"/>.
    /// </param>
    /// <param name="configuration">
    /// The configuration section that contains the <see cref="QuorumMonitorSettings"/>, for example
    /// <c>builder.Configuration.GetSection("Clusters:east")</c>.
    /// </param>
    /// <returns>The same service collection, so that calls can be chained.</returns>
    /// <exception cref="ArgumentException">The key is empty.</exception>
    public static IServiceCollection AddKeyedQuorumMonitor(
        this IServiceCollection services, string serviceKey, IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentException.ThrowIfNullOrEmpty(serviceKey);
        ArgumentNullException.ThrowIfNull(configuration);
        AddKeyedOptions(services, serviceKey).Read(configuration);
        return Add(services, serviceKey);
    }

    private static OptionsBuilder<QuorumMonitorSettings> AddKeyedOptions(IServiceCollection services, string key) =>
        services.AddOptions<QuorumMonitorSettings>(key).Configure(settings =>
        {
            // An earlier call with the same key may have set a name already, which must stay.
            if (string.Equals(settings.Name, new QuorumMonitorSettings().Name, StringComparison.Ordinal))
            {
                settings.Name = key;
            }
        });

    private static IServiceCollection Add(IServiceCollection services, string? key = null)
    {
        services.AddStartSettings();
        MissingKeys.AddTo(services);
        UnreadSettings.AddTo(services);
        IgnoredLease.AddTo(services);
        ServiceHost.AddTo(services);
        services.TryAddEnumerable(
            ServiceDescriptor.Singleton<IValidateOptions<QuorumMonitorSettings>, QuorumMonitorSettingsValidator>());
        services.TryAddSingleton(TimeProvider.System);
        if (key is null)
        {
            services.TryAddSingleton(static provider => Create(provider, key: null));
            services.TryAddEnumerable(ServiceDescriptor.Singleton<IHostedService, QuorumMonitorService>());
        }
        else if (!services.Any(known => known.ServiceType == typeof(QuorumMonitor) && Equals(known.ServiceKey, key)))
        {
            services.AddKeyedSingleton(key, static (provider, key) => Create(provider, (string)key!));
            services.AddSingleton<IHostedService>(provider => new QuorumMonitorService(
                provider.GetRequiredKeyedService<QuorumMonitor>(key),
                provider.GetRequiredService<ILogger<QuorumMonitor>>(),
                provider,
                key));
        }

        services.TryAdd(new RegisteredFakes.Own(
            typeof(IQuorumMonitor), key, provider => provider.GetRequiredKeyedService<QuorumMonitor>(key)));
        return services;
    }

    private static QuorumMonitor Create(IServiceProvider provider, string? key)
    {
        SafeLogger logger = new(provider.GetRequiredService<ILogger<QuorumMonitor>>());
        QuorumMonitorSettings settings = provider.GetStartSettings(key);
        SettingsSection.WarnOfUnknownKeys<QuorumMonitorSettings>(provider, key, logger);
        SettingsSection.WarnOfMergedMonitors(provider, key, settings, logger);
        QuorumMonitorOptions options = settings.ToOptions(error => logger.HandlerFailed(error));
        if (provider.GetRequiredService<RegisteredFakes>().ReplacesMonitor(key))
        {
            options = options with { Connection = options.Connection with { Endpoint = RegisteredFakes.Nowhere } };
        }

        QuorumMonitor monitor = new(options, RegisteredClock.Choose(provider, settings.Name, logger));
        monitor.StartInHost = new LoggedMonitor(monitor, logger).Start;

        // A host that stops without having started stops none of its services. A wait must not start its monitor then.
        _ = provider.GetService<IHostApplicationLifetime>()?.ApplicationStopped.Register(monitor.Dispose);
        return monitor;
    }
}
