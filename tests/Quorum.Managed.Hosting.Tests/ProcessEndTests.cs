using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>When the library ends a process, and when it does not. Each case is a process of HungHost.</summary>
[Parallelizable(ParallelScope.Children)]
[Category(Lane.Slow)]
public sealed class ProcessEndTests
{
    private const string Ends = "The library ends this process";

    [Test]
    public async Task Planned_stop_with_quorum_lets_slow_work_and_other_services_finish()
    {
        CommandResult end = await RunAsync(Hang.IgnoresTheToken, ["EndsSlowly=yes"], Terminate);
        Assert.That((end.ExitCode, end.Output), Is.EqualTo((0, "the batch is finished\nthe state is saved\n")), end.Error);
    }

    [Test]
    public async Task Loss_of_quorum_during_a_planned_stop_ends_the_process()
    {
        CommandResult end = await RunAsync(
            Hang.HasAForegroundThread,
            ["ShutdownTimeoutSeconds=3600"],
            static async (host, nodes) =>
            {
                host.Signal(NodeProcess.Terminate);
                await Wait.UntilAsync(() => host.Error.Contains("The host waits for it"), "the end of the grace");
                nodes.Cluster.Partition([1]);
            });
        Assert.That(end.ExitCode, Is.EqualTo(1), end.Error);
        Assert.That(end.Error, Does.Contain(Ends));
    }

    // HungHost has always made a fake.
    [Test]
    public async Task Fake_and_simulator_spare_no_service_that_does_not_use_them()
    {
        CommandResult end = await RunAsync(Hang.HasAForegroundThread, ["OwnSimulator=unused"], Cut);
        Assert.That(end.ExitCode, Is.EqualTo(1), end.Error);
        Assert.That(end.Error, Does.Contain(Ends).And.Not.Contain("starved"));
    }

    [Test]
    public async Task Simulator_in_the_process_spares_the_service_that_uses_it()
    {
        CommandResult end = await RunAsync(
            Hang.IgnoresTheToken,
            ["OwnSimulator=used", "ShutdownTimeoutSeconds=1", "Lingers=yes", "Catches=yes"],
            Terminate);
        Assert.That(end.Output, Does.EndWith("Main returns\n"), end.Error);
        Assert.That(end.ExitCode, Is.Zero, "what Main returns");
    }

    [TestCase("never", true)]
    [TestCase("1h", true)]
    [TestCase("0s", false)]
    public async Task ExitDelay_says_how_long_the_process_may_live_on(string delay, bool livesOn)
    {
        CommandResult end = await RunAsync(
            livesOn ? Hang.IgnoresTheToken : Hang.HasAForegroundThread,
            ["ExitDelay=" + delay, "Lingers=yes", "Catches=yes"],
            Cut);
        Assert.That(end.ExitCode, Is.EqualTo(1), end.Error);
        Assert.That(end.Error.Contains(Ends), Is.Not.EqualTo(livesOn), end.Error);
    }

    [Test]
    public async Task ExitDelay_is_not_that_of_another_monitor_with_the_same_name()
    {
        CommandResult end = await RunAsync(
            Hang.IgnoresTheToken, ["Namesake=yes", "ExitDelay=never", "Lingers=yes", "Catches=yes"], Cut);
        Assert.That(end.Output, Does.EndWith("Main returns\n"), end.Error);
    }

    [Test]
    public async Task Work_that_throws_ends_the_process_with_1_although_Main_returns_0()
    {
        CommandResult end = await RunAsync(
            Hang.IgnoresTheToken, ["Throws=yes", "Catches=yes"], static (_, _) => Task.CompletedTask);
        Assert.That(end.ExitCode, Is.EqualTo(1), end.Error);
    }

    [Test]
    public async Task Full_disk_does_not_turn_the_exit_into_an_abort([Values] bool handlerWrites)
    {
        CommandResult end = await RunAsync(
            Hang.HasAForegroundThread,
            handlerWrites ? ["WritesAtExit=yes"] : [],
            Cut,
            ["sh", "-c", "exec \"$@\" 2>/dev/full", "sh"]);
        Assert.That(end.ExitCode, Is.EqualTo(1));
    }

    [Test]
    public async Task Starved_thread_pool_is_named_as_the_cause()
    {
        CommandResult end = await RunAsync(Hang.BlocksThePool, [], Cut);
        Assert.That(end.ExitCode, Is.EqualTo(1), end.Error);
        Assert.That(end.Error, Does.Contain("The thread pool is starved"));
    }

    [Test]
    public async Task First_process_of_a_container_with_a_handler_that_blocks_ends_with_1()
    {
        Requirement.Check(Rights.WhyNoNamespaces, Assert.Ignore, Assert.Fail);
        CommandResult end = await RunAsync(
            Hang.BlocksAHandlerOfTheExit, [], Cut, ["unshare", "--pid", "--fork", "--mount-proc", "--kill-child"]);
        Assert.That(end.ExitCode, Is.EqualTo(1), end.Error);
        Assert.That(end.Error, Does.Contain(Ends));
    }

    private static Task Terminate(NodeProcess host, SimulatorGroup nodes)
    {
        host.Signal(NodeProcess.Terminate);
        return Task.CompletedTask;
    }

    private static Task Cut(NodeProcess host, SimulatorGroup nodes)
    {
        nodes.Cluster.Partition([1]);
        return Task.CompletedTask;
    }

    // With these settings only the cluster takes quorum away, and a busy machine does not.
    private static async Task<CommandResult> RunAsync(
        Hang hang, string[] settings, Func<NodeProcess, SimulatorGroup, Task> play, string[]? wrapper = null)
    {
        await using SimulatorGroup nodes = SimulatorGroup.Start(3);
        await using NodeProcess host = NodeProcess.Start(
            [
                .. wrapper ?? [], "dotnet", typeof(HungHost).Assembly.Location, nodes[1].Endpoint, $"{hang}", "Quorate",
                "-", "Assurance=None", "MaxStaleness=10m", .. settings,
            ]);
        Assert.That(await host.ReadLineAsync(Wait.Bound), Is.EqualTo("works"), host.Error);
        await play(host, nodes);
        return await host.WaitAsync(Wait.Bound);
    }
}
