using System.Globalization;
using System.Runtime.InteropServices;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>Cluster daemons commonly lock their memory, which includes the files of their connections.</summary>
[NonParallelizable]
public sealed class LockedMemoryTests
{
    [TestCase(IpcConnectionType.SharedMemory)]
    [TestCase(IpcConnectionType.Socket)]
    public async Task Dispose_with_locked_memory_leaves_nothing_in_client_and_simulator(IpcConnectionType transport) =>
        Assert.That(await HeldResources.LeakedByAsync(() => ConnectLockAndDisposeAsync(transport)), Is.Empty);

    private static async Task ConnectLockAndDisposeAsync(IpcConnectionType transport)
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Transport = transport });
        QuorumConnectionOptions options = PatientOptions.At(simulator.Endpoint);
        using QuorumConnection connection = await QuorumConnection.ConnectAsync(options with { AssumeModelV1 = true });
        LockMappedFiles();
    }

    // One page of each file is enough, and needs no privilege.
    private static void LockMappedFiles()
    {
        int[] results =
        [
            .. File.ReadAllLines("/proc/self/maps")
                .Where(static line => line.Contains("/dev/shm/qb-", StringComparison.Ordinal))
                .Select(static line => nuint.Parse(
                    line.Split('-')[0], NumberStyles.HexNumber, CultureInfo.InvariantCulture))
                .Select(static address => Lock(address, 1)),
        ];
        Assert.That(results, Is.Not.Empty.And.All.Zero);
    }

    [DllImport("libc", EntryPoint = "mlock")]
    private static extern int Lock(nuint address, nuint length);
}
