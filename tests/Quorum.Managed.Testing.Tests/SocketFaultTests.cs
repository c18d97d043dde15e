using System.Net.Sockets;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cpg;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Testing.Tests;

/// <summary>What a client can do wrong where requests are datagrams.</summary>
public sealed class SocketFaultTests() : FaultFixture(IpcConnectionType.Socket)
{
    [Test]
    public async Task Client_that_closes_its_socket_before_the_answers_harms_nobody()
    {
        byte[] ask = RawPeer.Request(0);
        using RawClient client = RawClient.Connect(Simulator);
        using (Simulator.Inject(SimulatorFault.Hang()))
        {
            using Socket datagrams = client.OpenDatagrams();
            datagrams.Send(ask);
            datagrams.Send(ask);
            datagrams.Send(ask);
        }

        // The control file begins with the number of requests in flight, which this client does not count.
        Wait.Until(() => BitConverter.ToInt32(File.ReadAllBytes(client.Name(0))) == -3, "the requests were read");
        client.Dispose();
        await Wait.ForAsync(Simulator.WhenDisconnectedAsync());
    }

    [Test]
    public void Event_waits_until_the_client_has_opened_its_socket()
    {
        using RawClient client = RawClient.Connect(Simulator, service: "cpg");
        Simulator.Cluster.Leave(3);
        using Socket events = client.OpenDatagrams("-event", "-event-tx");
        Assert.That(events.Poll(Wait.Bound, SelectMode.SelectRead), "no event");
    }

    [Test]
    public async Task Event_that_is_too_long_for_a_client_is_lost_alone()
    {
        await using QuorumSimulator other = QuorumSimulator.Start(new() { Cluster = Simulator.Cluster, Node = 2 });
        using CpgConnection sender = CpgConnection.Connect(PatientOptions.At(other.Endpoint));
        sender.Join("group");
        using RawClient client = RawClient.Connect(Simulator, service: "cpg");
        using Socket requests = client.OpenDatagrams();
        using Socket events = client.OpenDatagrams("-event", "-event-tx");
        byte[] join = new byte[CpgJoinRequest.Size];
        new CpgJoinRequest("group", 1).WriteTo(join);
        requests.Send(join);
        Wait.Until(() => sender.GetMembers("group").Count == 2, "the client has joined");

        sender.Send(new byte[900_000]);
        sender.Send("end"u8);
        byte[] message = new byte[1 << 20];
        Wait.Until(
            () => events.Poll(0, SelectMode.SelectRead)
                && message.AsSpan(0, events.Receive(message)).IndexOf("end"u8) >= 0,
            "the message behind it");
    }
}
