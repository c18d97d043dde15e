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

    public static MeterListener Listen()
    {
        MeterListener listener = new()
        {
            InstrumentPublished = static (instrument, listener) =>
            {
                if (instrument.Name is Transitions or Connects or Terms)
                {
                    listener.EnableMeasurementEvents(instrument);
                }
            },
        };
        listener.SetMeasurementEventCallback<long>(static (instrument, _, tags, _) =>
        {
            bool hasFailed = instrument.Name is Connects && tags[^1].Key is "error.type";
            (Scheduler.Current as UserProcess)?.Measured.Add(hasFailed ? FailedConnects : instrument.Name);
        });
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
