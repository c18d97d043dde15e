using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cmap;

namespace Quorum.Managed;

// Asks cmap whether the daemon has the fault of corosync before 3.1.6, which loses a group's messages while a ring is
// formed. docs/compatibility.md, "Versions".
internal static class MessageLossProbe
{
    // cmap has no key with the version. This key came with 3.1.6, and the known backports of the fix have it too.
    public const string KeySince316 = "runtime.config.totem.cancel_token_hold_on_retransmit";

    // Returns true only if cmap of this very daemon says that the key is missing. A container may have no access to
    // cmap, and that must not keep it out of a group.
    public static async ValueTask<bool> FindsFaultAsync(
        PeerCredentials daemon, CorosyncConnectionOptions options, Deadline deadline, CallMode mode)
    {
        options = options with { MaxMessageSize = WireLimits.MinMaxMessageSize };
        try
        {
            using IpcConnection cmap = await TypedRequests
                .ConnectAsync(options, WireLimits.CmapServiceName, deadline, mode).ConfigureAwait(false);
            CmapGetNumberResponse answer = await cmap.ExchangeAsync<CmapGetNumberRequest, CmapGetNumberResponse>(
                new(KeySince316), deadline, options.RequestTimeout, mode).ConfigureAwait(false);
            return answer.Error == CorosyncError.NotExist && cmap.Peer == daemon;
        }
        catch (IpcException)
        {
            return false;
        }
    }
}
