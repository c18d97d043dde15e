using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Tests.Connections;

/// <summary>A daemon that lists processes of nodes that are not in the ring.</summary>
public sealed class CpgGhostTests() : ServiceFixture("cpg")
{
    private static readonly CpgMember One = new(new NodeId(1), 10);
    private static readonly CpgMember Two = new(new NodeId(2), 20);
    private static readonly CpgMember Ghost = new(new NodeId(3), 30);

    [Test]
    public async Task Process_whose_node_died_while_it_joined_is_left_out_as_soon_as_the_ring_shows_it()
    {
        List<CpgMember[]> told = [];
        CpgConnectionOptions options = WithLimits(new CpgConnectionOptions
        {
            Callbacks = new() { GroupChanged = (_, change) => told.Add(change.Members.ToArray()) },
        });
        byte[] local = RawPeer.Response(7, 32, 1).Put(24, 1);
        await WithAnswersAsync(
            () => CpgConnection.ConnectAsync(options),
            [
                [local],
                [
                    Ring(1, 2),
                    Changed([One, Two], joined: [One]),
                    // Node 3 joins the ring: its processes are told before the ring is. It dies at once.
                    Changed([One, Two, Ghost], joined: [Ghost]),
                    Ring(1, 2),
                    Changed([One, Ghost], left: [Two]),
                    RawPeer.Response(9, 32, 1),
                ],
                [RawPeer.Response(10, 168, (int)CorosyncError.NoSections)],
                [Status(11)],
            ],
            connection =>
            {
                Assert.That(connection.GetGroups(), Is.Empty);
                Assert.That(connection.Dispatch(DispatchFlags.All), Is.EqualTo(5));
                return Task.CompletedTask;
            });
        Assert.That(told, Is.EqualTo(new[] { new[] { One, Two }, [One, Two, Ghost], [One] }));
    }

    private static byte[] Changed(CpgMember[] members, CpgMember[]? joined = null, CpgMember[]? left = null)
    {
        CpgChangedEvent change = new("group"u8, members, left ?? [], joined ?? []);
        byte[] message = new byte[1024];
        return message[..change.WriteTo(message)];
    }

    private static byte[] Ring(params uint[] nodes)
    {
        byte[] message = new byte[1024];
        NodeId[] members = [.. nodes.Select(static node => new NodeId(node))];
        return message[..new CpgRingEvent(new RingId(new NodeId(1), 1), members).WriteTo(message)];
    }
}
