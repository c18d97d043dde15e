using System.Collections.ObjectModel;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Hosting;

/// <summary>
/// The settings of a monitor that is added with <c>AddQuorumMonitor</c> or <c>AddKeyedQuorumMonitor</c>. You can set
/// them in code or read them from configuration. They are validated when the host starts.
/// </summary>
/// <remarks>
/// For example, appsettings.json can contain
/// <c>{ "Quorum": { "Endpoint": "/run/quorum", "MaxStaleness": "00:00:02" } }</c>. See docs/settings.md in the
/// repository.
/// </remarks>
public sealed partial class QuorumMonitorSettings
{
    internal const string DefaultEndpoint = "default";

    private static readonly QuorumMonitorOptions Defaults = new();

    /// <summary>
    /// The name that identifies this monitor in metrics and traces. Defaults to the name <c>"default"</c>. A monitor
    /// that is added with <c>AddKeyedQuorumMonitor</c> is named after its service key instead. Must not be empty.
    /// </summary>
    /// <remarks>For details, see <see cref="QuorumMonitorOptions.Name"/>.</remarks>
    public string Name { get; set; } = Defaults.Name;

    /// <summary>
    /// The address at which corosync listens on this machine. Defaults to the text <c>"default"</c>. With that value,
    /// the address comes from the environment variable <c>QUORUM_ENDPOINT</c>. If the variable is not set, corosync is
    /// found automatically.
    /// </summary>
    /// <remarks>
    /// The other valid forms are <c>automatic</c>, <c>abstract:NAME</c>, <c>unix:/PATH</c> and <c>/PATH</c>. See
    /// <see cref="QuorumEndpoint.Parse"/> and <see cref="QuorumEndpoint.Default"/>.
    /// </remarks>
    public string Endpoint { get; set; } = DefaultEndpoint;

    /// <summary>
    /// The path at which this process sees corosync's /dev/shm. Change it if that directory is mounted somewhere else,
    /// for example in a container. Defaults to <c>/dev/shm</c>. Must be an absolute path.
    /// </summary>
    public string SharedMemoryDirectory { get; set; } = Defaults.Connection.SharedMemoryDirectory;

    /// <summary>
    /// The time limit for one attempt to connect to corosync. Defaults to 5 s. Must be greater than zero and at most
    /// one day, or <see cref="Timeout.InfiniteTimeSpan"/> for no limit.
    /// </summary>
    /// <remarks>For details, see <see cref="CorosyncConnectionOptions.ConnectTimeout"/>.</remarks>
    public TimeSpan ConnectTimeout { get; set; } = Defaults.Connection.ConnectTimeout;

    /// <summary>
    /// The ids of additional users that corosync may run as. To be trusted, corosync must run as root, as the same user
    /// as this process, or as one of these users. The list is empty by default.
    /// </summary>
    /// <remarks>
    /// For details, including user namespaces, see <see cref="CorosyncConnectionOptions.AdditionalTrustedUids"/>.
    /// </remarks>
    public Collection<uint> AdditionalTrustedUids { get; } = [];

    /// <summary>
    /// The size in bytes of each of the three ring buffers in /dev/shm through which the monitor talks to corosync.
    /// Defaults to 12328, which is the minimum. Must be at most 64 MiB.
    /// </summary>
    /// <remarks>For details, see <see cref="CorosyncConnectionOptions.MaxMessageSize"/>.</remarks>
    public int MaxMessageSize { get; set; } = WireLimits.MinMaxMessageSize;

    /// <summary>
    /// The version of corosync's quorum API that the monitor requests. Defaults to <see cref="QuorumModel.V1"/>, which
    /// requires corosync 3.1.0 or newer. <see cref="QuorumModel.V0"/> works with every version of corosync, but reports
    /// less.
    /// </summary>
    /// <remarks>
    /// By default, the monitor falls back to V0 if corosync does not support V1. See <see cref="FallBackToV0"/> and
    /// <see cref="QuorumConnectionOptions.Model"/>.
    /// </remarks>
    [ConfigurationIgnore]
    public QuorumModel Model { get; set; } = Defaults.Connection.Model;

    /// <summary>
    /// Whether the monitor falls back to the older quorum API (V0) if corosync does not support the newer one (V1). V1
    /// requires corosync 3.1.0 or newer. Defaults to <see langword="null"/>, which has the same effect as
    /// <see langword="true"/>.
    /// </summary>
    /// <remarks>For details, see <see cref="QuorumConnectionOptions.FallBackToV0"/>.</remarks>
    public bool? FallBackToV0 { get; set; } = Defaults.Connection.FallBackToV0;

