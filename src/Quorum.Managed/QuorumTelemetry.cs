using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Quorum.Managed.Ipc;

namespace Quorum.Managed;

/// <summary>The names under which this library publishes metrics and traces through System.Diagnostics.</summary>
/// <remarks>
/// <para>
/// A monitor's measurements have the attributes <c>quorum.monitor.name</c> and <c>quorum.monitor.instance</c>. An
/// election's measurements have <c>quorum.election.name</c> instead.
/// </para>
/// <para>
/// The names follow OpenTelemetry's conventions, and instruments cost nothing while nobody listens to them. For the
/// list of instruments, see docs/settings.md, "Metrics and traces", in the repository.
/// </para>
/// </remarks>
public static class QuorumTelemetry
{
    /// <summary>The name of the meter, for OpenTelemetry's <c>AddMeter</c>.</summary>
    public const string MeterName = "Quorum.Managed";

    /// <summary>The name of the activity source, for OpenTelemetry's <c>AddSource</c>.</summary>
    public const string ActivitySourceName = "Quorum.Managed";

    internal const string MonitorNameTag = "quorum.monitor.name";
    internal const string MonitorInstanceTag = "quorum.monitor.instance";
    internal const string StateTag = "quorum.state";

    private static readonly QuorumState[] States = [QuorumState.Unknown, QuorumState.Inquorate, QuorumState.Quorate];
    private static readonly QuorumBasis[] Bases = Enum.GetValues<QuorumBasis>();
    private static readonly ActivitySource Source = LibraryUnload.Register(new ActivitySource(ActivitySourceName));
    private static readonly Meter Meter = LibraryUnload.Register(new Meter(MeterName));
    private static readonly ConcurrentDictionary<QuorumMonitor, byte> Monitors = new();

    private static readonly Counter<long> Transitions = Meter.CreateCounter<long>(
        "quorum.monitor.transitions",
        "{transition}",
        "Changes of the state; the attribute quorum.state has the new one.");

    private static readonly Counter<long> Connects = Meter.CreateCounter<long>(
        "quorum.monitor.connects",
        "{connect}",
        "Connections made and attempts that failed (attribute error.type).");

    private static readonly Histogram<double> Requests = Meter.CreateHistogram<double>(
        "quorum.request.duration",
        "s",
        "How long the daemon took to answer a request.",
        advice: new InstrumentAdvice<double>
        {
            HistogramBucketBoundaries = [0.00001, 0.00003, 0.0001, 0.0003, 0.001, 0.003, 0.01, 0.03, 0.1, 0.3, 1, 3],
        });

    static QuorumTelemetry()
    {
        Meter.CreateObservableUpDownCounter(
            "quorum.monitor.state",
            ObserveStates,
            "{monitor}",
            "1 for the state that holds (attribute quorum.state), 0 for the others.");
        Meter.CreateObservableUpDownCounter(
            "quorum.member.count", ObserveMembers, "{node}", "Nodes in the membership that was last known.");
        Meter.CreateObservableUpDownCounter(
            "quorum.members", ObserveMembers, "{node}", "The old name of quorum.member.count.");
        Meter.CreateObservableGauge(
            "quorum.ring.sequence", ObserveRings, "{ring}", "Sequence number of the membership that was last known.");
        Meter.CreateObservableGauge(
            "quorum.monitor.staleness", ObserveStaleness, "s", "Age of the daemon's last confirmation.");
        Meter.CreateObservableGauge(
            "quorum.monitor.lease.remaining", ObserveLeases, "s", "What is left of the lease (leased assurance).");
        Meter.CreateObservableUpDownCounter(
            "quorum.monitor.basis",
            ObserveBases,
            "{monitor}",
            "1 for what the state Quorate is based on (attribute quorum.basis), 0 for the others.");
    }

    internal static void Add(QuorumMonitor monitor) => Monitors.TryAdd(monitor, 0);

    internal static void Remove(QuorumMonitor monitor) => Monitors.TryRemove(monitor, out _);

    // elsewhere: listeners are user code, and must not block the calling thread. Their errors go nowhere, so that they
    // cannot end a monitor.
    internal static void CountTransition(MonitorIdentity monitor, QuorumState state, bool elsewhere)
    {
        if (elsewhere || RenewalThread.IsCurrent)
        {
            monitor.Listeners.Post(() => CountTransition(monitor, state, elsewhere: false));
            return;
        }

        TagList tags = TagsOf(monitor);
        tags.Add(StateTag, QuorumStateNames.NameOf(state));
        UserCode.Run(static tags => Transitions.Add(1, tags), tags);
    }

    internal static void CountConnect(MonitorIdentity monitor, Exception? error)
    {
        TagList tags = TagsOf(monitor);
        if (error is not null)
        {
            tags.Add("error.type", ErrorType(error));
        }

        UserCode.Run(static tags => Connects.Add(1, tags), tags);
    }

    internal static Activity? StartConnect(MonitorIdentity monitor) => Start(monitor, "connect");

