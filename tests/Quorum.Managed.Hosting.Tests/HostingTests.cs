using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Reflection;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Options;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.Tests;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

public sealed class HostingTests : HostFixture
{
    [Test]
    public async Task Host_starts_and_stops_the_monitor_and_logs_its_changes()
    {
        using IHost host = Build();
        QuorumMonitor monitor = host.Services.GetRequiredService<QuorumMonitor>();
        await host.StartAsync();
        Daemon.Say(true, Ring, All);
        await WaitAsync(monitor, snapshot => snapshot.IsQuorate);
        Daemon.Say(false, new RingId(new NodeId(3), 0x11), NodeList.Create([new(3)]));
        await WaitAsync(monitor, snapshot => snapshot.State == QuorumState.Inquorate);
        await host.StopAsync();
        Assert.That(monitor.Current.UnknownReason, Is.EqualTo(QuorumUnknownReason.Stopped));
        await LoggedAsync("Quorate in ring 1.d with members 1, 2, 3");
        await LoggedAsync("Inquorate in ring 3.11 with members 3, left []");
    }

    // The members that are known then are those of before the loss.
    [Test]
    public async Task A_no_that_comes_before_the_new_membership_is_logged_without_members()
    {
        using IHost host = Build();
        await host.StartAsync();
        Daemon.Say(true, Ring, All);
        await LoggedAsync("Quorate in ring 1.d with members 1, 2, 3");
        RingId alone = new(new NodeId(3), 0x11);
        NodeList members = NodeList.Create([new(3)]);
        NodeList left = NodeList.Create([new(1), new(2)]);
        Daemon.Quorate = false;
        Daemon.Tell(new NodeListChanged(alone, members, NodeList.Empty, left));
        await LoggedAsync("Inquorate, corosync has yet to report the new membership");
        Daemon.Tell(new QuorumChanged(false, alone, members));
        await LoggedAsync("Inquorate in ring 3.11 with members 3, left [1, 2]");
        await host.StopAsync();
    }

