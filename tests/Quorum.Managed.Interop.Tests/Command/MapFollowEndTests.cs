using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cmap;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>
/// However map --follow ends, it deletes its tracker first. A real corosync shows a missing deletion only in a race,
/// with errors in its log, so the simulator watches for the request.
/// </summary>
[NotWith(Surroundings.OtherReleases, "It needs no daemon.")]
public sealed class MapFollowEndTests
{
    // The reader of the command's output gets the command's pid as its first line. The keys "long." fill the pipe.
    [TestCase("totem.", "kill $pid; cat", TestName = "Signal_ends_the_tracking")]
    [TestCase("totem.", "exit", TestName = "End_of_the_reader_ends_the_tracking")]
    [TestCase("long.", "exit", TestName = "Write_that_fails_ends_the_tracking")]
    [TestCase(
        "long.",
        "kill $pid; while [ -e /proc/$pid/fd/1 ]; do sleep 0.1; done",
        TestName = "Signal_during_a_write_that_nobody_reads_ends_the_tracking")]
    public async Task End_deletes_the_tracker(string prefix, string reader)
    {
        Deletions deletions = new();
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Outgoing = deletions });
        for (int i = 0; i < 200; i++)
        {
            simulator.SetKey($"long.{i}", CmapValue.Of(new string('x', 10_000)));
        }

        string[] command =
        [
            "sh",
            "-c",
            $"sh -c 'echo $$; exec \"$@\"' sh \"$@\" | {{ read -r pid; read -r line; {reader}; }}",
            "sh",
            .. QuorumCli.Command("map", prefix, "--follow", "--timeout", "1m", "--endpoint", simulator.Endpoint),
        ];
        await using NodeProcess shell = NodeProcess.Start(command);
        _ = await shell.WaitAsync(Wait.Bound);
        await simulator.WhenDisconnectedAsync();
        Assert.That(deletions.Count, Is.EqualTo(1));
    }

    private sealed class Deletions : IOutgoingMessages
    {
        public int Count { get; private set; }

        public byte[] Answer(string service, byte[] answer)
        {
            Count += WireMessage.ReadId(answer) == CmapTrackDeleteRequest.ResponseId ? 1 : 0;
            return answer;
        }

        public IEnumerable<byte[]> Events(string service, byte[] message) => [message];
    }
}
