using Quorum.Managed.Ipc;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Benchmarks.Support;

// One-node clusters in private namespaces. Each measure gets a daemon that has just started, because a daemon gets
// slower with every connection that it has served. Only a dry run shares daemons.
internal static class BenchCluster
{
    // Short, because exec waits for proof that the token is going round.
    private static readonly TimeSpan Token = TimeSpan.FromSeconds(1);
    private static readonly Dictionary<(ClusterIpc Ipc, bool Device, bool RealTime), CorosyncCluster> Running = [];
    private static readonly Lazy<string?> NoSocket = new(FindWhyNoSocket);

    // Whether a daemon may serve several measures.
    public static bool IsShared { get; set; }

    // Why clusters cannot run here, or which native libraries are missing. Null if everything is available.
    public static string? WhyNot => Corosync.WhyNot ?? (HasLibraries ? null : "libquorum or libvotequorum is missing");

    private static bool HasLibraries => NativeQuorum.IsAvailable && QuorumFlipper.IsAvailable;

    // The transports that this build of corosync supports.
    public static ClusterIpc[] Transports =>
        NoSocket.Value is null ? [ClusterIpc.SharedMemory, ClusterIpc.Socket] : [ClusterIpc.SharedMemory];

    public static async Task<CorosyncNode> GetAsync(ClusterIpc ipc = ClusterIpc.SharedMemory, bool device = false) =>
        (await GetClusterAsync(ipc, device)).Node(1);

    // Unlike corosync's own default, ours is normal priority, as in the tables of other machines.
    public static async Task<CorosyncCluster> GetClusterAsync(
        ClusterIpc ipc = ClusterIpc.SharedMemory, bool device = false, bool realTime = false)
    {
        if (Running.TryGetValue((ipc, device, realTime), out CorosyncCluster? cluster))
        {
            if (IsShared)
            {
                return cluster;
            }

            // Run only one daemon at a time, because a second one would use processor time.
            await DisposeAllAsync();
        }
        else if (!IsShared)
        {
            await DisposeAllAsync();
        }

        cluster = await CorosyncCluster.StartAsync(
            new() { Ipc = ipc, QuorumDevice = device, Token = Token, Realtime = realTime });
        Running.Add((ipc, device, realTime), cluster);
        return cluster;
    }

    public static CorosyncNode Get(ClusterIpc ipc = ClusterIpc.SharedMemory, bool device = false) =>
        GetAsync(ipc, device).GetAwaiter().GetResult();

    public static async Task DisposeAllAsync()
    {
        foreach (CorosyncCluster cluster in Running.Values)
        {
            await cluster.DisposeAsync();
        }

        Running.Clear();
    }

    private static string? FindWhyNoSocket()
    {
        try
        {
            Get(ClusterIpc.Socket).Network.Run(static () => QuorumConnection.Connect().Dispose());
            return null;
        }
        catch (QuorumException e) when (e.Errno == Errno.ENOTSUP)
        {
            Progress.Say($"the socket transport is skipped: {e.Message}");
            return e.Message;
        }
        finally
        {
            // This daemon would otherwise run beside those of the micro-benchmarks' processes.
            if (!IsShared)
            {
                DisposeAllAsync().GetAwaiter().GetResult();
            }
        }
    }
}