    [Test]
    public async Task Start_that_goes_well_logs_no_warning()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        FakeLogCollector logs = new();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(new FakeLoggerProvider(logs));
        builder.Services.AddQuorumMonitor(settings =>
        {
            settings.Endpoint = simulator.Endpoint;
            settings.MaxStaleness = settings.ConnectTimeout = Wait.Bound;
        });
        using IHost host = builder.Build();
        await host.StartAsync();
        await WaitAsync(host.Services.GetRequiredService<QuorumMonitor>(), static snapshot => snapshot.IsQuorate);
        await host.StopAsync();
        Assert.That(logs.GetSnapshot().Where(static line => line.Level > LogLevel.Information), Is.Empty);
    }

    [Test]
    public async Task Start_without_a_daemon_warns_with_the_reason()
    {
        FakeLogCollector logs = new();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(new FakeLoggerProvider(logs));
        builder.Services.AddQuorumMonitor(static settings => settings.Endpoint = "abstract:quorum-without-daemon");
        using IHost host = builder.Build();
        await host.StartAsync();
        FakeLogRecord warning = await Wait.ForAsync(
            logs.GetLogsAsync(), static line => line.Level > LogLevel.Information, "a warning");
        await host.StopAsync();
        Assert.That(
            warning.Message, Does.StartWith("Quorum is unknown (Disconnected): ").And.Contain("without-daemon"));
    }

    [Test]
    public async Task Unknown_state_without_an_error_is_explained()
    {
        FakeLogger logger = new();
        PausableClock time = new();
        FakeDaemon daemon = new();
        await using QuorumMonitor monitor = new(new() { Assurance = QuorumAssurance.None }, time, daemon.ConnectAsync);
        daemon.Say(true, new(new(1), 5), [new(1), new(2)]);
        new LoggedMonitor(monitor, new SafeLogger(logger)).Start();
        await WaitAsync(monitor, static snapshot => snapshot.IsQuorate);
        daemon.Hang();
        time.Advance(TimeSpan.FromSeconds(3));
        FakeLogRecord warning =
            await Wait.ForAsync(logger.Collector.GetLogsAsync(), static line => line.Id.Id == 4, "a warning");
        Assert.That(
            warning.Message,
            Is.EqualTo("Quorum is unknown (Stale): no recent answer: either corosync or this process is held up"));
    }

    [Test]
    public async Task Health_is_healthy_when_quorate_by_option_when_inquorate_and_unhealthy_when_unknown(
        [Values(HealthStatus.Degraded, HealthStatus.Unhealthy)] HealthStatus inquorate)
    {
        using IHost host = Build(builder =>
        {
            builder.Services.Configure<QuorumMonitorSettings>(settings => settings.InquorateHealth = inquorate);
            builder.Services.AddHealthChecks().AddQuorum();
        });
        QuorumMonitor monitor = host.Services.GetRequiredService<QuorumMonitor>();
        HealthCheckService health = host.Services.GetRequiredService<HealthCheckService>();
        await host.StartAsync();
        Assert.That((await health.CheckHealthAsync()).Status, Is.EqualTo(HealthStatus.Unhealthy));

        Daemon.Say(true, Ring, All);
        await WaitAsync(monitor, snapshot => snapshot.IsQuorate);
        HealthReportEntry entry = (await health.CheckHealthAsync()).Entries["quorum"];
        Assert.That(entry.Status, Is.EqualTo(HealthStatus.Healthy));
        Assert.That(entry.Data["ringId"], Is.EqualTo("1.d"));
        Assert.That(entry.Data["members"], Is.EqualTo(new uint[] { 1, 2, 3 }));
        Assert.That(entry.Data["ageSeconds"], Is.EqualTo(0.0));
        Assert.That(entry.Data["basis"], Is.EqualTo("None"));

        // A jump of the wall clock makes no answer old.
        Time.JumpWallClock(TimeSpan.FromHours(1));
        entry = (await health.CheckHealthAsync()).Entries["quorum"];
        Assert.That(entry.Data["ageSeconds"], Is.EqualTo(0.0));

        // No answer comes after this, so that none is newer than the jump of the clock below.
        Daemon.Hang();
        Daemon.Say(false, Ring, All);
        await WaitAsync(monitor, snapshot => snapshot.State == QuorumState.Inquorate);
        Assert.That((await health.CheckHealthAsync()).Status, Is.EqualTo(inquorate));

        // A suspended host runs no timer. The check must see the age of the snapshot all the same.
        Time.Jump(TimeSpan.FromSeconds(10));
        Assert.That((await health.CheckHealthAsync()).Entries["quorum"].Data["reason"], Is.EqualTo("Stale"));
        await host.StopAsync();
    }

    [Test]
    public async Task Quorate_service_runs_only_while_quorate()
    {
        using IHost host = Build(builder =>
        {
            builder.Services.AddSingleton<Worker>();
            builder.Services.AddHostedService(provider => provider.GetRequiredService<Worker>());
        });
        Worker worker = host.Services.GetRequiredService<Worker>();
        await host.StartAsync();
        Assert.That(worker.Events, Is.Empty);
        Daemon.Say(true, Ring, All);
        Assert.That(await worker.NextAsync(), Is.EqualTo("start"));
        Daemon.Say(false, Ring, All);
        Assert.That(await worker.NextAsync(), Is.EqualTo("stop"));
        Daemon.Say(true, Ring, All);
        Assert.That(await worker.NextAsync(), Is.EqualTo("start"));
        await host.StopAsync().WaitAsync(Bound);
        Assert.That(await worker.NextAsync(), Is.EqualTo("stop"));
    }

    [Test]
    public void Log_messages_have_event_ids_of_their_own()
    {
        const BindingFlags Members =
            BindingFlags.Static | BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;
        int[] ids = [.. typeof(QuorumHealthCheck).Assembly.GetTypes()
            .SelectMany(type => type.GetMethods(Members))
            .SelectMany(method => method.GetCustomAttributes<LoggerMessageAttribute>()
                .Select(message => (message.EventId, Name: message.EventName ?? method.Name)))
            .Distinct() // One event can have two texts.
            .Select(message => message.EventId)];
        Assert.That(ids, Is.Unique.And.All.GreaterThan(0));
        Assert.That(ids, Has.Length.GreaterThan(5));
    }

    [Test]
    public async Task Meter_has_the_documented_instruments_and_values()
    {
        using MetricCollector<long> states = Collect<long>("quorum.monitor.state");
        using MetricCollector<long> members = Collect<long>("quorum.member.count");
        using MetricCollector<long> oldMembers = Collect<long>("quorum.members");
        using MetricCollector<long> rings = Collect<long>("quorum.ring.sequence");
        using MetricCollector<double> ages = Collect<double>("quorum.monitor.staleness");
        using MetricCollector<long> connects = Collect<long>("quorum.monitor.connects");
        using MetricCollector<long> transitions = Collect<long>("quorum.monitor.transitions");
        using IHost host = Build();
        QuorumMonitor monitor = host.Services.GetRequiredService<QuorumMonitor>();
        await host.StartAsync();
        Daemon.Say(true, Ring, All);
        await WaitAsync(monitor, snapshot => snapshot.IsQuorate);

        // The transition is counted after the snapshot was published.
        await Wait.UntilAsync(() => Own(transitions, "quorate").Length > 0, "the count of a transition");
        Assert.Multiple(() =>
        {
            Assert.That(Own(states, "quorate"), Is.EqualTo([1]));
            Assert.That(Own(states, "unknown").Last(), Is.EqualTo(0));
            Assert.That(Own(members), Is.EqualTo([3]));
            Assert.That(Own(oldMembers), Is.EqualTo([3]));
            Assert.That(Own(rings), Is.EqualTo([13]));
            Assert.That(Own(ages), Is.EqualTo([0]));
            Assert.That(Own(connects), Is.EqualTo([1]));
            Assert.That(Own(transitions, "quorate"), Is.EqualTo([1]));
        });
        await host.StopAsync();

        static MetricCollector<T> Collect<T>(string instrument)
            where T : struct => new(null, QuorumTelemetry.MeterName, instrument);

        // What this test's monitor has measured, in this state if one is named. An observable instrument is read first.
        static T[] Own<T>(MetricCollector<T> collector, string? state = null)
            where T : struct
        {
            if (collector.Instrument is ObservableInstrument<T>)
            {
                collector.Clear();
                collector.RecordObservableInstruments();
            }

            return
            [
                .. collector.GetMeasurementSnapshot()
                    .Where(measured => Equals(
                        measured.Tags["quorum.monitor.name"],
                        nameof(Meter_has_the_documented_instruments_and_values))
                        && (state is null || Equals(measured.Tags["quorum.state"], state)))
                    .Select(static measured => measured.Value),
            ];
        }
    }

    [Test]
    public async Task Errors_have_the_full_names_of_their_types_in_metrics()
    {
        using MetricCollector<long> connects = new(null, QuorumTelemetry.MeterName, "quorum.monitor.connects");
        Daemon.ConnectError = new TimeoutException();
        using IHost host = Build();
        QuorumMonitor monitor = host.Services.GetRequiredService<QuorumMonitor>();
        await host.StartAsync();
        await WaitAsync(monitor, static snapshot => snapshot.Error is not null);
        await host.StopAsync();
        CollectedMeasurement<long> own = connects.GetMeasurementSnapshot()
            .First(measured => Equals(measured.Tags["quorum.monitor.name"], monitor.Name));
        Assert.That(own.Tags["error.type"], Is.EqualTo("System.TimeoutException"));
    }

    [Test]
    public async Task A_monitor_makes_spans_of_connecting_and_of_a_question_that_fails_but_of_no_other()
    {
        ConcurrentQueue<Activity> spans = new();
        using ActivityListener listener = new()
        {
            ShouldListenTo = source => source.Name == QuorumTelemetry.ActivitySourceName,
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        await using QuorumMonitor monitor = new(new()
        {
            Name = nameof(A_monitor_makes_spans_of_connecting_and_of_a_question_that_fails_but_of_no_other),
            Connection = PatientOptions.At(simulator.Endpoint),
            MaxStaleness = Bound,
            ProbeInterval = TimeSpan.FromMilliseconds(10),
        });
        IEnumerable<Activity> own = spans.Where(span => Equals(span.GetTagItem("quorum.monitor.name"), monitor.Name));
        monitor.Start();
        await WaitAsync(monitor, snapshot => snapshot.IsQuorate);
        DateTimeOffset? first = monitor.Current.LastConfirmed;
        await Wait.UntilAsync(() => monitor.Current.LastConfirmed != first, "a routine question");
        Assert.That(own.Select(span => span.DisplayName), Is.EqualTo(new[] { "quorum connect", "quorum trackstart" }));
        Assert.That(own.Select(span => span.Status), Has.None.EqualTo(ActivityStatusCode.Error));

        using IDisposable fault = simulator.Inject(SimulatorFault.AnswerError(CorosyncError.TryAgain).Times(1));
        await Wait.UntilAsync(() => own.Any(span => span.DisplayName == "quorum getquorate"), "the failure's span");
        Activity failed = own.First(span => span.DisplayName == "quorum getquorate");
        Assert.That((failed.Status, failed.GetTagItem("error.type")), Is.EqualTo((ActivityStatusCode.Error, "TryAgain")));
    }

    [Test]
    public async Task A_connect_that_fails_makes_a_span_that_says_so()
    {
        ConcurrentQueue<Activity> spans = new();
        using ActivityListener listener = new()
        {
            ShouldListenTo = source => source.Name == QuorumTelemetry.ActivitySourceName,
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        await using QuorumMonitor monitor = new(new()
        {
            Connection = new() { Endpoint = QuorumEndpoint.Abstract("quorum-without-daemon") },
        });
        monitor.Start();
        await WaitAsync(monitor, snapshot => snapshot.Error is not null);
        Assert.That(spans.TryPeek(out Activity? span));
        Assert.That((span!.DisplayName, span.Status), Is.EqualTo(("quorum connect", ActivityStatusCode.Error)));
    }

    private sealed class Worker(QuorumMonitor monitor) : QuorateBackgroundService(monitor)
    {
        private readonly SemaphoreSlim _ready = new(0);

        public ConcurrentQueue<string> Events { get; } = new();

        public async Task<string> NextAsync()
        {
            Assert.That(await _ready.WaitAsync(Bound));
            return Events.TryDequeue(out string? next) ? next : "";
        }

        public override void Dispose()
        {
            _ready.Dispose();
            base.Dispose();
        }

        protected override async Task ExecuteWhileQuorateAsync(CancellationToken quorumLost)
        {
            Add("start");
            TaskCompletionSource lost = new();
            using CancellationTokenRegistration registration = quorumLost.Register(lost.SetResult);
            await lost.Task;
            Add("stop");
        }

        private void Add(string what)
        {
            Events.Enqueue(what);
            _ready.Release();
        }
    }
}
