using System.Net.Sockets;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Testing.Tests;

/// <summary>Clients that do anything, one after the other, to all services of the simulator.</summary>
[TestFixture(IpcConnectionType.SharedMemory)]
[TestFixture(IpcConnectionType.Socket)]
[NonParallelizable]
[Category(Lane.Slow)]
public sealed class RandomClientTests(IpcConnectionType transport) : FaultFixture(transport)
{
    private const int RoundsOfASeed = 100;
    private static readonly string[] Services = ["quorum", "cmap", "cfg", "votequorum", "cpg"];
    private static readonly uint[] Numbers = [0, 1, 4, 16, 24, 288, 4096, 0x7FFFFFFF, 0x80000000, 0xFFFFFFFF];

    [Test]
    public async Task Simulator_survives_and_keeps_nothing()
    {
        Run(0, 20); // what the runtime opens at first use
        await Wait.ForAsync(Simulator.WhenDisconnectedAsync());
        HeldResources before = HeldResources.Take();
        foreach (int seed in Rounds.Seeds)
        {
            int granted = Run(seed, RoundsOfASeed * Rounds.Factor);
            TestContext.Out.WriteLine($"{Transport}, seed {seed}: {granted} of the clients were granted a connection");
            Assert.That(granted, Is.Positive);
            using QuorumConnection honest = Connect();
            Assert.That(honest.GetQuorate(), Is.True);
        }

        await Wait.ForAsync(Simulator.WhenDisconnectedAsync());
        await HeldResources.NothingSinceAsync(before);
    }

    private int Run(int seed, int count)
    {
        int granted = 0;
        for (int round = 0; round < count; round++)
        {
            Random random = new(Rounds.SeedOf(seed, round));
            using RawClient client = RawClient.Open(Simulator, Services[random.Next(Services.Length)]);
            try
            {
                granted += Play(client, random) ? 1 : 0;
            }
            catch (Exception e) when (e is SocketException or EndOfStreamException or IOException)
            {
                // The simulator has closed the connection.
            }
        }

        return granted;
    }

    private bool Play(RawClient client, Random random)
    {
        if (random.Next(8) == 0)
        {
            client.Setup.Send(Bytes(random, random.Next(100)));
            return false;
        }

        if (!client.Handshake(random.Next(4) == 0 ? Numbers[random.Next(5)] : 12328))
        {
            return false;
        }

        using Socket? datagrams = Transport == IpcConnectionType.Socket ? client.OpenDatagrams() : null;
        for (int step = random.Next(12); step > 0; step--)
        {
            byte[] request = Request(random);
            if (datagrams is not null)
            {
                _ = datagrams.Send(request, SocketFlags.None, out _);
            }
            else
            {
                Step(client, random, request);
            }
        }

        return true;
    }

    private static void Step(RawClient client, Random random, byte[] request)
    {
        switch (random.Next(6))
        {
            case 0:
                int[] fields = [0, 4, 8, 8204, 8208, 8212, 8216, 8240];
                client.Rings[random.Next(3)].Header.Write(fields[random.Next(fields.Length)], Number(random));
                break;
            case 1:
                client.Rings[random.Next(3)].Data.Write(4 * random.Next(1024), Number(random));
                break;
            case 2:
                client.Ring(random.Next(200));
                break;
            default:
                client.Send(
                    request,
                    random.Next(20) == 0 ? Number(random) : null,
                    random.Next(20) == 0 ? Number(random) : 0xA1A1A1A1);
                break;
        }
    }

    // Mostly a header that a service knows, with anything behind it.
    private static byte[] Request(Random random)
    {
        int[] sizes = [0, 8, 16, 24, 32, 272, 288, 296, 1000];
        byte[] request = Bytes(random, sizes[random.Next(sizes.Length)]);
        if (request.Length >= 16 && random.Next(10) != 0)
        {
            request.Put(0, random.Next(-3, 12)).Put(4, 0).Put(8, request.Length);
        }

        return request;
    }

    private static byte[] Bytes(Random random, int count)
    {
        byte[] bytes = new byte[count];
        if (random.Next(2) == 0)
        {
            random.NextBytes(bytes);
        }

        return bytes;
    }

    private static uint Number(Random random) =>
        random.Next(2) == 0 ? Numbers[random.Next(Numbers.Length)] : (uint)random.Next(5000);
}
