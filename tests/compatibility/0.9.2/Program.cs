// A program written for commit f78db276. It must continue to compile and to run, so it is never changed.
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Quorum.Managed;
using Quorum.Managed.Hosting;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;

// The codec alone writes and reads a ring id and a member list.
RingId ring = new(new NodeId(1), Sequence: 13);
NodeId[] members = [new(1), new(2), new(3)];
byte[] message = new byte[NodeListChangedEvent.SizeOf(members.Length, joinedCount: 0, leftCount: 0)];
new NodeListChangedEvent(ring, members, joined: [], left: []).WriteTo(message);
NodeListChangedEvent changed = NodeListChangedEvent.Read(message);
Check($"{changed.RingId}: {string.Join(' ', changed.Members.ToArray())}" == "1.d: 1 2 3", "the ring and its members");

// A service container needs neither a host nor an ILoggerFactory.
await using QuorumSimulator simulator = QuorumSimulator.Start();
using CancellationTokenSource limit = new(TimeSpan.FromMinutes(2));
ServiceCollection services = new();
services.AddSingleton(typeof(ILogger<>), typeof(NullLogger<>));
services.AddQuorumMonitor(settings => settings.Endpoint = simulator.Endpoint);
await using ServiceProvider provider = services.BuildServiceProvider();
QuorumSnapshot snapshot = await provider.GetRequiredService<IQuorumMonitor>().WaitForQuorumAsync(limit.Token);
Check(snapshot.IsQuorate, "quorum without a host");
Console.WriteLine("all right");

static void Check(bool holds, string what)
{
    if (!holds)
    {
        throw new InvalidOperationException(what);
    }
}
