using Quorum.Managed;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;

if (!OperatingSystem.IsLinux())
{
    await Console.Error.WriteLineAsync(
        "This sample needs Linux. Run it in WSL 2 or on a Linux machine: docs/compatibility.md#windows-and-macos.");
    return 1;
}

// Node 1 of three, simulated in this process. It speaks the same protocol as corosync, over real shared memory.
await using QuorumSimulator simulator = QuorumSimulator.Start();
QuorumConnectionOptions options = new() { Endpoint = QuorumEndpoint.Parse(simulator.Endpoint) };

await using QuorumConnection connection = await QuorumConnection.ConnectAsync(options);
Console.WriteLine($"Connected to node 1 of a simulated cluster. Transport: {connection.ConnectionType}.");
await connection.TrackStartAsync(TrackFlags.Changes);
await PrintUntilAsync(quorate: true);

Console.WriteLine("The network cuts node 1 off from nodes 2 and 3.");
simulator.Cluster.Partition([1], [2, 3]);
await PrintUntilAsync(quorate: false);

Console.WriteLine("The network is repaired.");
simulator.Cluster.Heal();
await PrintUntilAsync(quorate: true);
return 0;

async Task PrintUntilAsync(bool quorate)
{
    await foreach (QuorumNotification notification in connection.ReadNotificationsAsync())
    {
        Console.WriteLine($"    {notification}");
        if (notification is QuorumChanged now && now.Quorate == quorate)
        {
            return;
        }
    }
}
