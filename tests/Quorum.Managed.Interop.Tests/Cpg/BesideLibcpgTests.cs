using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Cpg;

/// <summary>
/// On each of three nodes a member through this library and one through libcpg, all in one group. Both must be told the
/// same, in the same order. The nodes are real ones, or simulated.
/// </summary>
[TestFixture(ClusterIpc.SharedMemory, false)]
[TestFixture(ClusterIpc.Socket, false)]
[TestFixture(ClusterIpc.SharedMemory, true)]
[TestFixture(ClusterIpc.Socket, true)]
[NotWith(Surroundings.Bullseye, "Groups need corosync 3.1.6.")]
public sealed class BesideLibcpgTests(ClusterIpc ipc, bool simulated) : CorosyncFixture
{
    private static readonly int[] Sizes = [0, 1, 100, 10_000, 500_000, CpgConnection.MaxMessageLength];

    private readonly List<(ManagedMember Managed, NativeMember Native)> _nodes = [];
    private CpgWorld _world = null!;

    private IEnumerable<CpgTranscript> All => _nodes.SelectMany(static node => Both(node));

    [SetUp]
    public async Task JoinGroup()
    {
        Requirement.Check(NativeCpg.IsAvailable ? null : "There is no libcpg.so.4 (libcpg4).", Assert.Ignore, Assert.Fail);
        _world = await CpgWorld.StartAsync(ipc, simulated);
        for (int node = 1; node <= 3; node++)
        {
            AddMembers(node);
        }

        WaitMembers(All, 6);
        _nodes[0].Managed.Send("begin"u8);
        WaitMessage(All, "begin");
    }

    [TearDown]
    public async Task StopCluster()
    {
        All.ToList().ForEach(static member => member.Dispose());
        _nodes.Clear();
        if (_world is not null)
        {
            await _world.DisposeAsync();
        }
    }

    [Test]
    public void Messages_of_all_sizes_come_to_all_in_one_order()
    {
        foreach (int size in Sizes)
        {
            byte[] message = new byte[size];
            new Random(Rounds.SeedOf(Rounds.Seed, size)).NextBytes(message);
            All.ToList().ForEach(member => member.Send(message));
        }

        // In fragments. Messages of others may come between them.
        _nodes[1].Native.Send(new byte[3_000_000]);
        _nodes[2].Managed.Send("end"u8);

        // Only the messages of one sender keep their order, so "end" need not come last.
        int lines = 1 + (6 * Sizes.Length) + 2;
        WaitAll(All, member => member.After("begin").Split('\n').Length >= lines, "all messages");
        string[] told = [.. All.Select(static member => member.After("begin"))];
        Assert.That(told, Is.All.EqualTo(told[0]));
        Assert.That(told[0].Split('\n'), Has.Length.EqualTo(lines), told[0]);
        Assert.That(told[0], Does.Contain(": 3000000 bytes ").And.Contain(": end"));
    }

    [Test]
    public async Task Changes_are_reported_alike_through_a_cut_a_merge_a_kill_and_a_return()
    {
        await _world.PartitionAsync();
        WaitMembers(All.Take(4), 4);
        WaitMembers(All.Skip(4), 2);
        _nodes[0].Native.Send("one side"u8);
        _nodes[2].Managed.Send("other side"u8);
        WaitMessage(All.Take(4), "one side");
        WaitMessage(All.Skip(4), "other side");
        await _world.HealAsync();
        WaitMembers(All, 6);
        _nodes[2].Managed.Send("merged"u8);
        WaitMessage(All, "merged");
        AssertAlike();
        Assert.That(_nodes[0].Managed.Has("other side"), Is.False);

        (ManagedMember managed, NativeMember native) = _nodes[2];
        await _world.KillAsync(3);
        Assert.Throws<QuorumConnectionClosedException>(() => Wait.Until(
            () =>
            {
                managed.Pump();
                return false;
            },
            "the end of the connection"));
        managed.Dispose();
        native.Dispose();
        _nodes.RemoveAt(2);
        WaitMembers(All, 4);
        await _world.StartNodeAsync(3);
        AddMembers(3);
        WaitMembers(All, 6);

        _nodes[0].Native.Leave();
        _nodes[1].Managed.Leave();
        WaitMembers(_nodes[2..].SelectMany(static node => Both(node)), 4);
        _nodes[2].Native.Send("end"u8);
        WaitMessage([_nodes[0].Managed, _nodes[1].Native, _nodes[2].Managed, _nodes[2].Native], "end");
        // Who left was told so, and nothing after it.
        _nodes[1].Managed.Pump();
        Assert.That(_nodes[1].Managed.Lines[^1], Does.EndWith("/2"));
        Assert.That(_nodes[0].Managed.After("merged"), Is.EqualTo(_nodes[1].Native.After("merged")));
    }

    private static CpgTranscript[] Both((ManagedMember Managed, NativeMember Native) node) => [node.Managed, node.Native];

    // libcpg comes first: it joins with the process id, and fails where that is taken.
    private void AddMembers(int node)
    {
        NativeMember native = new(_world.Network(node), "both");
        _nodes.Add((new ManagedMember(_world.Network(node), "both"), native));
    }

    private static void WaitMembers(IEnumerable<CpgTranscript> members, int count) =>
        WaitAll(members, member => member.Members == count, $"{count} members");

    private static void WaitMessage(IEnumerable<CpgTranscript> members, string text) =>
        WaitAll(members, member => member.Has(text), text);

    private static void WaitAll(IEnumerable<CpgTranscript> members, Func<CpgTranscript, bool> condition, string what)
    {
        CpgTranscript[] all = [.. members];
        Wait.Until(
            () =>
            {
                Array.ForEach(all, static member => member.Pump());
                return Array.TrueForAll(all, member => condition(member));
            },
            what);
    }

    // Both members of a node are told the same. Nodes of different sides are not.
    private void AssertAlike()
    {
        foreach ((ManagedMember managed, NativeMember native) in _nodes)
        {
            Assert.That(managed.After("begin"), Is.EqualTo(native.After("begin")));
        }
    }
}
