using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cmap;

namespace Quorum.Managed;

// The errors that can occur when a map is opened or listed, and when a value has an unexpected type.
internal static class CmapErrors
{
    public static QuorumConnectException OldDaemon(IpcAddress address) => new(
        CorosyncError.NotSupported,
        0,
        IpcStage.Request,
        $"The daemon at {address} is corosync 2.x, which has no statistics map and could crash if asked for it; "
        + $"it was not asked. It needs corosync 3.0 or newer: {OptionNames.UseConfiguration}.");

    public static QuorumConnectException VersionUnknown(IpcAddress address, CorosyncError error) => new(
        error,
        0,
        IpcStage.Request,
        $"Could not find out whether the daemon at {address} has a statistics map: cmap answered with error "
        + $"{(int)error} ({error}). It was not asked, because corosync 2.x could crash. Try again, or "
        + $"{OptionNames.UseConfiguration}.");

    public static QuorumConnectException NoStatistics(IpcAddress address, CorosyncError error) =>
        error is CorosyncError.NotExist or CorosyncError.InvalidParam or CorosyncError.NotSupported
            ? new(
                CorosyncError.NotSupported,
                0,
                IpcStage.Request,
                $"The daemon at {address} does not offer the statistics map (error {(int)error}, {error}). It needs "
                + $"corosync 3.0 or newer: {OptionNames.UseConfiguration}.")
            : QuorumErrors.RefusedAtConnect(SetCurrentMapRequest.Name, error);

    public static QuorumException UnsafeToList(IpcAddress address) => new(
        CorosyncError.NotSupported,
        0,
        IpcStage.Request,
        $"The daemon at {address} may be older than corosync 3.1.4, which can crash when its statistics are listed; "
        + $"it was not asked. Read single keys, or {OptionNames.AllowUnsafeListing} if it has the fix, "
        + "as Debian's 3.1.2 does.");

    public static InvalidOperationException NotAnInteger(CmapValueType type) => new(
        type == CmapValueType.None
            ? "The value of this cmap key is longer than an integer. Read it with GetAsync or TryGet."
            : $"The value of this cmap key is not an integer; its type is {type}. Read it with GetAsync or TryGet.");

    public static OverflowException Negative(CmapValue value) =>
        new($"The value of this cmap key is negative: {value}. Read it with GetAsync or TryGet.");
}

// A key that the library reads for itself has a value of an unexpected type. Such a key must not count as missing,
// because a missing key often means that all is well: no stall, no two_node, no further node.
internal sealed class UnreadableValueException(string key, CmapValue value) : QuorumException(
    CorosyncError.NotSupported,
    0,
    IpcStage.Request,
    $"corosync's key {key} has an unexpected value (type {value.Type}), and cannot be read. If somebody has set it "
    + "with corosync-cmapctl, undo that. If corosync is newer than this program, update the program.");
