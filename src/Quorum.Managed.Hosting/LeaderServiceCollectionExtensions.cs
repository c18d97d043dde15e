using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Quorum.Managed.Hosting;

/// <summary>
/// Provides extension methods that register a <see cref="LeaderElection"/>, which the host then starts and stops.
/// </summary>
public static class LeaderServiceCollectionExtensions
{
    /// <summary>
    /// Registers a leader election as a singleton that you can inject as <see cref="ILeaderElection"/>. The host starts
    /// and stops the election.
    /// </summary>
    /// <remarks>
    /// <para>
    /// On its own, a registered election only observes who leads. To make this process a candidate for leadership, add
    /// a <see cref="LeaderBackgroundService"/> or call <see cref="ILeaderElection.RunWhileLeaderAsync"/>. When the host
    /// stops, this process gives up leadership.
    /// </para>
    /// <para>
    /// If you register several elections, inject each one by its name, as in
    /// <c>[FromKeyedServices("NAME")] ILeaderElection election</c>. If a service lacks that attribute, the host does
    /// not start.
    /// </para>
    /// <para>
    /// If a test registers a <c>FakeLeaderElection</c> as <see cref="ILeaderElection"/>, with or without the key, the
    /// fake takes the place of this election, which then never connects to corosync.
    /// </para>
    /// </remarks>
    /// <param name="services">The service collection to add the election to.</param>
    /// <param name="name">
    /// The name of the election, which must be the same in all processes that take part. It is case-sensitive and has 1
    /// to 64 characters, which can be ASCII letters, digits, <c>_</c> and <c>-</c>. If Pacemaker chooses the leader,
    /// use the name of the Pacemaker resource, or its <c>name</c> parameter if that is set.
    /// </param>
    /// <param name="configure">
    /// A delegate that configures the settings, or <see langword="null"/> to use the defaults.
    /// </param>
    /// <returns>The same service collection, so that calls can be chained.</returns>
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

    /// <summary>
    /// Registers a leader election as a singleton that you can inject as <see cref="ILeaderElection"/>, and reads its
    /// settings from configuration. The host starts and stops the election.
    /// </summary>
    /// <remarks>
    /// The configuration is read when the host starts, so later changes require a restart. To learn how a process
    /// becomes a candidate for leadership, and how to use several elections, see
    /// <see cref="AddLeaderElection(IServiceCollection, string, Action{LeaderElectionSettings})"/>.
    /// </remarks>
    /// <param name="services">The service collection to add the election to.</param>
    /// <param name="name">
    /// The name of the election, which must be the same in all processes that take part. It is case-sensitive and has 1
    /// to 64 characters, which can be ASCII letters, digits, <c>_</c> and <c>-</c>. If Pacemaker chooses the leader,
    /// use the name of the Pacemaker resource, or its <c>name</c> parameter if that is set.
    /// </param>
    /// <param name="configuration">
    /// The configuration section that contains the <see cref="LeaderElectionSettings"/>, for example
    /// <c>builder.Configuration.GetSection("Billing")</c>.
    /// </param>
    /// <returns>The same service collection, so that calls can be chained.</returns>
    /// <exception cref="ArgumentException">The name is not valid.</exception>
    public static IServiceCollection AddLeaderElection(
        this IServiceCollection services, string name, IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        Add(services, name).Read(configuration);
        return services;
    }

    internal static ILeaderElection FakeOrRealElection(IServiceProvider provider, string name) =>
        provider.GetRequiredService<RegisteredFakes>().FindElection(name)
        ?? provider.GetRequiredKeyedService<LeaderElection>(name);

    private static OptionsBuilder<LeaderElectionSettings> Add(IServiceCollection services, string name)
    {
        ArgumentNullException.ThrowIfNull(services);
        LeaderElection.CheckName(name);
        MissingKeys.AddTo(services);
        UnreadSettings.AddTo(services);
        ServiceHost.AddTo(services);
        services.TryAddSingleton<StartSettings<LeaderElectionSettings>>();
        services.TryAddEnumerable(
            ServiceDescriptor.Singleton<IValidateOptions<LeaderElectionSettings>, LeaderElectionSettingsValidator>());
        if (!services.Any(known => known.ServiceType == typeof(LeaderElection) && Equals(known.ServiceKey, name)))
        {
            services.AddKeyedSingleton(name, static (provider, key) => Create(provider, (string)key!));
            services.TryAdd(
                new RegisteredFakes.Own(typeof(ILeaderElection), name, provider => FakeOrRealElection(provider, name)));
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
        LeaderElectionOptions options =
            provider.GetRequiredService<StartSettings<LeaderElectionSettings>>().Get(name).ToOptions(Report);
        if (provider.GetRequiredService<RegisteredFakes>().FindElection(name) is not null)
        {
            options = options with { Connection = options.Connection with { Endpoint = RegisteredFakes.Nowhere } };
        }

        return new LeaderElection(name, options, RegisteredClock.Choose(provider, name, logger));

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
    : LifetimeService(services, election)
{
    private readonly LeaderElection _election = election;
    private readonly bool _isReplaced =
        services.GetRequiredService<RegisteredFakes>().FindElection(election.Name) is not null;

    public override TimeSpan ExitDelay { get; } =
        services.GetRequiredService<StartSettings<LeaderElectionSettings>>().Get(election.Name).ExitDelay;

    public override bool HasNameOf(object owner) =>
        string.Equals((owner as ILeaderElection)?.Name, _election.Name, StringComparison.Ordinal);

    // A service that was registered before its election starts first, and what it causes must be logged too.
    public override Task StartingAsync(CancellationToken cancellationToken)
    {
        _election.Changed += OnChanged;
        _election.Status.FailureChanged += OnError;
        _election.Status.ObservingFailed += OnObservingFailed;
        _election.Status.Idled += OnIdled;
        _election.Status.Warned += OnWarned;
        return base.StartingAsync(cancellationToken);
    }

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        if (!_isReplaced)
        {
            _election.Start();
        }

        return Task.CompletedTask;
    }

    public override async Task StoppedAsync(CancellationToken cancellationToken)
    {
        // A disposed election knows no leader, but that does not mean that nobody leads.
        _election.Changed -= OnChanged;
        await _election.DisposeAsync().ConfigureAwait(false);
    }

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

    private void OnObservingFailed(Exception error) => logger.CannotObserve(_election.Name, error.Message);

    private void OnError(Exception? error)
    {
        if (error is not null && _election.Status.TryClaimReport(error))
        {
            logger.CannotLead(_election.Name, error.Message);
        }
    }
}
