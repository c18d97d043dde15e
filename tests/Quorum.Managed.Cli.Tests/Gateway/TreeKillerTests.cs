using System.Globalization;
using Quorum.Managed.Gateway;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

/// <summary>How the gateway kills a call of --on-change.</summary>
public sealed class TreeKillerTests : ChildrenFixture
{
    private const int Children = 60;

    // It counts calls of read(2), because these do not depend on the load.
    [Test]
    public void Kill_ends_children_outside_the_group_and_reads_proc_only_a_few_times()
    {
        int bystander = SpawnSleeper();
        int shell = Spawn(
            "/bin/sh",
            "-c",
            $"i=0; while [ $((i += 1)) -le {Children} ]; do /usr/bin/setsid /bin/sleep 1000 & done; wait");
        Wait.Until(() => ChildrenOf(shell).Length == Children, "the children");
        int[] all = [shell, .. ChildrenOf(shell)];
        TreeKiller killer = new();
        int processes = CountProcesses();

        long before = CountReads();
        Assert.That(killer.Kill(shell), Is.Zero);
        long reads = CountReads() - before;

        Wait.Until(() => Array.TrueForAll(all, static process => StateOf(process) is null or 'Z'), "their end");
        Assert.That(StateOf(bystander), Is.Not.Null.And.Not.AnyOf('T', 'Z'));
        Assert.That(reads, Is.LessThan(Children / 3 * Math.Max(processes, CountProcesses())));
    }

    private static int CountProcesses() => Directory.GetDirectories("/proc").Length;

    // Zero if the kernel does not count them.
    private static long CountReads() => KernelFile.ReadLines("/proc/thread-self/io")
        .Select(static line => line.Split(": "))
        .Sum(static fields => fields is ["syscr", var count] ? long.Parse(count, CultureInfo.InvariantCulture) : 0);

    private static char? StateOf(int process) =>
        KernelFile.ReadLines($"/proc/{process}/stat") is [var stat] ? stat[stat.LastIndexOf(')') + 2] : null;
}