    /// <summary>
    /// Whether the monitor requests the newer quorum API (V1) without first checking corosync's version. That request
    /// can crash corosync 2.x. So set this to <see langword="true"/> only if you are sure that you run corosync 3 or
    /// newer. Defaults to <see langword="false"/>.
    /// </summary>
    /// <remarks>
    /// The check needs corosync's configuration service, cmap. Skipping the check lets the monitor connect even if cmap
    /// cannot be reached. For details, see <see cref="QuorumConnectionOptions.AssumeModelV1"/>.
    /// </remarks>
    public bool AssumeModelV1 { get; set; } = Defaults.Connection.AssumeModelV1;

    /// <summary>
    /// The maximum age of corosync's last confirmation of the quorum state. If the confirmation is older, the state
    /// becomes <see cref="QuorumState.Unknown"/>. Defaults to 2 s. Must be between 10 ms and one hour.
    /// </summary>
    /// <remarks>
    /// If corosync hangs, the monitor can keep reporting that the node is quorate for this long. For help with choosing
    /// a value, see <see cref="QuorumMonitorOptions.MaxStaleness"/>.
    /// </remarks>
    public TimeSpan MaxStaleness { get; set; } = Defaults.MaxStaleness;

    /// <summary>
    /// How often the monitor asks corosync for the quorum state while no notifications arrive. Defaults to
    /// <see langword="null"/>, which means a quarter of <see cref="MaxStaleness"/>. Must be at least 1 ms and less than
    /// <see cref="MaxStaleness"/>.
    /// </summary>
    /// <remarks>
    /// With <see cref="QuorumAssurance.Live"/>, the monitor asks at least every 500 ms. Setting
    /// <see cref="RecoverySettleTime"/> removes that limit. See also <see cref="QuorumMonitorOptions.ProbeInterval"/>.
    /// </remarks>
    public TimeSpan? ProbeInterval { get; set; }

    /// <summary>
    /// How much proof the monitor requires before it reports that this node is quorate. Defaults to
    /// <see cref="QuorumAssurance.Live"/>, which trusts corosync's answer unless corosync has recently hung or been
    /// paused. Use <see cref="QuorumAssurance.Leased"/> if your work needs a lease.
    /// </summary>
    /// <remarks>
    /// <see cref="QuorumAssurance.None"/> trusts every answer from corosync, even one that is out of date after a hang.
    /// For details, see <see cref="QuorumMonitorOptions.Assurance"/>.
    /// </remarks>
    [ConfigurationIgnore]
    public QuorumAssurance Assurance { get; set; } = Defaults.Assurance;

    /// <summary>
    /// A safety margin by which each lease is shortened, for example to allow for clocks that run at different rates.
    /// It is used only if <see cref="Assurance"/> is <see cref="QuorumAssurance.Leased"/>. Defaults to 100 ms. Must be
    /// between zero and one minute.
    /// </summary>
    /// <remarks>For details, see <see cref="QuorumMonitorOptions.LeaseMargin"/>.</remarks>
    [ConfigurationIgnore]
    public TimeSpan LeaseMargin { get; set; } = Defaults.LeaseMargin;

    /// <summary>
    /// How long the monitor waits before it reports quorum again after corosync has hung. A hang means that corosync
    /// has not answered for longer than <see cref="MaxStaleness"/>. Too short a wait can make the monitor report quorum
    /// wrongly. Defaults to <see langword="null"/>, which lets the monitor decide when corosync can be trusted again.
    /// Must be between zero and one hour.
    /// </summary>
    /// <remarks>
    /// <para>
    /// After corosync has hung, its answers can be out of date for a while. With the default settings, the monitor
    /// guards against this by looking for recent pauses in corosync's statistics.
    /// </para>
    /// <para>
    /// If you set a value, the monitor no longer looks for pauses, and relies on the fixed wait instead. A value that
    /// is too short can therefore make it report quorum wrongly. For details, see
    /// <see cref="QuorumMonitorOptions.RecoverySettleTime"/>.
    /// </para>
    /// </remarks>
    public TimeSpan? RecoverySettleTime { get; set; } = Defaults.RecoverySettleTime;

    /// <summary>
    /// Whether the monitor also reads the cluster's vote counts, and provides them in
    /// <see cref="QuorumSnapshot.Votes"/>. Defaults to <see langword="false"/>.
    /// </summary>
    /// <remarks>For details, see <see cref="QuorumMonitorOptions.IncludeVotes"/>.</remarks>
    public bool IncludeVotes { get; set; } = Defaults.IncludeVotes;

    /// <summary>
    /// Whether the monitor also reads the names of the nodes, and provides them in <see cref="QuorumSnapshot.Names"/>.
    /// Defaults to <see langword="false"/>.
    /// </summary>
    /// <remarks>For details, see <see cref="QuorumMonitorOptions.IncludeNames"/>.</remarks>
    public bool IncludeNames { get; set; } = Defaults.IncludeNames;

