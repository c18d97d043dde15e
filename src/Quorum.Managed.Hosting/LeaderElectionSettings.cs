using System.Collections.ObjectModel;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace Quorum.Managed.Hosting;

/// <summary>
/// The settings of an election that is added with <c>AddLeaderElection</c>. You can set them in code or read them from
/// configuration. They are validated when the host starts.
/// </summary>
/// <remarks>
/// For example, appsettings.json can contain
/// <c>{ "Billing": { "Source": "Pacemaker", "Value": "https://node1:5001" } }</c>. See docs/settings.md in the
/// repository.
/// </remarks>
public sealed partial class LeaderElectionSettings
{
    private static readonly LeaderElectionOptions Defaults = new();

    /// <summary>
    /// Specifies whether Pacemaker chooses the leader or the processes elect one. Use the same value in all processes.
    /// Defaults to <see cref="LeaderSource.Automatic"/>.
    /// </summary>
    /// <remarks>
    /// With the default, a candidate that finds Pacemaker at its start fails, and the log asks you to choose. See also
    /// <see cref="LeaderElectionOptions.Source"/>.
    /// </remarks>
    public LeaderSource Source { get; set; }

    /// <summary>
    /// How long an elected leader remains the leader while it hears nothing from the cluster. Set or change it only
    /// while all nodes are members of the cluster, or two processes can lead at once. Must be greater than zero and at
    /// most ten minutes, or <see langword="null"/>. Defaults to <see langword="null"/>, which means 15 s. On three
    /// nodes at default timing, that keeps the leader working when another node dies.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The value must be <see langword="null"/> if <see cref="Source"/> is <see cref="LeaderSource.Pacemaker"/>.
    /// </para>
    /// <para>
    /// Use the same value in all processes. If two processes have different values, and one of them starts or
    /// reconnects during a partition, both can lead.
    /// </para>
    /// <para>
    /// For help with choosing a value, see <see cref="LeaderElectionOptions.LeaseDuration"/>.
    /// </para>
    /// </remarks>
    public TimeSpan? LeaseDuration { get; set; }

    /// <summary>
    /// The text that this process publishes while it is the leader, for example its address. Other processes read it
    /// from <see cref="LeaderInfo.Value"/>. Defaults to <see langword="null"/>, which publishes nothing. Must be at
    /// most 1024 bytes in UTF-8.
    /// </summary>
    /// <remarks>Any process that is allowed to connect to corosync can read the text.</remarks>
    public string? Value { get; set; }

    /// <summary>
    /// The address at which corosync listens on this machine. Defaults to the text <c>"default"</c>. With that value,
    /// the address comes from the environment variable <c>QUORUM_ENDPOINT</c>. If the variable is not set, corosync is
    /// found automatically.
    /// </summary>
    /// <remarks>
    /// The other valid forms are <c>automatic</c>, <c>abstract:NAME</c>, <c>unix:/PATH</c> and <c>/PATH</c>. See
    /// <see cref="QuorumEndpoint.Parse"/> and <see cref="QuorumEndpoint.Default"/>.
    /// </remarks>
    public string Endpoint { get; set; } = QuorumMonitorSettings.DefaultEndpoint;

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
    /// How long the library waits before it ends the process, when the leader's work fails to stop after leadership is
    /// lost. Defaults to 1 s. Must be between zero and one day, or <see cref="Timeout.InfiniteTimeSpan"/>. For an
    /// infinite delay, write <c>"never"</c> as the value in a configuration file. With a longer delay than the default,
    /// the work can keep running while another leader takes over.
    /// </summary>
    /// <remarks>
    /// <para>
    /// If you call <see cref="ILeaderElection.RunWhileLeaderAsync"/> yourself, see
    /// <see cref="LeaderElectionOptions.ExitDelay"/>. The following describes a background service.
    /// </para>
    /// <para>
    /// Cancelled work first gets its grace period (<see cref="RunWhileLeaderOptions.Grace"/>) to stop. If it keeps
    /// running, this delay begins, and the host shuts down. If the work is still running after the delay, the library
    /// ends the process with exit code 1. If Pacemaker chose the leader, Pacemaker waits for the work to stop, and by
    /// default fences the node if that takes too long.
    /// </para>
    /// <para>
    /// When the host shuts down normally, the work may keep running beyond its grace period, until the host's
    /// <c>ShutdownTimeout</c> has passed. The delay begins only then, or earlier if leadership is lost or about to end.
    /// For debuggers and tests, see docs/stopping-work.md in the repository.
    /// </para>
    /// </remarks>
    [ConfigurationIgnore]
    public TimeSpan ExitDelay { get; set; } = StopRule.DefaultExitDelay;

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
        ExitDelay = ExitDelay,
        UnobservedError = unobservedError,
    };
}

// Reports invalid settings when the host starts, even if corosync cannot be reached.
internal sealed class LeaderElectionSettingsValidator(IEnumerable<SettingsSection> sections)
    : IValidateOptions<LeaderElectionSettings>
{
    public ValidateOptionsResult Validate(string? name, LeaderElectionSettings options) =>
        SettingsSection.Validate<LeaderElectionSettings>(sections, name, () => options.ToOptions(null).Validate());
}
