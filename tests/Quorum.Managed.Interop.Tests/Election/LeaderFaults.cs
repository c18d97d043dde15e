using System.Globalization;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Election;

/// <summary>What can happen to a leader.</summary>
internal sealed class LeaderFaults(CorosyncCluster cluster, Candidates candidates, Random random)
{
    // After that time the fault has shown: whoever led before it has stopped, or goes on.
    private static readonly TimeSpan ProcessFault = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan StarvedPool = TimeSpan.FromSeconds(9);
    private static readonly TimeSpan NodeFault = TimeSpan.FromSeconds(6);

    private static readonly int[] ClockErrors = [-3600, -120, -5, 5, 120, 3600];

    private int ClockError => ClockErrors[random.Next(ClockErrors.Length)];

    /// <summary>All kinds.</summary>
    public LeaderFault[] All =>
    [
        new("the program gets SIGTERM, as in a deployment", ProcessFault, leader =>
            candidates.ReplaceAsync(leader, NodeProcess.Terminate)) { IsInShortRun = true, IsRecorded = true },
        new("its process is killed or crashes", ProcessFault, leader =>
            candidates.ReplaceAsync(leader, NodeProcess.Kill, ClockError)),
        new("its process is suspended", ProcessFault, Now(candidates.Pause), Now(candidates.Resume))
        {
            IsInShortRun = true,
            IsRecorded = true,
        },
        new("its pool and its renewal thread are held up", StarvedPool, Now(candidates.Starve)),
        new("all processes are replaced at once, with other clocks", ProcessFault, _ => Task.WhenAll(
            cluster.Nodes.Select(node => candidates.ReplaceAsync(node.Id, NodeProcess.Kill, ClockError)))),
        new("corosync on its node shuts down cleanly", NodeFault, cluster.StopAsync, cluster.StartNodeAsync),
        new("its node dies", NodeFault, cluster.KillAsync, cluster.StartNodeAsync) { IsRecorded = true },
        new("its node dies when the other processes have just been replaced", NodeFault, DieInDeploymentAsync,
            cluster.StartNodeAsync) { IsRecorded = true },
        new("its node dies and comes back at once", NodeFault, RestartAsync),
        new("its node dies and comes back when it is excluded", NodeFault, ReturnAsync),
        new("its node hangs", NodeFault, cluster.PauseAsync, cluster.ContinueAsync),
        new("its node is cut off", NodeFault, CutOffAsync, HealAsync) { IsInShortRun = true, IsRecorded = true },
        new("what its node sends is lost", NodeFault, cluster.CutSendingAsync, HealAsync),
        new("what is sent to its node is lost", NodeFault, cluster.CutReceivingAsync, HealAsync),
        new("another node dies", NodeFault, OnAnother(cluster.KillAsync), OnAnother(cluster.StartNodeAsync)),
        new("another node is cut off", NodeFault, OnAnother(CutOffAsync), HealAsync),
        new("another node shuts down", NodeFault, OnAnother(cluster.StopAsync), OnAnother(cluster.StartNodeAsync)),
        new("it and another node do not see each other, while the third sees both", NodeFault, SeparateAsync, HealAsync),
    ];

    private static Func<int, Task> Now(Action<int> act) => leader =>
    {
        act(leader);
        return Task.CompletedTask;
    };

    // The next node, so that the repair finds the same.
    private static Func<int, Task> OnAnother(Func<int, Task> act) => leader => act((leader % 3) + 1);

    private async Task DieInDeploymentAsync(int node)
    {
        await Task.WhenAll(cluster.Nodes.Select(static one => one.Id).Where(other => other != node)
            .Select(other => candidates.ReplaceAsync(other, NodeProcess.Kill)));
        await cluster.KillAsync(node);
    }

    private async Task RestartAsync(int node)
    {
        await cluster.KillAsync(node);
        await cluster.StartNodeAsync(node);
    }

    private async Task ReturnAsync(int node)
    {
        await cluster.KillAsync(node);
        await cluster.WaitMembersAsync(cluster.Nodes.Select(static one => one.Id).Except([node]), quorate: true);
        await cluster.StartNodeAsync(node);
    }

    // corosync forms one ring after the other, until the repair.
    private async Task SeparateAsync(int node)
    {
        int other = (node % 3) + 1;
        await cluster.DropAsync([node], [other]);
        await cluster.DropAsync([other], [node]);
    }

    private Task CutOffAsync(int node) => cluster.PartitionAsync(node.ToString(CultureInfo.InvariantCulture));

    private Task HealAsync(int leader) => cluster.HealAsync();
}

/// <summary>A kind of fault. Both calls get the node of the leader before the fault.</summary>
internal sealed record LeaderFault(
    string Name, TimeSpan Shows, Func<int, Task> InjectAsync, Func<int, Task>? RepairAsync = null)
{
    /// <summary>Whether a run of few faults has it.</summary>
    public bool IsInShortRun { get; init; }

    /// <summary>Whether the table of tests/results.md has it.</summary>
    public bool IsRecorded { get; init; }
}
