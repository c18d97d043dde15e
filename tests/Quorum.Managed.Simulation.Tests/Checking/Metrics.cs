using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Quorum.Managed.Simulation.Tests;

// Counts what the library's metrics and traces count, for the process whose step runs.
internal static class Metrics
{
    public const string Transitions = "quorum.monitor.transitions";
    public const string Connects = "quorum.monitor.connects";
    public const string FailedConnects = "quorum.monitor.connects with an error";
    public const string ConnectSpans = "quorum connect";
    public const string Terms = "quorum.leader.terms";

    private const string Leads = "quorum.leader.leads";
    private const string Absence = "quorum.leader.absence";

    private static MeterListener? Listener { get; set; }

    private static (long? Leads, double? Absence) Gauges { get; set; }

    public static bool IsOwn(LeaderElection election) => election == (Scheduler.Current as UserProcess)?.Election;

    // Of the first election of the process whose step runs.
    public static (long? Leads, double? Absence) ReadGauges()
    {
        Gauges = default;
        Listener!.RecordObservableInstruments();
        return Gauges;
    }

    public static MeterListener Listen()
    {
        MeterListener listener = Listener = new()
        {
            InstrumentPublished = static (instrument, listener) =>
            {
                if (instrument.Name is Transitions or Connects or Terms or Leads or Absence)
                {
                    listener.EnableMeasurementEvents(instrument);
                }
            },
        };
        listener.SetMeasurementEventCallback<long>(static (instrument, value, tags, _) =>
        {
            Checker.RunsUserCode();
            Gauges = instrument.Name is Leads ? (value, Gauges.Absence) : Gauges;
            bool hasFailed = instrument.Name is Connects && tags[^1].Key is "error.type";
            (Scheduler.Current as UserProcess)?.Measured.Add(hasFailed ? FailedConnects : instrument.Name);
        });
        listener.SetMeasurementEventCallback<double>(static (_, value, _, _) => Gauges = (Gauges.Leads, value));
        listener.Start();
        return listener;
    }

    public static ActivityListener Trace()
    {
        ActivityListener listener = new()
        {
            ShouldListenTo = static source => source.Name is QuorumTelemetry.ActivitySourceName,
            Sample = static (ref span) =>
                span.Name is ConnectSpans ? ActivitySamplingResult.AllData : ActivitySamplingResult.None,
            ActivityStopped = static span =>
            {
                Checker.RunsUserCode();
                Checker.Require(
                    span.Status == ActivityStatusCode.Error == (span.GetTagItem("server.address") is null),
                    $"a span of {Scheduler.Current} has neither an error nor an address, or both");
                (Scheduler.Current as UserProcess)?.Measured.Add(ConnectSpans);
            },
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }
}

// How often each of some things has happened.
internal sealed class Counts
{
    private readonly Dictionary<string, int> _counts = new(StringComparer.Ordinal);

    public int this[string name] => _counts.GetValueOrDefault(name);

    public void Add(string name) => _counts[name] = this[name] + 1;
}
