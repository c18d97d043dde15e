using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Quorum.Managed.Hosting;

/// <summary>Registers a <see cref="LeaderElection"/> that the host starts and stops.</summary>
public static class LeaderServiceCollectionExtensions
{
    /// <summary>Adds an election as a singleton.</summary>
    /// <remarks>
    /// Inject it as <see cref="ILeaderElection"/>. If a process takes part in several elections, inject each by name:
    /// <c>[FromKeyedServices("NAME")] ILeaderElection election</c>. A service without a key gets the first election,
    /// and the log warns of that. When the host stops, this process resigns.
    /// </remarks>
    /// <param name="services">The services.</param>
    /// <param name="name">The election's name. See <see cref="LeaderElection"/>.</param>
    /// <param name="configure">Sets the options; <see langword="null"/> for the defaults.</param>
    /// <returns>The services.</returns>
    /// <exception cref="ArgumentException">The name is not valid.</exception>
    public static IServiceCollection AddLeaderElection(
        this IServiceCollection services, string name, Action<LeaderElectionSettings>? configure = null)
    {
        OptionsBuilder<LeaderElectionSettings> settings = Add(services, name);
        if (configure is not null)
        {
            settings.Configure(configure);
        }

        return services;
    }

    /// <summary>Adds an election as a singleton with options from configuration.</summary>
    /// <remarks>
    /// See <see cref="AddLeaderElection(IServiceCollection, string, Action{LeaderElectionSettings})"/>. The
    /// configuration is read when the host starts. Later changes take effect at the next start.
    /// </remarks>
    /// <param name="services">The services.</param>
    /// <param name="name">The election's name. See <see cref="LeaderElection"/>.</param>
    /// <param name="configuration">The section, for example <c>builder.Configuration.GetSection("Billing")</c>.</param>
    /// <returns>The services.</returns>
    /// <exception cref="ArgumentException">The name is not valid.</exception>
    public static IServiceCollection AddLeaderElection(
        this IServiceCollection services, string name, IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        Add(services, name).Read(configuration);
        return services;
    }

    private static OptionsBuilder<LeaderElectionSettings> Add(IServiceCollection services, string name)
    {
        ArgumentNullException.ThrowIfNull(services);
        LeaderElection.CheckName(name);
        MissingKeys.AddTo(services);
        UnreadSettings.AddTo(services);
        ServiceHost.AddTo(services);
        services.TryAddSingleton<OptionsManager<LeaderElectionSettings>>();
        services.TryAddEnumerable(
            ServiceDescriptor.Singleton<IValidateOptions<LeaderElectionSettings>, LeaderElectionSettingsValidator>());
        if (!services.Any(known => known.ServiceType == typeof(LeaderElection) && Equals(known.ServiceKey, name)))
        {
            services.AddKeyedSingleton(name, static (provider, key) => Create(provider, (string)key!));
            services.AddKeyedSingleton<ILeaderElection>(
                name, static (provider, key) => provider.GetRequiredKeyedService<LeaderElection>(key));
            services.TryAdd(new MissingKeys.FirstElection(name));
            services.AddSingleton<IHostedService>(provider => new LeaderElectionService(
                provider.GetRequiredKeyedService<LeaderElection>(name),
                new SafeLogger(provider.GetRequiredService<ILogger<LeaderElection>>()),
                provider));
        }

        return services.AddOptions<LeaderElectionSettings>(name).ValidateOnStart();
    }

    private static LeaderElection Create(IServiceProvider provider, string name)
    {
        SafeLogger logger = new(provider.GetRequiredService<ILogger<LeaderElection>>());
        SettingsSection.WarnOfUnknownKeys<LeaderElectionSettings>(provider, name, logger);
        return new LeaderElection(
            name,
            provider.GetRequiredService<OptionsManager<LeaderElectionSettings>>().Get(name).ToOptions(Report),
            RegisteredClock.Choose(provider, name, logger));

        void Report(Exception error)
        {
            if (error is TokenNotSavedException)
            {
                logger.TokenNotSaved(name, error.Message);
            }
            else
            {
                logger.HandlerFailed(error);
            }
        }
    }
}

// Follows the election while the host runs, and logs who leads.
internal sealed class LeaderElectionService(LeaderElection election, SafeLogger logger, IServiceProvider services)
    : WatcherService(services, election)
{
    private readonly LeaderElection _election = election;

    public override TimeSpan ExitDelay { get; } =
        services.GetRequiredService<OptionsManager<LeaderElectionSettings>>().Get(election.Name).ExitDelay;

    public override bool HasNameOf(object owner) =>
        string.Equals((owner as ILeaderElection)?.Name, _election.Name, StringComparison.Ordinal);

    // A service that was registered before its election starts first, and what it causes must be logged too.
    public override Task StartingAsync(CancellationToken cancellationToken)
    {
        _election.Changed += OnChanged;
        _election.Status.FailureChanged += OnError;
        _election.Status.Idled += OnIdled;
        _election.Status.Warned += OnWarned;
        return base.StartingAsync(cancellationToken);
    }

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        _election.Start();
        return Task.CompletedTask;
    }

    public override async Task StoppedAsync(CancellationToken cancellationToken) =>
        await _election.DisposeAsync().ConfigureAwait(false);

    private void OnChanged(object? sender, LeaderInfo? leader)
    {
        if (leader is null)
        {
            logger.NobodyLeads(_election.Name);
        }
        else if (leader.Value is null)
        {
            logger.LeadsWithoutValue(leader.NodeName ?? leader.NodeId.ToString(), _election.Name);
        }
        else
        {
            logger.Leads(leader.NodeName ?? leader.NodeId.ToString(), _election.Name, leader.Value);
        }
    }

    private void OnWarned(string advice) => logger.DoubtfulSetting(_election.Name, advice);

    private void OnIdled(IdleReason why)
    {
        if (why.HasLed)
        {
            logger.TermEnded(_election.Name, why.Text);
        }
        else
        {
            logger.WaitsForTerm(_election.Name, why.Text);
        }
    }

    private void OnError(Exception? error)
    {
        if (error is not null)
        {
            logger.CannotLead(_election.Name, error.Message);
        }
    }
}
