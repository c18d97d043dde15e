using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Testing.Tests;

/// <summary>What one client can do to the simulator's rings and files. Other clients must not notice it.</summary>
[Category(Lane.Slow)]
public sealed class HostileClientTests() : FaultFixture(IpcConnectionType.SharedMemory)
{
    private const uint Outside = 0x20000000;
    private static readonly byte[] Ask = RawPeer.Request(0);
    private static readonly byte[] Track = RawPeer.Request(1, 24).Put(16, 1);

    [TearDown]
    public void AskHonestly()
    {
        using QuorumConnection honest = Connect();
        Assert.That(honest.GetQuorate(), Is.True);
    }

    [TestCase(1, 0, TestName = "Read_index_of_the_response_ring_outside_ends_that_connection")]
    [TestCase(2, 1, TestName = "Read_index_of_the_event_ring_outside_ends_that_connection_before_its_answer")]
    public void Read_index_outside(int ring, int request)
    {
        using RawClient client = RawClient.Connect(Simulator);
        client.Rings[ring].Header.Write(RawClient.ReadIndex, Outside);
        client.Send(request == 0 ? Ask : Track);
        client.WaitClosed();
    }

    [Test]
    public void Read_index_outside_ends_the_connection_at_the_next_event()
    {
        using RawClient client = RawClient.Connect(Simulator);
        client.Send(Track.With(16, 4));
        client.WaitForAnswers(1);
        client.Rings[2].Header.Write(RawClient.ReadIndex, Outside);
        Simulator.Cluster.SetQuorate(false);
        client.WaitClosed();
        Simulator.Cluster.SetQuorate(null);
    }

    [TestCase(Outside)]
    [TestCase(uint.MaxValue)]
    public void Answer_goes_where_the_simulator_writes_and_not_where_the_client_says(uint writeIndex)
    {
        using RawClient client = RawClient.Connect(Simulator);
        client.Rings[1].Header.Write(RawClient.WriteIndex, writeIndex);
        client.Send(Ask);
        client.WaitForAnswers(1);
        Assert.That(client.Rings[1].Data.ReadUInt32(4), Is.EqualTo(RawRing.Committed));
    }

    [TestCase(uint.MaxValue, 0xA1A1A1A1u)]
    [TestCase(1u << 20, 0xA1A1A1A1u)]
    [TestCase(16u, 0u)]
    public void Chunk_with_a_false_size_or_magic_ends_that_connection(uint size, uint magic)
    {
        using RawClient client = RawClient.Connect(Simulator);
        client.Send(Ask, size, magic);
        client.WaitClosed();
    }

    [Test]
    public void Rings_that_are_too_small_for_an_answer_lose_it()
    {
        using RawClient client = RawClient.Connect(Simulator, maxMessageSize: 0, "cmap");
        client.Send(GetClusterName(room: 16385));
        client.Send(RawPeer.Request(9, 24));
        client.WaitForAnswers(1);
    }

    // "simulated" has nine characters. The room for them has no room for the NUL.
    [TestCase(9, 40, 7u)]
    [TestCase(10, 50, 1u)]
    public void Room_without_a_place_for_the_end_of_a_text_is_refused(int room, int size, uint error)
    {
        using RawClient client = RawClient.Connect(Simulator, service: "cmap");
        client.Send(GetClusterName(room));
        client.WaitForAnswers(1);
        Assert.That(client.Rings[1].Data.ReadUInt32(0), Is.EqualTo((uint)size));
        Assert.That(client.Rings[1].Data.ReadUInt32(8 + 16), Is.EqualTo(error));
    }

    [TestCase(4, 272, TestName = "Iterators_are_limited")]
    [TestCase(7, 296, TestName = "Trackers_are_limited")]
    public void Handles_are_limited(int id, int size)
    {
        using RawClient client = RawClient.Connect(Simulator, service: "cmap");
        uint errors = 0;
        byte[] request = RawPeer.Request(id, size);
        for (uint i = 0; i < 6000 && errors == 0; i++)
        {
            // The answer to each stands at the same place while nothing else is sent.
            uint at = client.Rings[1].Header.ReadUInt32(RawClient.WriteIndex);
            client.Send(request);
            client.WaitForAnswers(1);
            errors = client.Rings[1].Data.ReadUInt32((at + 2 + 4) * 4) == 1 ? 0 : i;
            client.Rings[1].Header.Write(RawClient.ReadIndex, client.Rings[1].Header.ReadUInt32(RawClient.WriteIndex));
            client.Rings[1].Header.Write(RawClient.Semaphore, 0u);
        }

        Assert.That(errors, Is.InRange(1u, 4096u));
    }

    [Test]
    public void Client_that_reads_no_events_is_closed_before_they_use_up_the_memory()
    {
        using RawClient client = RawClient.Connect(Simulator);
        client.Send(Track.With(16, 4));
        client.WaitForAnswers(1);
        Simulator.Flood(1_200_000);
        Assert.That(Simulator.QueuedEvents, Is.Zero);
        client.WaitClosed();
    }

    [Test]
    public void Size_that_would_take_much_memory_is_refused()
    {
        using RawClient client = RawClient.Open(Simulator);
        Assert.That(client.Handshake(uint.MaxValue), Is.False);
        Assert.That(client.Answer.Get<int>(16), Is.EqualTo(-28));
    }

    [Test]
    public async Task Files_behind_a_link_in_the_place_of_the_directory_stay()
    {
        RawClient client = RawClient.Connect(Simulator);
        string own = client.Directory;
        string moved = own + "-moved";
        string victim = Directory.CreateTempSubdirectory("quorum-test-").FullName;
        string file = Path.Combine(victim, Path.GetFileName(client.Name(0)) + "-header");
        try
        {
            await File.WriteAllTextAsync(file, "of another program");
            Directory.Move(own, moved);
            Directory.CreateSymbolicLink(own, victim);
            client.Dispose();
            await Wait.ForAsync(Simulator.WhenDisconnectedAsync());
            Assert.That(File.Exists(file));
        }
        finally
        {
            client.Dispose();
            Directory.Delete(own);
            Directory.Delete(moved, recursive: true);
            Directory.Delete(victim, recursive: true);
        }
    }

    private static byte[] GetClusterName(long room) =>
        RawPeer.Request(2, 288).Put(16, (short)18).Put(24, "totem.cluster_name").Put(280, room);
}
