using System.Runtime.InteropServices;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

public sealed class WaitCommandTests
{
    [Test]
    public async Task Wait_with_quorum_exits_with_0()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        CommandRun run = await CommandRun.InvokeAsync("wait", "--endpoint", simulator.Endpoint, "--timeout", "1m");
        Assert.That(run.ExitCode, Is.EqualTo(ExitCodes.Done), run.Error);
    }

    [Test]
    public async Task Wait_without_quorum_is_not_quorate()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        simulator.Cluster.Partition([1], [2, 3]);
        CommandRun run = await GrowingLimit.RunAsync(
            TimeSpan.FromSeconds(1),
            limit => CommandRun.InvokeAsync(
                "wait", "--endpoint", simulator.Endpoint, "--timeout", $"{limit.TotalSeconds}s"),
            static run => !run.Error.Contains(" s: unknown", StringComparison.Ordinal));
        Assert.That(run.ExitCode, Is.EqualTo(ExitCodes.NotQuorate), run.Error);
    }

    [Test]
    public async Task Wait_without_a_daemon_is_unknown()
    {
        long start = Environment.TickCount64;
        CommandRun run = await CommandRun.InvokeAsync(
            "wait", "--endpoint", CommandRun.NoSuchEndpoint, "--timeout", "300ms");
        Assert.That(run.ExitCode, Is.EqualTo(ExitCodes.Unknown));

        // The line "still waiting" may come first only if the timer was that late.
        bool isLate = Environment.TickCount64 - start >= WaitingNotice.Interval;
        Assert.That(
            isLate ? run.Error.TrimEnd().Split('\n')[^1] : run.Error,
            Does.StartWith("quorum: not quorate after 300 ms: unknown"));
    }

    // As status does.
    [Test]
    public async Task Wait_that_is_over_prints_the_object_all_the_same()
    {
        CommandRun run = await CommandRun.InvokeAsync(
            "wait", "--json", "--endpoint", CommandRun.NoSuchEndpoint, "--timeout", "300ms");
        Assert.That(run.ExitCode, Is.EqualTo(ExitCodes.Unknown));
        Assert.That(run.Out, Does.StartWith("""{"state":"unknown","quorate":false,"""));
        Assert.That(run.Out, Does.Contain("\"error\":\"not quorate after 300 ms"));
    }

    // A process that cannot watch its sockets must not try in vain for as long as it lives.
    [TestCase("291", "20", Description = "epoll_create1")]
    [TestCase("232", "22", Description = "epoll_wait")]
    [TestCase("290", "19", Description = "eventfd2")]
    public async Task Wait_without_epoll_sees_quorum(string refusedOnX64, string refusedOnArm64)
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        using IDisposable mustWait = simulator.Inject(SimulatorFault.SlowHandshake(TimeSpan.FromMilliseconds(100)));
        string filter = Path.Combine(Path.GetTempPath(), "quorum-seccomp-" + Guid.NewGuid().ToString("N"));
        Requirement.Check(
            NativeProgram.Compile(["gcc"], "seccomp.c", filter, out string? whyNot) is null ? whyNot : null,
            Assert.Ignore,
            Assert.Fail);
        string refused = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? refusedOnX64 : refusedOnArm64;
        CommandResult end = await CommandProcess.EndAsync(CommandProcess.StartUnder(
            ["env", "SECCOMP_ALSO=" + refused, filter], "wait", "--endpoint", simulator.Endpoint));
        File.Delete(filter);
        Assert.That(end.ExitCode, Is.EqualTo(ExitCodes.Done), end.ToString());
    }

    [Test]
    public async Task Wait_with_a_wrong_timeout_is_a_usage_error() =>
        Assert.That((await CommandRun.InvokeAsync("wait", "--timeout", "0")).ExitCode, Is.EqualTo(ExitCodes.Usage));
}
