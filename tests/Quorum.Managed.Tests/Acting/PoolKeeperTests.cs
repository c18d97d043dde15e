using System.Diagnostics;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Tests;

/// <summary>A program whose thread pool has been idle reaches the limit of its threads.</summary>
[Parallelizable(ParallelScope.Children)]
[Category(Lane.Slow)]
public sealed class PoolKeeperTests
{
    // Less than the stack of one thread. A limit of processes would not hold for root.
    private const long FreeAddresses = 256L << 20;

    [Test]
    public async Task Work_ends_after_a_loss()
    {
        using RawOldDaemon daemon = new(is2x: false);
        await using NodeProcess program = await StartAtLimitAsync(daemon);
        daemon.Say(quorate: false, 12, 1);
        Assert.That(await program.ReadLineAsync(Wait.Bound), Is.EqualTo("the work has ended"), program.Error);
    }

    [Test]
    public async Task Pool_runs_after_the_limit_has_passed()
    {
        using RawOldDaemon daemon = new(is2x: false);
        await using NodeProcess program = await StartAtLimitAsync(daemon);
        daemon.Say(quorate: true, 12, 1, 2);
        await OrderAsync(program, "see two members");
        await LimitAddressesAsync(program, "unlimited");
        await OrderAsync(program, "run a task");
    }

    private static async Task<NodeProcess> StartAtLimitAsync(RawOldDaemon daemon)
    {
        NodeProcess program = NodeProcess.Start(
            ["dotnet", Path.Combine(AppContext.BaseDirectory, "Quorum.Managed.TestPeer.dll"), "idle-pool", daemon.Path],
            [new("DOTNET_Thread_DefaultStackSize", "0x20000000"), new("DOTNET_TieredCompilation", "0")]);
        try
        {
            Assert.That(await program.ReadLineAsync(Wait.Bound), Is.EqualTo("idle"), program.Error);
            using Process process = Process.GetProcessById(program.Pid);
            await LimitAddressesAsync(program, $"{process.VirtualMemorySize64 + FreeAddresses}");
            await OrderAsync(program, "use up the threads");
            return program;
        }
        catch
        {
            await program.DisposeAsync();
            throw;
        }
    }

    private static async Task LimitAddressesAsync(NodeProcess program, string softLimit)
    {
        await using NodeProcess limit =
            NodeProcess.Start(["prlimit", $"--pid={program.Pid}", $"--as={softLimit}:"]);
        CommandResult end = await limit.WaitAsync(Wait.Bound);
        Assert.That(end.ExitCode, Is.Zero, end.Error);
    }

    private static async Task OrderAsync(NodeProcess program, string step)
    {
        await program.WriteLineAsync(step);
        Assert.That(await program.ReadLineAsync(Wait.Bound), Is.EqualTo("done"), $"{step}: {program.Error}");
    }
}
