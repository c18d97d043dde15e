using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Options;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>Settings as people type them. What they typed is what holds, or the log or an error names it.</summary>
public sealed class TypedSettingsTests
{
    private const string Nowhere = "abstract:quorum-without-daemon";

    [TestCase("Quorum:Asurance", "Quorum:Assurance")]
    [TestCase("Quorum:Assurences", "Quorum:Assurance")]
    [TestCase("Quorum:max-stalenes", "Quorum:MaxStaleness")]
    [TestCase("Quorum:Connection:MaxMessageSize", "Quorum:MaxMessageSize")]
    [TestCase("Quorum:Assurance:0", "Quorum:Assurance")]
    [TestCase("Quorum_Assurance", "Quorum__Assurance")]
    [TestCase("Quorum:Restart", null)]
    public async Task Key_that_is_no_setting_is_logged_and_the_host_starts(string key, string? meant)
    {
        string[] warnings = await StartAsync([(key, "None"), ("Quorum:Endpoint", Nowhere)], AddMonitor);
        Assert.That(warnings, Has.Length.EqualTo(1));
        Assert.That(warnings[0], Does.StartWith(key + " ").And.Contains(meant is null ? "Settings" : $"mean {meant}?"));
    }

    [TestCase("Quorum://MaxStaleness")]
    [TestCase("Quorum:_ReconnectDelay")]
    [TestCase("Quorum:#Name")]
    [TestCase("Quorum:")]
    [TestCase("Quorum:AdditionalTrustedUids://")]
    [TestCase("//Quorum:MaxStaleness")]
    [TestCase("_Quorum_Assurance")]
    public async Task Key_that_is_commented_out_is_left_alone(string key) =>
        Assert.That(await StartAsync([(key, "5s")], AddMonitor), Is.Empty);

    [Test]
    public async Task List_or_section_in_place_of_a_value_is_logged([Values("0", "Seconds")] string child) =>
        Assert.That(
            await StartAsync([("Quorum:ConnectTimeout:" + child, "2"), ("Quorum:Endpoint", Nowhere)], AddMonitor),
            Has.Exactly(1).Items.And.All.Contains("Quorum:ConnectTimeout? It takes a single value"));

    [Test]
    public void ConnectTimeout_can_be_as_long_as_its_refusal_says() =>
        Assert.That(Read(("Quorum:ConnectTimeout", "1.00:00:00")).ConnectTimeout, Is.EqualTo(TimeSpan.FromDays(1)));

    [Test]
    public async Task Mistyped_section_is_logged()
    {
        string[] warnings = await StartAsync([("Qourum:Assurance", "None"), ("Work:Name", "x")], AddMonitor);
        Assert.That(warnings, Has.Length.EqualTo(1));
        Assert.That(warnings[0], Does.Contain("Qourum:Assurance").And.Contains("mean Quorum:Assurance?"));
    }

    // Each listing reads all keys, so a listing for each key takes quadratic time.
    [TestCase("Quorum", "Tenants:{0}:Name")]
    [TestCase("Quorum", "SERVICE_{0}_PORT")]
    [TestCase("Quorum", "Quorum:Tenants:{0}:Name")]
    [TestCase("Quorum", "Quorum:{0}:Name")]
    [TestCase("Quorum", "Quorums:{0}:Name")]
    [TestCase(null, "Tenants:{0}:Name")]
    [TestCase(null, "SERVICE_{0}_PORT")]
    public async Task More_keys_of_the_program_do_not_make_the_start_list_the_keys_more_often(
        string? section, string key)
    {
        Assert.That(await CountListingsAsync(400), Is.EqualTo(await CountListingsAsync(200)));

        async Task<int> CountListingsAsync(int keys)
        {
            CountedListings listings = new();
            _ = await StartAsync(
                [.. Enumerable.Range(0, keys).Select(each => (key.Replace("{0}", $"n{each}"), "value"))],
                builder =>
                {
                    ((IConfigurationBuilder)builder.Configuration).Add(listings);
                    builder.Services.AddQuorumMonitor(
                        section is null ? builder.Configuration : builder.Configuration.GetSection(section));
                    builder.Services.AddQuorumMonitor(static settings => settings.Endpoint = Nowhere);
                });
            return listings.Count;
        }
    }

    [Test]
    public async Task Mistyped_key_of_an_election_is_logged()
    {
        string[] warnings = await StartAsync(
            [("Billing:Sorce", "Pacemaker"), ("Billing:Endpoint", Nowhere)], AddElection);
        Assert.That(warnings, Has.Length.EqualTo(1));
        Assert.That(warnings[0], Does.Contain("Billing:Sorce").And.Contains("mean Billing:Source?"));
    }

    [Test]
    public async Task Section_of_a_monitor_and_an_election_is_read_by_both()
    {
        string[] warnings = await StartAsync(
            [
                ("Quorum:Endpoint", Nowhere), ("Quorum:Source", "Election"), ("Quorum:Assurance", "Leased"),
                ("Quorum:East:Endpoint", Nowhere), ("Quorum:AdditionalTrustedUids:0", "7"), ("Quorum://", "a comment"),
                ("QUORUM_ENDPOINT", Nowhere), ("PATH", "/bin"),
            ],
            static builder =>
            {
                AddMonitor(builder);
                IConfiguration section = builder.Configuration.GetSection("Quorum");
                builder.Services.AddLeaderElection("billing", section);
                builder.Services.AddKeyedQuorumMonitor("east", section.GetSection("East"));
            });
        Assert.That(warnings, Is.Empty);
    }