    /// <summary>
    /// How long the monitor waits before its first attempt to reconnect to corosync. The delay doubles with each
    /// further attempt, up to <see cref="ReconnectMaxDelay"/>. Defaults to 100 ms. Must be between 1 ms and one hour.
    /// </summary>
    /// <remarks>For details, see <see cref="QuorumMonitorOptions.ReconnectDelay"/>.</remarks>
    public TimeSpan ReconnectDelay { get; set; } = Defaults.ReconnectDelay;

    /// <summary>
    /// The longest delay between two attempts to connect to corosync. Defaults to 5 s. Must be between
    /// <see cref="ReconnectDelay"/> and one hour.
    /// </summary>
    /// <remarks>For details, see <see cref="QuorumMonitorOptions.ReconnectMaxDelay"/>.</remarks>
    public TimeSpan ReconnectMaxDelay { get; set; } = Defaults.ReconnectMaxDelay;

    /// <summary>
    /// The status that the health check reports while this node is known not to be quorate. Defaults to
    /// <see cref="HealthStatus.Unhealthy"/>, for which ASP.NET Core responds with status 503. The only other allowed
    /// value is <see cref="HealthStatus.Degraded"/>, which suits a service that can also work without quorum.
    /// </summary>
    public HealthStatus InquorateHealth { get; set; } = HealthStatus.Unhealthy;

    /// <summary>
    /// How long the library waits before it ends the process, when work fails to stop after quorum is lost. Defaults to
    /// 1 s. Must be between zero and one day, or <see cref="Timeout.InfiniteTimeSpan"/>. For an infinite delay, write
    /// <c>"never"</c> as the value in a configuration file. With a longer delay than the default, the work can keep
    /// running while another node takes over.
    /// </summary>
    /// <remarks>
    /// <para>
    /// If you call <see cref="IQuorumMonitor.RunWhileQuorateAsync"/> yourself, see
    /// <see cref="QuorumMonitorOptions.ExitDelay"/>. The following describes a background service.
    /// </para>
    /// <para>
    /// Cancelled work first gets its grace period (<see cref="RunWhileQuorateOptions.Grace"/>) to stop. If it keeps
    /// running, this delay begins, and the host shuts down. If the work is still running after the delay, the library
    /// ends the process with exit code 1.
    /// </para>
    /// <para>
    /// When the host shuts down normally, the work may keep running beyond its grace period, until the host's
    /// <c>ShutdownTimeout</c> has passed. The delay begins only then, or earlier if quorum is lost. With
    /// <see cref="RunWhileQuorateOptions.Strict"/>, it also begins when the lease is about to end. For debuggers and
    /// tests, see docs/stopping-work.md in the repository.
    /// </para>
    /// </remarks>
    [ConfigurationIgnore]
    public TimeSpan ExitDelay { get; set; } = StopRule.DefaultExitDelay;

    internal static QuorumEndpoint EndpointOf(string text) =>
        string.Equals(text, DefaultEndpoint, StringComparison.Ordinal)
            ? QuorumEndpoint.Default
            : QuorumEndpoint.Parse(text);

    internal QuorumMonitorOptions ToOptions(Action<Exception>? unobservedError) => new()
    {
        Name = Name,
        Connection = new QuorumConnectionOptions
        {
            Endpoint = EndpointOf(Endpoint),
            SharedMemoryDirectory = SharedMemoryDirectory,
            ConnectTimeout = ConnectTimeout,
            AdditionalTrustedUids = AdditionalTrustedUids,
            MaxMessageSize = MaxMessageSize,
            Model = Model,
            FallBackToV0 = FallBackToV0,
            AssumeModelV1 = AssumeModelV1,
        },
        MaxStaleness = MaxStaleness,
        ProbeInterval = ProbeInterval,
        Assurance = Assurance,
        LeaseMargin = LeaseMargin,
        RecoverySettleTime = RecoverySettleTime,
        IncludeVotes = IncludeVotes,
        IncludeNames = IncludeNames,
        ReconnectDelay = ReconnectDelay,
        ReconnectMaxDelay = ReconnectMaxDelay,
        ExitDelay = ExitDelay,
        UnobservedError = unobservedError,
    };
}

// Reports invalid settings when the host starts, even if corosync cannot be reached.
internal sealed class QuorumMonitorSettingsValidator(IEnumerable<SettingsSection> sections)
    : IValidateOptions<QuorumMonitorSettings>
{
    public ValidateOptionsResult Validate(string? name, QuorumMonitorSettings options)
    {
        if (!Enum.IsDefined(options.InquorateHealth) || options.InquorateHealth == HealthStatus.Healthy)
        {
            return ValidateOptionsResult.Fail("InquorateHealth must be Degraded or Unhealthy.");
        }

        return SettingsSection.Validate<QuorumMonitorSettings>(
            sections, name, () => options.ToOptions(null).Validate());
    }
}
