using System.Collections.Concurrent;
using System.Text;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cmap;

namespace Quorum.Managed;

// Keeps newer requests away from corosync 2.x, which does not check a request's id and can crash: MODEL_GETTYPE of the
// quorum service, and some of cfg. The probe asks cmap of the same daemon for a key that only 2.x has, once per daemon
// process. Without an answer, the daemon is treated as a 2.x. docs/compatibility.md, "corosync 2.x".
internal static class OldDaemonProbe
{
    // The daemons that were already checked, by the result of Identify.
    private static readonly ConcurrentDictionary<string, DaemonVersion> Known = new(StringComparer.Ordinal);

    // Whether the daemon may be asked for model V1. Part of a connect that has this deadline. Throws if V1 is not
    // possible, unless the options allow V0.
    public static async ValueTask<bool> ProbeModelV1Async(
        IpcConnection quorum, QuorumConnectionOptions options, Deadline deadline, CallMode mode) =>
        options.AssumeModelV1
        || await AskAsync(quorum, WireLimits.ServiceName, options, deadline, mode).ConfigureAwait(false) switch
        {
            { IsCorosync2: false } => true,
            { IsCorosync2: true } when options.FallBackToV0 == true => false,
            { IsCorosync2: true } => throw QuorumErrors.OldDaemon(quorum.Address),
            DaemonVersion version =>
                throw QuorumErrors.ModelUnknown(quorum.Address, version.Errno, version.Why!, version.Cause),
        };

    // Finds out whether a daemon is a corosync 2.x, given a connection to any of its services.
    public static async ValueTask<DaemonVersion> AskAsync(
        IpcConnection connection,
        string service,
        CorosyncConnectionOptions options,
        Deadline deadline,
        CallMode mode)
    {
        // libqb names a service's socket after the service. So a listener that is bound to another name is not
        // corosync.
        IpcAddress bound = connection.BoundAddress ?? connection.Address;
        string name = bound.IsPath ? Path.GetFileName(bound.Value) : bound.Value;
        if (!string.Equals(name, service, StringComparison.Ordinal))
        {
            return DaemonVersion.Corosync3;
        }

        string? process = Identify(connection.Peer.ProcessId);
        if (process is not null && Known.TryGetValue(process, out DaemonVersion? known))
        {
            return known;
        }

        // Look for cmap only next to the address at which this daemon was found.
        CorosyncConnectionOptions cmap = options with
        {
            Endpoint = QuorumEndpoint.At(PlaceOf(connection, service, options.Endpoint)),
            MaxMessageSize = WireLimits.MinMaxMessageSize,
        };
        try
        {
            using IpcConnection probe = await TypedRequests
                .ConnectAsync(cmap, WireLimits.CmapServiceName, deadline, mode).ConfigureAwait(false);
            OldDaemonProbeResponse answer = probe.Read<OldDaemonProbeRequest, OldDaemonProbeResponse>(await probe
                .SendAsync<OldDaemonProbeRequest, OldDaemonProbeResponse>(
                    default, deadline, options.ConnectTimeout, mode)
                .ConfigureAwait(false));
            return Conclude(connection, probe, process, answer);
        }
        catch (IpcException e)
        {
            return Unreachable(connection, cmap, e);
        }
    }

    internal static void Forget() => Known.Clear();

    // The address of the daemon's quorum service, given the one at which another of its services was found.
    private static IpcAddress PlaceOf(IpcConnection connection, string service, QuorumEndpoint endpoint)
    {
        IpcAddress[] ofService = [.. endpoint.Resolve(service)];
        return endpoint.Addresses[Math.Max(0, Array.IndexOf(ofService, connection.Address))];
    }

    private static DaemonVersion Conclude(
        IpcConnection connection, IpcConnection probe, string? process, OldDaemonProbeResponse answer)
    {
        if (probe.Peer != connection.Peer)
        {
            throw QuorumErrors.DaemonChanged(connection.Address);
        }

        if (answer.Error is not (CorosyncError.Ok or CorosyncError.NotExist))
        {
            return new DaemonVersion(null, Why: $"cmap answered with error {(int)answer.Error} ({answer.Error}).");
        }

        DaemonVersion version = new(IsCorosync2: answer.Error == CorosyncError.Ok);
        if (process is not null)
        {
            Known[process] = version;
        }

        return version;
    }

    // Throws if the daemon has gone or is too slow, because the connect then fails, whatever the daemon's version is.
    private static DaemonVersion Unreachable(
        IpcConnection connection, CorosyncConnectionOptions cmap, IpcException cause)
    {
        if (cause is IpcClosedException { InnerException: WireFormatException malformed })
        {
            return new DaemonVersion(
                null, Why: "The answer of cmap is not understood: " + malformed.Message, Cause: malformed);
        }

        try
        {
            // Find out whether only cmap is missing, or the whole daemon has gone.
            Span<byte> nothing = stackalloc byte[WireLimits.LargestEventSize];
            _ = connection.TryReadEvent(nothing);
        }
        catch (IpcException gone)
        {
            throw QuorumErrors.Connecting(gone);
        }

        if (cause.Errno is Errno.EAGAIN or Errno.ETIMEDOUT)
        {
            throw QuorumErrors.Connecting(cause);
        }

        IpcAddress address = cmap.Endpoint.AddressesOf(WireLimits.CmapServiceName)[0];
        return new DaemonVersion(
            null,
            cause.Errno,
            $"Its service cmap at {address}, which would tell, cannot be used: {cause.Problem}",
            cause);
    }

    // The id of a process and the time at which it started, which together no other process has. Null if /proc does not
    // show the process.
    private static string? Identify(int processId)
    {
        // In a container the file is usually missing, and the first exception of a process takes milliseconds.
        string id = processId.ToString(Invariant.Numbers);
        string path = "/proc/" + id + "/stat";
        if (!File.Exists(path))
        {
            return null;
        }

        try
        {
            // Field 22. Field 2 is the program's name in parentheses, which may contain any character.
            string stat = Encoding.UTF8.GetString(File.ReadAllBytes(path));
            string[] fields = stat[(stat.LastIndexOf(')') + 1)..].Trim().Split(' ');
            return fields.Length > 22 - 3 ? id + " " + fields[22 - 3] : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}

// Whether a daemon is corosync 2.x. Null if that could not be found out. Why then has the reason.
internal sealed record DaemonVersion(bool? IsCorosync2, int Errno = 0, string? Why = null, Exception? Cause = null)
{
    public static DaemonVersion Corosync3 => new(IsCorosync2: false);
}
