using System.CommandLine;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Programs;

// The options that say where the daemon is, whom to trust, and what to ask for.
internal sealed class ConnectionArguments
{
    private const int LargestMessageSize = 64 * 1024 * 1024;

    private static readonly CorosyncConnectionOptions Defaults = new();

    private readonly Option<QuorumEndpoint?> _endpoint = ParsedOption.Create<QuorumEndpoint?>(
        "--endpoint",
        "ENDPOINT",
        "Where corosync listens: abstract:NAME for an abstract socket, unix:/PATH for a socket file, or automatic to " +
        $"try the usual places. Default: the environment variable {QuorumEndpoint.EnvironmentVariable} if it is set, " +
        "otherwise automatic.",
        QuorumEndpoint.Parse);

    private readonly Option<string?> _sharedMemory = ParsedOption.Create<string?>(
        "--shm-dir",
        "DIRECTORY",
        "The absolute path at which this process sees corosync's /dev/shm, for example in a container. Default: " +
        $"{Defaults.SharedMemoryDirectory}.",
        ParsedOption.ParseAbsolutePath);

    private readonly Option<uint[]?> _trustedUids = ParsedOption.Uids(
        "--trust-uid",
        "Also trust corosync if it runs as the user with this uid. By default, the process behind corosync's socket " +
        "must run as root or as your own user. Can be repeated.");

    private readonly Option<int?> _maxMessageSize = ParsedOption.Number(
        "--max-message-size",
        "BYTES",
        "The size in bytes of each ring buffer in /dev/shm. A connection to corosync has three of these buffers. " +
        $"Must be between {WireLimits.MinMaxMessageSize} and {LargestMessageSize}. Default: " +
        $"{Defaults.MaxMessageSize}, or {WireLimits.MinMaxMessageSize} for \"quorum wait\", \"quorum exec\" and " +
        "quorum-gateway. Additional connections, which read corosync's configuration or serve leases and elections, " +
        "may use another size, even if you set this option.",
        WireLimits.MinMaxMessageSize,
        LargestMessageSize);

    private readonly Option<QuorumModel?> _model = ParsedOption.Choice(
        "--model",
        "Which version of corosync's quorum notifications to use. v1 needs corosync 3.1.0 or newer. v0 does not " +
        "report which nodes joined and left, and its ring ids lack the node id. Default: v1 if corosync supports it, " +
        "otherwise v0.",
        ("v0", QuorumModel.V0),
        ("v1", QuorumModel.V1));

    private readonly Option<bool> _assumeV1 = new("--assume-model-v1")
    {
        Description = "Request version v1 of the quorum notifications without first checking corosync's version. Use " +
            "this only with corosync 3 or newer, because corosync 2.x can crash when it is asked for v1.",
    };

    private readonly bool _usesQuorum;

    // usesQuorum: false for a command that has no need of the quorum service, and so of its model.
    public ConnectionArguments(Command command, bool usesQuorum)
    {
        _usesQuorum = usesQuorum;
        _endpoint.CompletionSources.Add("automatic", "abstract:", "unix:");
        command.Add(_endpoint);
        command.Add(_sharedMemory);
        command.Add(_trustedUids);
        command.Add(_maxMessageSize);
        if (usesQuorum)
        {
            command.Add(_model);
            command.Add(_assumeV1);
        }
    }

    public QuorumConnectionOptions Apply(ParseResult result, QuorumConnectionOptions options)
    {
        options = options with
        {
            Endpoint = result.GetValue(_endpoint) ?? EndpointOfEnvironment(),
            SharedMemoryDirectory = result.GetValue(_sharedMemory) ?? options.SharedMemoryDirectory,
            AdditionalTrustedUids = result.GetValue(_trustedUids) ?? [],
            GivenMaxMessageSize = result.GetValue(_maxMessageSize) ?? options.GivenMaxMessageSize,
        };
        if (!_usesQuorum)
        {
            return options;
        }

        // If the user gives a model, there is no fallback to another one.
        QuorumModel? model = result.GetValue(_model);
        return options with
        {
            Model = model ?? QuorumModel.V1,
            FallBackToV0 = model is null,
            AssumeModelV1 = result.GetValue(_assumeV1),
        };
    }

    // Makes the library's messages advise the options of the programs. Call it before anything can fail.
    // useLive: what a user does who wants no lease.
    public static void NameOptions(string useLive)
    {
        OptionNames.TrustedUids = "--trust-uid";
        OptionNames.MaxMessageSize = "--max-message-size";
        OptionNames.SharedMemoryDirectory = "--shm-dir";
        OptionNames.AssumeModelV1 = "--assume-model-v1";
        OptionNames.LeaseMargin = "--lease-margin";
        OptionNames.LeaseDuration = "--lease-duration";
        OptionNames.UseModelV0 = "use --model v0";
        OptionNames.UseFallback = OptionNames.UseModelV0;
        OptionNames.UseConfiguration = "leave out --stats";
        OptionNames.AllowUnsafeListing = "use --allow-unsafe-listing";
        OptionNames.UseLive = useLive;
        OptionNames.Reconnect = null;
    }

    // A wrong variable is a usage error here. QuorumEndpoint.Default would report it as a failure to connect.
    private static QuorumEndpoint EndpointOfEnvironment()
    {
        try
        {
            return QuorumEndpoint.FromEnvironment();
        }
        catch (FormatException e)
        {
            throw new UsageException(e.Message);
        }
    }
}
