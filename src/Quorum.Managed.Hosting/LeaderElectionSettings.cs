using System.Collections.ObjectModel;
using Microsoft.Extensions.Options;

namespace Quorum.Managed.Hosting;

/// <summary>An election's options in a form that configuration can bind. Checked when the host starts.</summary>
/// <remarks>For example <c>{ "Billing": { "Source": "Pacemaker", "Value": "https://node1:5001" } }</c>.</remarks>
public sealed class LeaderElectionSettings
{
    private static readonly LeaderElectionOptions Defaults = new();

    /// <summary>
    /// Defaults to <see cref="LeaderSource.Automatic"/>. See <see cref="LeaderElectionOptions.Source"/>.
    /// </summary>
    public LeaderSource Source { get; set; }

    /// <summary>
    /// Defaults to <see langword="null"/>: corosync's consensus timeout. How long an elected leader keeps its term
    /// while it hears nothing from the cluster. Set or change it only while all nodes are members. See
    /// <see cref="LeaderElectionOptions.LeaseDuration"/>.
    /// </summary>
    public TimeSpan? LeaseDuration { get; set; }

    /// <summary>
    /// Defaults to <see langword="null"/>: nothing is published. The text that this process publishes while it leads,
    /// for example its address. See <see cref="LeaderElectionOptions.Value"/>.
    /// </summary>
    public string? Value { get; set; }

    /// <summary>Defaults to <c>default</c>. See <see cref="QuorumMonitorSettings.Endpoint"/>.</summary>
    public string Endpoint { get; set; } = QuorumMonitorSettings.DefaultEndpoint;

    /// <inheritdoc cref="QuorumMonitorSettings.SharedMemoryDirectory"/>
    public string SharedMemoryDirectory { get; set; } = Defaults.Connection.SharedMemoryDirectory;

    /// <summary>Defaults to 5 s. See <see cref="CorosyncConnectionOptions.ConnectTimeout"/>.</summary>
    public TimeSpan ConnectTimeout { get; set; } = Defaults.Connection.ConnectTimeout;

    /// <inheritdoc cref="QuorumMonitorSettings.AdditionalTrustedUids"/>
    public Collection<uint> AdditionalTrustedUids { get; } = [];

    /// <inheritdoc cref="QuorumMonitorSettings.ExitDelay"/>
    public TimeSpan ExitDelay { get; set; } = ServiceHost.DefaultExitDelay;

    internal LeaderElectionOptions ToOptions(Action<Exception>? unobservedError) => new()
    {
        Source = Source,
        LeaseDuration = LeaseDuration,
        Value = Value,
        Connection = new CorosyncConnectionOptions
        {
            Endpoint = QuorumMonitorSettings.EndpointOf(Endpoint),
            SharedMemoryDirectory = SharedMemoryDirectory,
            ConnectTimeout = ConnectTimeout,
            AdditionalTrustedUids = AdditionalTrustedUids,
        },
        UnobservedError = unobservedError,
    };
}

// Reports invalid settings when the host starts, even if corosync cannot be reached.
internal sealed class LeaderElectionSettingsValidator(IEnumerable<SettingsSection> sections)
    : IValidateOptions<LeaderElectionSettings>
{
    public ValidateOptionsResult Validate(string? name, LeaderElectionSettings options) =>
        SettingsSection.Validate<LeaderElectionSettings>(
            sections, name, options.ExitDelay, () => options.ToOptions(null).Validate());
}