    [TestCase("2s", 2000)]
    [TestCase("500ms", 500)]
    [TestCase("1.5s\r", 1500)]
    [TestCase("2m", 120_000)]
    [TestCase("1h", 3_600_000)]
    [TestCase("00:00:02", 2000)]
    [TestCase("0:2:0", 120_000)]
    [TestCase("0.00:02", 120_000)]
    [TestCase("2 s", 2000)]
    [TestCase("2min", 120_000)]
    public void Time_is_read_as_on_the_command_line_and_as_before(string text, int milliseconds) =>
        Assert.That(
            Read(("Quorum:MaxStaleness", text)).MaxStaleness, Is.EqualTo(TimeSpan.FromMilliseconds(milliseconds)));

    [Test]
    public void Zero_is_accepted_in_each_spelling([Values("0", "0:00", "00:00:00", "0s", "0 ms")] string text) =>
        Assert.That(Read(("Quorum:LeaseMargin", text)).LeaseMargin, Is.EqualTo(TimeSpan.Zero));

    [TestCase("1000")]
    [TestCase("1000,1001", 1001)]
    [TestCase(" 1000, 1001 ", 1001)]
    public void Uids_need_no_brackets(string text, params int[] more) =>
        Assert.That(
            Read(("Quorum:AdditionalTrustedUids", text)).AdditionalTrustedUids,
            Is.EqualTo(more.Select(static uid => (uint)uid).Prepend(1000u)));

    [Test]
    public void Yes_is_true_and_an_empty_value_is_the_default()
    {
        QuorumMonitorSettings settings = Read(
            ("Quorum:IncludeVotes", "yes"), ("Quorum:FallBackToV0", "No"), ("Quorum:Endpoint", " "));
        Assert.That(
            (settings.IncludeVotes, settings.FallBackToV0, settings.Endpoint),
            Is.EqualTo((true, (bool?)false, "default")));
    }

    [TestCase("MaxStaleness", "2", "2s")]
    [TestCase("ConnectTimeout", "1", "write 1s")]
    [TestCase("ConnectTimeout", "-1", "cannot be negative")]
    [TestCase("ConnectTimeout", "25h", "at most a day")]
    [TestCase("MaxStaleness", "2h", "between 10 ms and one hour")]
    [TestCase("MaxStaleness", "0:30", "write 30s if you mean seconds, or 30m")]
    [TestCase("ReconnectMaxDelay", "01:00", "write 60s if you mean seconds, or 60m")]
    [TestCase("MaxStaleness", "soon", "2s")]
    [TestCase("Assurance", "Lease", "Leased")]
    [TestCase("IncludeVotes", "2", "true or false")]
    [TestCase("AdditionalTrustedUids", "corosync", "number")]
    public void Wrong_value_is_refused_with_its_place_and_a_right_one(string setting, string value, string right)
    {
        OptionsValidationException error =
            Assert.Throws<OptionsValidationException>(() => Read(("Quorum:" + setting, value)));
        Assert.That(error.Message, Does.Contain("Quorum").And.Contains(setting).And.Contains(right));
    }

    [TestCase("ConnectTimeout", "-1s")]
    [TestCase("ConnectTimeout", "1")]
    [TestCase("ConnectTimeout", "2")]
    [TestCase("SharedMemoryDirectory", "dev/shm")]
    public async Task Wrong_value_of_an_election_fails_the_start_like_that_of_a_monitor(string setting, string value)
    {
        OptionsValidationException? error = await Assert.ThrowsAsync<OptionsValidationException>(() => StartAsync(
            [("Billing:" + setting, value)], AddElection));
        Assert.That(error!.Message, Does.Contain("Billing"));
    }

    [Test]
    public async Task Start_is_logged_with_the_assurance()
    {
        FakeLogCollector logs = new();
        await StartAsync([("Quorum:Endpoint", Nowhere), ("Quorum:Assurance", "leased")], AddMonitor, logs);
        Assert.That(logs.GetSnapshot().Select(static line => line.Message), Has.Some.Contains("assurance Leased"));
    }

    private static void AddMonitor(HostApplicationBuilder builder) =>
        builder.Services.AddQuorumMonitor(builder.Configuration.GetSection("Quorum"));

    private static void AddElection(HostApplicationBuilder builder) =>
        builder.Services.AddLeaderElection("billing", builder.Configuration.GetSection("Billing"));

    private static QuorumMonitorSettings Read(params (string Key, string Value)[] settings)
    {
        using IHost host = Build(settings, AddMonitor, new FakeLogCollector());
        return host.Services.GetRequiredService<IOptions<QuorumMonitorSettings>>().Value;
    }

    // Returns the warnings about settings.
    private static async Task<string[]> StartAsync(
        (string Key, string Value)[] settings, Action<HostApplicationBuilder> add, FakeLogCollector? logs = null)
    {
        logs ??= new FakeLogCollector();
        using IHost host = Build(settings, add, logs);
        await host.StartAsync();
        await host.StopAsync();
        return [.. logs.GetSnapshot().Where(static line => line.Id.Id == 18).Select(static line => line.Message)];
    }

    private static IHost Build(
        (string Key, string Value)[] settings, Action<HostApplicationBuilder> add, FakeLogCollector logs)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(
            settings.Select(static setting => KeyValuePair.Create(setting.Key, (string?)setting.Value)));
        builder.Logging.AddProvider(new FakeLoggerProvider(logs));
        add(builder);
        return builder.Build();
    }

    private sealed class CountedListings : ConfigurationProvider, IConfigurationSource
    {
        public int Count { get; private set; }

        public IConfigurationProvider Build(IConfigurationBuilder builder) => this;

        public override IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath)
        {
            Count++;
            return earlierKeys;
        }
    }
}
