using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Options;
using Quorum.Managed.Testing;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>A host warns of settings that the program has registered, and that nothing reads.</summary>
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class UnreadSettingsTests
{
    private const string Nowhere = "abstract:quorum-without-daemon";

    private readonly HostApplicationBuilder _builder = Host.CreateEmptyApplicationBuilder(null);

    public enum Way
    {
        Configure,
        PostConfigure,
        Bind,
        BindConfiguration,
        PostConfigureWithServices,
    }

    private IServiceCollection Services => _builder.Services;

    private IConfiguration Section => _builder.Configuration.GetSection("Mine");

    [Test]
    public async Task Options_of_a_monitor_are_warned_of_once_and_not_applied([Values] Way way)
    {
        _builder.Configuration.AddInMemoryCollection([new("Mine:Assurance", "None")]);
        Register<QuorumMonitorOptions>(way);
        Services.AddOptions<QuorumMonitorOptions>().ValidateOnStart();
        Services.AddQuorumMonitor().AddLeaderElection("billing");
        string[] warnings = await RunAsync(static services =>
            Assert.That(services.GetRequiredService<QuorumMonitor>().Assurance, Is.EqualTo(QuorumAssurance.Live)));
        Assert.That(warnings, Is.EqualTo(
        [
            "QuorumMonitorOptions is registered but has no effect, unless your own code reads it. "
            + "Call Configure<QuorumMonitorSettings>(...) instead.",
        ]));
    }

    [Test]
    public async Task Settings_of_no_election_are_warned_of(
        [Values] Way way, [Values("", "biling", "Billing")] string name)
    {
        Services.AddLeaderElection("billing");
        Register<LeaderElectionSettings>(way, name);
        Register<LeaderElectionSettings>(way, name);
        await AssertWarningAsync(
            name is "" ? "without a name" : $"named \"{name}\"", "Configure<LeaderElectionSettings>(\"billing\", ...)");
    }

    [Test]
    public async Task Settings_of_no_monitor_are_warned_of([Values("", "est")] string name)
    {
        Services.AddKeyedQuorumMonitor("east").AddKeyedQuorumMonitor("west");
        Register<QuorumMonitorSettings>(Way.Configure, name);
        await AssertWarningAsync("(\"east\", ...) or Configure<QuorumMonitorSettings>(\"west\", ...)");
    }

    [Test]
    public async Task Settings_of_a_monitor_do_not_reach_an_election()
    {
        Services.AddLeaderElection("billing").Configure<QuorumMonitorSettings>(Section);
        await AssertWarningAsync("QuorumMonitorSettings without", "Configure<LeaderElectionSettings>(\"billing\"");
    }

    [Test]
    public async Task Class_that_configures_without_a_name_is_warned_of()
    {
        Services.AddLeaderElection("billing").ConfigureOptions<Unnamed>();
        await AssertWarningAsync("LeaderElectionSettings without a name");
    }

    [Test]
    public async Task Objects_in_the_container_are_warned_of()
    {
        Services.AddQuorumMonitor().AddLeaderElection("billing");
        Services.AddSingleton(new QuorumMonitorOptions()).AddSingleton(Options.Create(new LeaderElectionSettings()));
        Assert.That(await RunAsync(), Has.Length.EqualTo(2));
    }

    [Test]
    public async Task Other_options_that_nobody_reads_are_warned_of()
    {
        Services.AddQuorumMonitor().AddLeaderElection("billing");
        Services.Configure<LeaderElectionOptions>("billing", Section);
        Services.Configure<RunWhileQuorateOptions>(Section).Configure<RunWhileLeaderOptions>(Section);
        Services.Configure<QuorumConnectionOptions>(Section).Configure<CorosyncConnectionOptions>(Section);
        Assert.That(await RunAsync(), Has.Length.EqualTo(5).And.Unique);
    }

    [Test]
    public async Task Settings_that_the_host_reads_get_no_warning([Values] Way way)
    {
        Register<QuorumMonitorSettings>(way);
        Register<QuorumMonitorSettings>(way, "east");
        Services.AddQuorumMonitor(Section).AddKeyedQuorumMonitor("east").AddLeaderElection("billing", Section);
        Register<LeaderElectionSettings>(way, "billing");
        Services.PostConfigureAll<LeaderElectionSettings>(static _ => { }).ConfigureOptions<Named>();
        Assert.That(await RunAsync(), Is.Empty);
    }

    [Test]
    public async Task Options_that_the_program_reads_get_no_warning()
    {
        Services.AddQuorumMonitor();
        Services.Configure<QuorumMonitorOptions>(Section).AddScoped<Reader<IOptionsSnapshot<QuorumMonitorOptions>>>();
        Services.Configure<RunWhileLeaderOptions>(Section).AddSingleton<Reader<IOptions<RunWhileLeaderOptions>>>();
        Services.Configure<RunWhileQuorateOptions>(Section).AddHostedService(static services => new Job(
            services.GetRequiredService<IQuorumMonitor>(),
            services.GetRequiredService<IOptions<RunWhileQuorateOptions>>().Value));
        Services.Configure<QuorumConnectionOptions>(Section).AddSingleton(static services =>
            QuorumConnection.Connect(services.GetRequiredService<IOptions<QuorumConnectionOptions>>().Value));
        Assert.That(await RunAsync(), Is.Empty);
    }

    [Test]
    public async Task Options_of_a_monitor_that_the_program_creates_get_no_warning()
    {
        Services.AddSingleton(
            new QuorumMonitorOptions { Connection = new() { Endpoint = QuorumEndpoint.Parse(Nowhere) } });
        Services.AddSingleton(static all => new QuorumMonitor(all.GetRequiredService<QuorumMonitorOptions>()));
        Services.AddQuorumMonitor();
        Assert.That(await RunAsync(), Is.Empty);
    }

    // The health check reads them.
    [Test]
    public async Task Settings_of_a_fake_monitor_get_no_warning()
    {
        Services.AddLeaderElection("billing").AddSingleton<IQuorumMonitor>(static _ => new FakeQuorumMonitor());
        Services.Configure<QuorumMonitorSettings>(Section);
        Assert.That(await RunAsync(), Is.Empty);
    }

    [Test]
    public async Task Unused_registration_that_cannot_be_resolved_does_not_stop_the_host()
    {
        Services.AddQuorumMonitor().AddOptions<LeaderElectionSettings>().Configure<Job>(static (_, _) => { });
        Assert.That(await RunAsync(), Is.Empty);
    }

    [TestCase(TypeArgs = [typeof(RunWhileQuorateOptions)])]
    [TestCase(TypeArgs = [typeof(RunWhileLeaderOptions)])]
    [TestCase(TypeArgs = [typeof(QuorumConnectionOptions)])]
    [TestCase(TypeArgs = [typeof(CorosyncConnectionOptions)])]
    public async Task Validator_that_the_program_adds_with_TryAdd_runs<T>()
        where T : class
    {
        Services.AddQuorumMonitor().AddLeaderElection("billing");
        Services.TryAddSingleton<IValidateOptions<T>>(new ValidateOptions<T>("", static _ => false, "refused"));
        Services.AddOptions<T>().ValidateOnStart();
        await Assert.ThatAsync(() => RunAsync(), Throws.TypeOf<OptionsValidationException>());
    }

    [Test]
    public async Task Step_that_the_program_adds_with_TryAdd_makes_its_work_strict()
    {
        _builder.Configuration.AddInMemoryCollection([new("Mine:Strict", "true")]);
        Services.AddQuorumMonitor().AddLeaderElection("billing");
        Services.TryAddSingleton<IPostConfigureOptions<RunWhileQuorateOptions>>(
            new PostConfigureOptions<RunWhileQuorateOptions>("", Section.Bind));
        await RunAsync(static services =>
            Assert.That(services.GetRequiredService<IOptions<RunWhileQuorateOptions>>().Value.Strict, Is.True));
    }

    [Test]
    public async Task Options_that_are_only_validated_are_warned_of()
    {
        Services.AddQuorumMonitor().AddOptions<RunWhileQuorateOptions>().Bind(Section).ValidateOnStart();
        await AssertWarningAsync("RunWhileQuorateOptions is registered");
    }

    [Test]
    public async Task Factory_of_a_service_that_takes_other_options_does_not_hide_the_warning()
    {
        Services.AddQuorumMonitor();
        Services.Configure<RunWhileQuorateOptions>(Section).Configure<RunWhileLeaderOptions>(Section);
        Services.AddKeyedSingleton("mine", static (services, _) =>
            new Reader<RunWhileLeaderOptions>(services.GetRequiredService<IOptions<RunWhileLeaderOptions>>().Value));
        await AssertWarningAsync("RunWhileQuorateOptions is registered");
    }

    private void Register<T>(Way way, string name = "")
        where T : class => _ = way switch
        {
            Way.Configure => Services.Configure<T>(name, static _ => { }),
            Way.PostConfigure => Services.PostConfigure<T>(name, static _ => { }),
            Way.Bind => Services.AddOptions<T>(name).Bind(Section).Services,
            Way.BindConfiguration => Services.AddOptions<T>(name).BindConfiguration("Mine").Services,
            _ => Services.AddOptions<T>(name)
                .PostConfigure<IConfiguration, IHostEnvironment>(static (_, _, _) => { }).Services,
        };

    private async Task AssertWarningAsync(params string[] parts)
    {
        string[] warnings = await RunAsync();
        Assert.That(warnings, Has.Length.EqualTo(1));
        Array.ForEach(parts, part => Assert.That(warnings[0], Does.Contain(part)));
    }

    private async Task<string[]> RunAsync(Action<IServiceProvider>? use = null)
    {
        FakeLogCollector logs = new();
        _builder.Logging.AddProvider(new FakeLoggerProvider(logs));
        Services.ConfigureAll<LeaderElectionSettings>(static settings => settings.Endpoint = Nowhere);
        Services.ConfigureAll<QuorumMonitorSettings>(static settings => settings.Endpoint = Nowhere);
        using IHost host = _builder.Build();
        await host.StartAsync();
        use?.Invoke(host.Services);
        await host.StopAsync();
        return
        [
            .. logs.GetSnapshot()
                .Where(static line => line is { Level: LogLevel.Warning, Id: { Id: 18, Name: "UnknownSetting" } })
                .Select(static line => line.Message),
        ];
    }

    private sealed record Reader<T>(T Options);

    private class Unnamed : IConfigureOptions<LeaderElectionSettings>
    {
        public void Configure(LeaderElectionSettings options) => options.Source = LeaderSource.Pacemaker;
    }

    private sealed class Named : Unnamed, IConfigureNamedOptions<LeaderElectionSettings>
    {
        public void Configure(string? name, LeaderElectionSettings options) => Configure(options);
    }

    private sealed class Job(IQuorumMonitor monitor, RunWhileQuorateOptions options)
        : QuorateBackgroundService(monitor, options)
    {
        protected override Task ExecuteWhileQuorateAsync(CancellationToken quorumLost) => Task.CompletedTask;
    }
}
