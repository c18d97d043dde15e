using Quorum.Managed.Ipc;

namespace Quorum.Managed;

// How error messages name the options that they recommend. By default these are this library's properties. Users of the
// command-line programs cannot set a property, so at their start the programs replace these names with those of their
// own options.
internal static class OptionNames
{
    public static string TrustedUids
    {
        set => IpcOptionNames.TrustedUids = value;
    }

    public static string MaxMessageSize
    {
        set => IpcOptionNames.MaxMessageSize = value;
    }

    public static string SharedMemoryDirectory
    {
        set => IpcOptionNames.SharedMemoryDirectory = value;
    }

    public static string? Reconnect
    {
        set => IpcOptionNames.Reconnect = value;
    }

    public static string AssumeModelV1 { get; set; } = nameof(QuorumConnectionOptions.AssumeModelV1);

    public static string LeaseMargin { get; set; } = nameof(QuorumMonitorOptions.LeaseMargin);

    public static string LeaseDuration { get; set; } = nameof(LeaderElectionOptions.LeaseDuration);

    public static string UseModelV0 { get; set; } = "use QuorumModel.V0";

    public static string UseFallback { get; set; } = "set " + nameof(QuorumConnectionOptions.FallBackToV0);

    public static string UseConfiguration { get; set; } = "use CmapMap.Configuration";

    public static string AllowUnsafeListing { get; set; } = "set AllowUnsafeListing";

    public static string UseLive { get; set; } = "use QuorumAssurance.Live";
}