    // Measures one request. A routine request gets a span only if it fails, because each span would begin a trace, and
    // an idle monitor asks twice a second. So the span is made afterwards.
    internal static async ValueTask<bool> MeasureAsync(
        MonitorIdentity monitor,
        string operation,
        bool isRoutine,
        QuorumConnection connection,
        Func<QuorumConnection, CancellationToken, ValueTask<bool>> request,
        CancellationToken cancellationToken)
    {
        long start = Stopwatch.GetTimestamp();
        Exception? error = null;
        try
        {
            return await request(connection, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            error = e;
            throw;
        }
        finally
        {
            TimeSpan elapsed = Stopwatch.GetElapsedTime(start);
            if (Requests.Enabled)
            {
                RecordRequest(monitor, operation, elapsed, error);
            }

            // A request is cancelled when its monitor stops, which is not a failure.
            if (!isRoutine || error is not (null or OperationCanceledException))
            {
                TraceRequest(monitor, operation, elapsed, error);
            }
        }
    }

    internal static void Stop(Activity? activity)
    {
        if (activity is not null)
        {
            UserCode.Run(static activity => activity.Dispose(), activity);
        }
    }

    internal static void Fail(Activity? activity, Exception error)
    {
        activity?.SetStatus(ActivityStatusCode.Error, error.Message);
        activity?.SetTag("error.type", ErrorType(error));
    }

    private static void RecordRequest(MonitorIdentity monitor, string operation, TimeSpan elapsed, Exception? error)
    {
        TagList tags = TagsOf(monitor);
        tags.Add("quorum.operation", operation);
        if (error is not null)
        {
            tags.Add("error.type", ErrorType(error));
        }

        monitor.Listeners.RunOrPost(
            () => UserCode.Run(seconds => Requests.Record(seconds, tags), elapsed.TotalSeconds));
    }

    private static void TraceRequest(MonitorIdentity monitor, string operation, TimeSpan elapsed, Exception? error)
    {
        DateTimeOffset end = TimeProvider.System.GetUtcNow();
        monitor.Listeners.RunOrPost(() =>
        {
            Activity? activity = Start(monitor, operation, end - elapsed);
            if (error is not null)
            {
                Fail(activity, error);
            }

            Stop(activity?.SetEndTime(end.UtcDateTime));
        });
    }

    private static Activity? Start(MonitorIdentity monitor, string operation, DateTimeOffset startTime = default)
    {
        try
        {
            Activity? activity = Source.StartActivity(
                "quorum " + operation, ActivityKind.Client, parentContext: default, startTime: startTime);
            activity?.SetTag(MonitorNameTag, monitor.Name);
            activity?.SetTag(MonitorInstanceTag, monitor.Instance);
            return activity;
        }
        catch (Exception)
        {
            return null;
        }
    }

    private static string ErrorType(Exception error) =>
        error is QuorumException quorum ? quorum.Error.ToString() : error.GetType().FullName!;

    private static TagList TagsOf(MonitorIdentity monitor) =>
        new() { { MonitorNameTag, monitor.Name }, { MonitorInstanceTag, monitor.Instance } };

    private static Measurement<T> Measure<T>(
        QuorumMonitor monitor, T value, params ReadOnlySpan<KeyValuePair<string, object?>> others)
        where T : struct
    {
        TagList tags = TagsOf(monitor.Identity);
        foreach (KeyValuePair<string, object?> other in others)
        {
            tags.Add(other);
        }

        return new Measurement<T>(value, tags);
    }

    private static IEnumerable<Measurement<long>> ObserveStates() =>
        from monitor in Monitors.Keys
        let current = monitor.Current.State
        from state in States
        let tag = new KeyValuePair<string, object?>(StateTag, QuorumStateNames.NameOf(state))
        select Measure<long>(monitor, state == current ? 1 : 0, tag);

    private static IEnumerable<Measurement<long>> ObserveMembers() =>
        Monitors.Keys.Select(monitor => Measure<long>(monitor, monitor.Current.Members.Count));

    private static IEnumerable<Measurement<long>> ObserveRings() =>
        from monitor in Monitors.Keys
        let ring = monitor.Current.RingSequence
        where ring is not null
        select Measure(monitor, (long)ring.Value);

    private static IEnumerable<Measurement<double>> ObserveStaleness() =>
        from monitor in Monitors.Keys
        let age = monitor.ConfirmationAge
        where age is not null
        select Measure(monitor, age.Value.TotalSeconds);

    // An ended lease has nothing left, so that an alert on small values fires then too.
    private static IEnumerable<Measurement<double>> ObserveLeases() =>
        from monitor in Monitors.Keys
        where monitor.IsLeased
        select Measure(monitor, (monitor.LeaseRemaining ?? TimeSpan.Zero).TotalSeconds);

    private static IEnumerable<Measurement<long>> ObserveBases() =>
        from monitor in Monitors.Keys
        let current = monitor.Current
        from basis in Bases
        let tag = new KeyValuePair<string, object?>("quorum.basis", QuorumStateNames.NameOf(basis))
        select Measure<long>(monitor, current.IsQuorate && basis == current.Basis ? 1 : 0, tag);
}

// A monitor in metrics and traces: its name, and its number among the living monitors of that name.
internal sealed class MonitorIdentity : IDisposable
{
    private static readonly ConcurrentDictionary<(string Name, int Instance), byte> Taken = new();

    private MonitorIdentity(string name, int instance)
    {
        Name = name;
        Instance = instance;
    }

    public string Name { get; }

    public int Instance { get; }

    public UserCalls Listeners { get; } = new();

    // The smallest number that is free.
    public static MonitorIdentity Take(string name)
    {
        int instance = 1;
        while (!Taken.TryAdd((name, instance), 0))
        {
            instance++;
        }

        return new MonitorIdentity(name, instance);
    }

    public void Dispose() => Taken.TryRemove((Name, Instance), out _);
}
