using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Election;

/// <summary>A claim to lead needs the thread pool, so the answer "ready" does too.</summary>
[Category(Lane.Leaders)]
[NotWith(Surroundings.Bullseye, "Elections need corosync 3.1.6.")]
public sealed class BlockedStandbyTests : CorosyncFixture
{
    [Test]
    public async Task Standby_is_ready_only_while_its_thread_pool_runs_and_then_takes_over()
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(
            new() { Nodes = 3, DefaultTiming = true, PrivateSharedMemory = true });
        await using NodeProcess leader = StartCandidate(1);
        Assert.That(await leader.ReadLineAsync(Wait.Bound), Is.EqualTo("leads"), leader.Error);
        await using NodeProcess standby = StartCandidate(2);
        CommandResult healthy = await QuorumCli.RunAsync(cluster.Node(1), "wait", "--standby", "billing");
        Assert.That(healthy.Output, Is.EqualTo("billing: a standby on node2 is ready\n"), healthy.Error);

        await standby.WriteLineAsync("");
        Assert.That(await standby.ReadLineAsync(Wait.Bound), Is.EqualTo("blocked"));

        // The pool's last run counts for a second.
        await UntilLeadersSaysAsync("on node2: candidate, says: its thread pool has no free thread");
        await using NodeProcess wait = cluster.Node(1).Start(QuorumCli.Program, "wait", "--standby", "billing");
        await Wait.UntilAsync(
            () => wait.HasExited || wait.Error.Contains("thread pool", StringComparison.Ordinal), "the reason");
        Assert.That(wait.HasExited, Is.False, wait.Error);

        await standby.WriteLineAsync("");
        Assert.That(await standby.ReadLineAsync(Wait.Bound), Is.EqualTo("free"));
        Assert.That((await wait.WaitAsync(Wait.Bound)).ExitCode, Is.Zero, wait.Error);
        leader.Signal(NodeProcess.Kill);
        Assert.That(await standby.ReadLineAsync(Wait.Bound), Is.EqualTo("leads"), standby.Error);

        NodeProcess StartCandidate(int node) => cluster.Node(node).StartUrgent(
            "dotnet", Path.Combine(AppContext.BaseDirectory, "Quorum.Managed.TestPeer.dll"), "standby", "billing");

        async Task UntilLeadersSaysAsync(string words)
        {
            using CancellationTokenSource limit = new(Wait.Bound);
            CommandResult result;
            do
            {
                result = await QuorumCli.RunAsync(cluster.Node(1), "leaders", "billing");
                Assert.That(limit.IsCancellationRequested, Is.False, $"'{words}' is not in {result}");
            }
            while (!result.Error.Contains(words, StringComparison.Ordinal) && await Wait.BeforeAskingAgainAsync());
        }
    }
}
