using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

namespace Quorum.Managed.OpenTelemetry;

/// <summary>
/// Provides extension methods that add the metrics and traces of Quorum.Managed to OpenTelemetry. They cover all
/// monitors and elections in this process.
/// </summary>
/// <remarks>For a list of the metrics and traces, see docs/settings.md in the repository.</remarks>
public static class QuorumInstrumentationExtensions
{
    /// <summary>
    /// Enables the metrics of all monitors and elections in this process. They cover the quorum state, members, leases,
    /// connection attempts, request durations and leadership.
    /// </summary>
    /// <param name="builder">The builder to add the metrics to.</param>
    /// <returns>The same builder, so that calls can be chained.</returns>
    public static MeterProviderBuilder AddQuorumInstrumentation(this MeterProviderBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.AddMeter(QuorumTelemetry.MeterName);
    }

    /// <summary>
    /// Enables tracing for all monitors in this process. A monitor creates spans when it connects to corosync, and when
    /// a routine request for the quorum state fails. So a healthy monitor creates no spans once it is connected.
    /// </summary>
    /// <remarks>
    /// Each connection attempt creates the span <c>quorum connect</c>. Subscribing to notifications on the new
    /// connection creates <c>quorum trackstart</c>. A failed request for the state creates <c>quorum getquorate</c>.
    /// </remarks>
    /// <param name="builder">The builder to add the traces to.</param>
    /// <returns>The same builder, so that calls can be chained.</returns>
    public static TracerProviderBuilder AddQuorumInstrumentation(this TracerProviderBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.AddSource(QuorumTelemetry.ActivitySourceName);
    }
}
