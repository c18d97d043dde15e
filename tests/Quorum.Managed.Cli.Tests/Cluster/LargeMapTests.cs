using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

// The command as a process, because only that has the limit of its heap.
[Category(Lane.Slow)]
public sealed class LargeMapTests
{
    [TestCase(10_000, 0, "10000\n", "^$")]
    [TestCase(20_000, 2, "0\n", "more than the 256 MiB of memory that this command can use")]
    public async Task Map_lists_what_fits_into_its_heap_and_names_that_limit(
        int keys, int exitCode, string lines, string error)
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        CmapValue value = CmapValue.Of(new string('x', 16_000));
        for (int i = 0; i < keys; i++)
        {
            simulator.SetKey($"large.{i}", value);
        }

        // Each key takes two round trips, which add up to minutes on a busy machine.
        await using NodeProcess map = CommandProcess.StartInShell(
            "set -o pipefail; \"$@\" | wc -l", "map", "large.", "--timeout", "1h", "--endpoint", simulator.Endpoint);
        map.CloseInput();
        CommandResult end = await map.WaitAsync(Wait.BuildBound);
        Assert.That((end.ExitCode, end.Output), Is.EqualTo((exitCode, lines)), end.Error);
        Assert.That(end.Error, Does.Match(error).And.Not.Contain("ulimit"));
    }
}
