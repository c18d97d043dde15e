using System.Runtime.Versioning;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;

namespace Quorum.Managed.Cli.Tests;

/// <summary>Each key of the node list takes a request, so the command reads the list through one reader.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class LeadersCostTests
{
    [Test]
    public async Task Leaders_asks_cmap_no_more_often_than_nodes()
    {
        int ofNodes = await CountAsync("nodes", ExitCodes.Done);

        Assert.That(await CountAsync("leaders", ExitCodes.NothingFound), Is.AtMost(ofNodes));
    }

    private static async Task<int> CountAsync(string command, int exitCode)
    {
        Counter counter = new();
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Outgoing = counter });

        CommandRun result = await CommandRun.InvokeAsync(command, "--endpoint", simulator.Endpoint);

        Assert.That(result.ExitCode, Is.EqualTo(exitCode), result.Error);
        return counter.Answers;
    }

    private sealed class Counter : IOutgoingMessages
    {
        private int _answers;

        public int Answers => Volatile.Read(ref _answers);

        public byte[] Answer(string service, byte[] answer)
        {
            _ = Interlocked.Add(ref _answers, service == WireLimits.CmapServiceName ? 1 : 0);
            return answer;
        }

        public IEnumerable<byte[]> Events(string service, byte[] message) => [message];
    }
}
