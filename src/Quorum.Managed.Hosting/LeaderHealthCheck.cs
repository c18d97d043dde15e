using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Quorum.Managed.Hosting;

/// <summary>
/// A health check that reports whether an election has a leader, which can be this process or another one. It reads the
/// election's current state and never waits for corosync.
/// </summary>
/// <remarks>
/// <para><see cref="HealthCheckResult.Data"/> contains the following keys. A key is omitted if it has no value.</para>
/// <list type="bullet">
/// <item><description>
/// <c>leads</c> is <see langword="true"/> if this process is the leader, and <see langword="false"/> otherwise.
/// </description></item>
/// <item><description>
/// <c>node</c> is the name of the leader's node, or its id if the name is not known.
/// </description></item>
/// <item><description>
/// <c>programLeads</c> is <see langword="false"/> if Pacemaker has chosen a node on which no program is known to lead.
/// Otherwise it is omitted.
/// </description></item>
/// <item><description><c>value</c> is the text that the leader publishes.</description></item>
/// <item><description>
/// <c>since</c> is the time at which the leader was elected, or at which Pacemaker started the leader resource.
/// </description></item>
/// <item><description>
/// <c>error</c> is the message of a current failure, such as a lost connection to corosync, or an exception with which
/// this process has left the election.
/// </description></item>
/// </list>
/// <para>In each text, a control character is replaced with a question mark.</para>
/// </remarks>
public sealed class LeaderHealthCheck : IHealthCheck
{
    private readonly ILeaderElection _election;

    /// <summary>Creates a health check for the given election.</summary>
    /// <param name="election">The election to check.</param>
    public LeaderHealthCheck(ILeaderElection election) => _election = election;

    /// <inheritdoc/>
    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(context);

        // Current comes first, because it ends a term that has lapsed during a pause of this process.
        bool leads = _election.Current is not null;

        // Work is stopped one grace before its term ends, and Leader still names this process in between.
        bool hasStopped = !leads && _election is LeaderElection { HoldsElectedTerm: true };
        LeaderInfo? leader = hasStopped ? null : _election.Leader;
        Exception? error = _election.Error;
        bool hasLeft = error is LeftElectionException;

        // That a term has ended, or that none begins, is no failure of this process.
        error = error is null or NotLeadingException ? null : Shorten(error);
        string node = PrintableText.Of(leader?.NodeName ?? leader?.NodeId.ToString() ?? "");
        Dictionary<string, object> data = new(StringComparer.Ordinal) { ["leads"] = leads };
        if (leader is not null)
        {
            data["node"] = node;
            data["since"] = leader.Since;
        }

        bool isIdle = !leads && leader is not null && _election is LeaderElection { IsLeaderIdle: true };
        if (isIdle)
        {
            data["programLeads"] = false;
        }

        if (leader?.Value is { } value)
        {
            data["value"] = PrintableText.Of(value);
        }

        if (error is not null)
        {
            data["error"] = error.Message;
        }

        string text = leads ? $"This process leads {_election.Name}."
            : isIdle ? $"Pacemaker has chosen {node} for {_election.Name}, but no program is known to lead there."
            : leader is not null ? $"{node} leads {_election.Name}."
            : $"Nobody is known to lead {_election.Name}.";
        text += hasLeft ? " This process has left the election after an exception." : "";
        HealthStatus status = leads || leader is not null ? HealthStatus.Healthy : context.Registration.FailureStatus;
        return Task.FromResult(new HealthCheckResult(status, text, error, data));
    }

    // .NET logs the exception at each failing check, with its stack trace and its inner exceptions. So the result gets
    // a copy that has only the message, with printable text.
    private static Exception Shorten(Exception error)
    {
        string message = PrintableText.Of(error.Message);
        return error switch
        {
            { StackTrace: null, InnerException: null }
                when string.Equals(message, error.Message, StringComparison.Ordinal) => error,
            QuorumException failure => new QuorumException(failure.Error, failure.Errno, failure.Stage, message),
            _ => new InvalidOperationException(message),
        };
    }
}

/// <summary>Provides an extension method that registers a health check for an election.</summary>
public static class LeaderHealthChecksBuilderExtensions
{
    /// <summary>
    /// Adds a health check for an election that was added with <c>AddLeaderElection</c>. The check reports
    /// <see cref="HealthStatus.Healthy"/> while the election has a known leader, even if that is another process.
    /// </summary>
    /// <remarks>
    /// During a failover, there is no leader for several seconds. So use this check for alerts, and not to restart a
    /// process. With Pacemaker, the check can be healthy although no process runs the leader's work, because the chosen
    /// node counts as the leader. The result's description then says so. <see cref="HealthCheckResult.Exception"/> is
    /// set only for a real failure, whereas <see cref="ILeaderElection.Error"/> is also set after a lost term and while
    /// no term can begin. The exception has the failure's message, but no stack trace.
    /// </remarks>
    /// <param name="builder">The builder to add the health check to.</param>
    /// <param name="election">The name of the election.</param>
    /// <param name="name">
    /// The name of the health check, or <see langword="null"/> to use <c>leader-</c> followed by the name of the
    /// election.
    /// </param>
    /// <param name="failureStatus">
    /// The status to report while no leader is known, or <see langword="null"/> to report
    /// <see cref="HealthStatus.Unhealthy"/>.
    /// </param>
    /// <param name="tags">Optional tags that can be used to filter health checks.</param>
    /// <returns>The same builder, so that calls can be chained.</returns>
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
            provider => provider.GetKeyedService<ILeaderElection>(election) is { } found
                ? new LeaderHealthCheck(found)
                : Missing(election, MissingKeys.KeysOf<ILeaderElection>(builder.Services)),
            failureStatus,
            tags));
    }

    private static MissingServiceCheck Missing(string election, string[] known) => new(
        $"The host has no election '{election}'. Call AddLeaderElection(\"{election}\")"
        + (known.Length == 0 ? "." : $", or give AddLeader one of these names: '{string.Join("', '", known)}'."));
}
