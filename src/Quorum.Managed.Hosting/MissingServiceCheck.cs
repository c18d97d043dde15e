using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Quorum.Managed.Hosting;

// Takes the place of a health check whose monitor or election was never added. An exception would fail the other checks
// of the request too. The result is Unhealthy whatever the check's failure status is, because Degraded answers 200.
internal sealed class MissingServiceCheck(string description) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(HealthCheckResult.Unhealthy(PrintableText.Of(description)));
}
