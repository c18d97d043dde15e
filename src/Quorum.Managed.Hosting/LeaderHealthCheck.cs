using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Quorum.Managed.Hosting;

/// <summary>
/// Reports whether an election has a leader: this process or another one. It reads the election's current state and
/// never waits.
/// </summary>
/// <remarks>
/// The result's data has <c>leads</c> (whether this process leads), the leader's <c>node</c>, <c>value</c> and
/// <c>since</c>, and <c>error</c>. Unknown values are left out.
/// </remarks>
public sealed class LeaderHealthCheck : IHealthCheck
{
    private readonly ILeaderElection _election;

    /// <summary>Creates the check.</summary>
    /// <param name="election">The election.</param>
    public LeaderHealthCheck(ILeaderElection election) => _election = election;

    /// <inheritdoc/>
    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(context);
        LeaderInfo? leader = _election.Leader;
        bool leads = _election.Current is not null;
        Exception? error = _election.Error;

        // That a term has ended, or that none begins, is no failure of this process.
        error = error is NotLeadingException ? null : error;
        string node = leader?.NodeName ?? leader?.NodeId.ToString() ?? "";
        Dictionary<string, object> data = new(StringComparer.Ordinal) { ["leads"] = leads };
        if (leader is not null)
        {
            data["node"] = node;
            data["since"] = leader.Since;
        }

        if (leader?.Value is { } value)
        {
            data["value"] = value;
        }

        if (error is not null)
        {
            data["error"] = error.Message;
        }

        string text = leads ? $"This process leads {_election.Name}."
            : leader is not null ? $"{node} leads {_election.Name}."
            : $"Nobody is known to lead {_election.Name}.";
        HealthStatus status = leads || leader is not null ? HealthStatus.Healthy : context.Registration.FailureStatus;
        return Task.FromResult(new HealthCheckResult(status, text, error, data));
    }
}

/// <summary>Registers the health check for an election.</summary>
public static class LeaderHealthChecksBuilderExtensions
{
    /// <summary>
    /// Adds a health check for an election that was added with <c>AddLeaderElection</c>. It is
    /// <see cref="HealthStatus.Healthy"/> while some process leads.
    /// </summary>
    /// <remarks>
    /// After a fault there is no leader for some seconds. So use the check for alerts, not to restart a process.
    /// </remarks>
    /// <param name="builder">The health checks.</param>
    /// <param name="election">The election's name.</param>
    /// <param name="name">The name of the check; <see langword="null"/> for <c>leader-NAME</c>.</param>
    /// <param name="failureStatus">
    /// The status while nobody is known to lead; <see langword="null"/> for <see cref="HealthStatus.Unhealthy"/>.
    /// </param>
    /// <param name="tags">Tags to select the check by; may be <see langword="null"/>.</param>
    /// <returns>The health checks.</returns>
    public static IHealthChecksBuilder AddLeader(
        this IHealthChecksBuilder builder,
        string election,
        string? name = null,
        HealthStatus? failureStatus = null,
        IEnumerable<string>? tags = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(election);
        return builder.Add(new HealthCheckRegistration(
            name ?? "leader-" + election,
            provider => new LeaderHealthCheck(provider.GetRequiredKeyedService<ILeaderElection>(election)),
            failureStatus,
            tags));
    }
}
