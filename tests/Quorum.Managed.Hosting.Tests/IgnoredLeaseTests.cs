using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Quorum.Managed.Testing;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>A host does not start if it was asked for a lease or strict work that its monitor lacks.</summary>
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class IgnoredLeaseTests
{
    private const string Nowhere = "abstract:quorum-without-daemon";

    private static readonly QuorumMonitorOptions Live =
        new() { Connection = new() { Endpoint = QuorumEndpoint.Parse(Nowhere) } };

    private static readonly QuorumMonitorOptions Leased = Live with { Assurance = QuorumAssurance.Leased };

    private readonly HostApplicationBuilder _builder = Host.CreateEmptyApplicationBuilder(null);

    private IServiceCollection Services => _builder.Services;

    private ConfigurationManager Keys => _builder.Configuration;

    [Test]
    public Task Near_miss_is_refused(
        [Values("Quorum:Assurence", "Qourum:Assurance", "QUORUM_ASSURANCE", "Quorum:Assurance:0", "Quorum:A:Assurance")]
        string key,
        [Values] bool passesSection)
    {
        Keys[key] = " leased";
        _ = passesSection ? Services.AddQuorumMonitor(Keys.GetSection("Quorum")) : Services.AddQuorumMonitor();
        return AssertRefusedAsync(key);
    }

    [Test]
    public Task Section_that_the_monitor_was_not_given_is_refused([Values(null, "Other")] string? section)
    {
        Keys["Quorum:Assurance"] = "Leased";
        Services.AddQuorumMonitor(section is null ? Keys : Keys.GetSection(section));
        return AssertRefusedAsync("Quorum:Assurance");
    }

    [Test]
    public Task Near_miss_is_refused_although_another_monitor_has_a_lease()
    {
        (Keys["East:Asurance"], Keys["West:Assurance"]) = ("Leased", "Leased");
        Services.AddKeyedQuorumMonitor("east", Keys.GetSection("East"));
        Services.AddKeyedQuorumMonitor("west", Keys.GetSection("West"));
        return AssertRefusedAsync("East:Asurance");
    }

    [TestCase("object", "QuorumMonitorOptions")]
    [TestCase("keyed object", "QuorumMonitorOptions")]
    [TestCase("factory", "QuorumMonitorOptions")]
    [TestCase("wrapped object", "QuorumMonitorOptions")]
    [TestCase("bound", "QuorumMonitorOptions")]
    [TestCase("settings object", "QuorumMonitorSettings")]
    [TestCase("settings of another name", "QuorumMonitorSettings")]
    [TestCase("settings beside a monitor of the program", "QuorumMonitorSettings")]
    public Task Registration_that_nothing_reads_is_refused(string way, string named)
    {
        Keys["Mine:Assurance"] = "Leased";
        _ = way switch
        {
            "object" => Services.AddSingleton(Leased),
            "keyed object" => Services.AddKeyedSingleton("east", Leased),
            "factory" => Services.AddSingleton(static _ => Leased),
            "wrapped object" => Services.AddSingleton(Options.Create(Leased)),
            "bound" => Services.Configure<QuorumMonitorOptions>(Keys.GetSection("Mine")),
            "settings object" => Services.AddSingleton(new QuorumMonitorSettings { Assurance = Leased.Assurance }),
            "settings of another name" => Services.Configure<QuorumMonitorSettings>("est", AskForLease),
            _ => Services.AddSingleton(static _ => new QuorumMonitor(Live)).AddQuorumMonitor(AskForLease),
        };
        Services.AddQuorumMonitor();
        return AssertRefusedAsync(named);
    }

    [TestCase("Quorum:Assurence", "Live")]
    [TestCase("Quorum:Contract", "Leased")]
    [TestCase("Cars:Assurance", "Leased")]
    [TestCase("Quorum:_Assurance", "Leased")]
    public Task Key_that_asks_for_no_lease_lets_the_host_start(string key, string value)
    {
        Keys[key] = value;
        Services.AddQuorumMonitor(Keys.GetSection("Quorum"));
        return RunAsync();
    }

    [Test]
    public Task Monitor_that_has_a_lease_anyway_starts([Values("Quorum:Assurance", "Quorum:Assurence")] string key)
    {
        Keys[key] = "Leased";
        Services.AddSingleton(Leased).AddQuorumMonitor(AskForLease);
        return RunAsync();
    }

    [Test]
    public Task Key_that_the_program_reads_for_another_monitor_lets_the_host_start()
    {
        Keys["Quorum:East:Assurance"] = "Leased";
        Services.AddQuorumMonitor(Keys.GetSection("Quorum")).AddKeyedQuorumMonitor("east", AskForLease);
        return RunAsync();
    }

    [Test]
    public Task Key_that_is_read_and_then_overridden_lets_the_host_start()
    {
        Keys["Quorum:Assurance"] = "Leased";
        Services.AddQuorumMonitor(Keys.GetSection("Quorum"));
        Services.AddQuorumMonitor(static settings => settings.Assurance = QuorumAssurance.Live);
        return RunAsync();
    }

    [Test]
    public Task Host_without_a_monitor_starts()
    {
        Keys["Quorum:Assurance"] = "Leased";
        Services.AddSingleton(Leased).AddLeaderElection("billing", static settings => settings.Endpoint = Nowhere);
        return RunAsync();
    }

    [Test]
    public Task Options_that_the_program_takes_let_the_host_start(
        [Values("constructor", "factory", "monitor")] string way)
    {
        Services.AddQuorumMonitor().AddSingleton(Leased);
        _ = way switch
        {
            "constructor" => Services.AddSingleton<Reader>(),
            "factory" => Services.AddSingleton(static _ => new Reader(Leased)),
            _ => Services.AddKeyedSingleton<IQuorumMonitor>("mine", static (_, _) => new QuorumMonitor(Leased)),
        };
        return RunAsync();
    }

    [Test]
    public Task Strict_beside_a_live_monitor_is_refused([Values("true", " True", "yes", "1")] string value)
    {
        (Keys["Quorum:Strict"], Keys["Quorum:Assurance"]) = (value, "Live");
        Services.AddQuorumMonitor(Keys.GetSection("Quorum"));
        AddService(isStrict: null);
        return AssertRefusedAsync("Quorum:Strict");
    }

    [Test]
    public Task Strict_without_any_lease_is_refused([Values] bool passesSection)
    {
        Keys["Quorum:Strict"] = "true";
        _ = passesSection ? Services.AddQuorumMonitor(Keys.GetSection("Quorum")) : Services.AddQuorumMonitor();
        return AssertRefusedAsync("Quorum:Strict");
    }

    [Test]
    public Task Strict_is_refused_although_another_monitor_has_strict_work()
    {
        Keys["East:Strict"] = "true";
        Services.AddKeyedQuorumMonitor("east", Keys.GetSection("East")).AddKeyedQuorumMonitor("west", AskForLease);
        AddService(isStrict: false, "east");
        AddService(isStrict: true, "west");
        return AssertRefusedAsync("East:Strict");
    }

    [TestCase("false", false)]
    [TestCase("true", true)]
    [TestCase("true", true, false)]
    [TestCase("true", Description = "direct calls only")]
    public Task Strict_that_can_have_its_effect_lets_the_host_start(string value, params bool[] services)
    {
        (Keys["Quorum:Strict"], Keys["Quorum:Assurance"]) = (value, "Leased");
        Services.AddQuorumMonitor(Keys.GetSection("Quorum"));
        Array.ForEach(services, isStrict => AddService(isStrict));
        return RunAsync();
    }

    [Test]
    public Task Strict_beside_a_lease_and_a_service_without_options_lets_the_host_start()
    {
        (Keys["Quorum:Strict"], Keys["Quorum:Assurance"]) = ("true", "Leased");
        Services.AddQuorumMonitor(Keys.GetSection("Quorum"));
        AddService(isStrict: null);
        return RunAsync();
    }

    private static void AskForLease(QuorumMonitorSettings settings) => settings.Assurance = QuorumAssurance.Leased;

    private Task AssertRefusedAsync(string named) => Assert.ThatAsync(
        RunAsync, Throws.TypeOf<OptionsValidationException>().With.Message.Contains(named + " asks for a lease"));

    private void AddService(bool? isStrict, string? key = null) => Services.AddSingleton<IHostedService>(
        provider => new Idle(provider.GetRequiredKeyedService<IQuorumMonitor>(key), isStrict));

    private async Task RunAsync()
    {
        Services.ConfigureAll<QuorumMonitorSettings>(static settings => settings.Endpoint = Nowhere);
        using IHost host = _builder.Build();
        await host.StartAsync();
        await host.StopAsync();
    }

    private sealed record Reader(QuorumMonitorOptions Options);

    private sealed class Idle(IQuorumMonitor monitor, bool? isStrict)
        : QuorateBackgroundService(monitor, new() { Strict = isStrict })
    {
        protected override Task ExecuteWhileQuorateAsync(CancellationToken quorumLost) => Task.CompletedTask;
    }
}
