using System.Collections.Concurrent;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Cpg;

/// <summary>
/// Processes that start while corosync keeps forming rings: nodes 1 and 2 do not see each other, and node 3 sees both.
/// </summary>
[NotWith(Surroundings.Bullseye, "Groups need corosync 3.1.6.")]
public sealed class JoinDuringFaultTests : CorosyncFixture
{
    private const string Group = "starts-in-a-fault";
    private const int MembersOfNode = 8;

    // Shorter than the 1.1 s that a new ring takes here, so that joins are given up in each phase of it.
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromMilliseconds(600);

    [Test]
    public async Task Process_that_joins_while_rings_are_formed_hears_its_group_and_leaves_nothing_behind()
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(new() { Nodes = 3 });
        await cluster.DropAsync([1], [2]);
        await cluster.DropAsync([2], [1]);
        ConcurrentBag<string> failures = [];
        using CancellationTokenSource stop = new();
        TaskCompletionSource[] complete =
            [.. Enumerable.Range(0, 3 * MembersOfNode).Select(static _ => new TaskCompletionSource())];
        ConcurrentBag<CorosyncNode> joined = [];
        Task[] members =
            [.. complete.Select((all, i) => RunAsync(cluster.Node((i % 3) + 1), all, joined, failures, stop.Token))];
        // When all have got in between two rings, no more joins can fail.
        await Wait.UntilAsync(
            () => failures.Count >= 4 * MembersOfNode || joined.Count >= members.Length, "joins that are given up");
        await cluster.HealAsync();
        await Wait.ForAsync(Task.WhenAll(complete.Select(static one => one.Task)), "an event with all members");

        await stop.CancelAsync();
        await Task.WhenAll(members);
        await using CpgConnection last = ManagedMember.Connect(cluster.Node(1).Network);
        await Wait.UntilAsync(() => last.GetMembers(Group).Count == 0, "the end of all members");
    }

    // As each user of groups does it: a new connection after each error.
    private static async Task RunAsync(
        CorosyncNode node,
        TaskCompletionSource complete,
        ConcurrentBag<CorosyncNode> joined,
        ConcurrentBag<string> failures,
        CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await using CpgConnection connection = node.Network.Run(() => CpgConnection.Connect(
                    new() { ConnectTimeout = Wait.Bound, RequestTimeout = JoinTimeout }));
                await connection.JoinAsync(Group, stop);
                joined.Add(node);
                await foreach (CpgNotification notification in connection.ReadNotificationsAsync(stop))
                {
                    if (notification is CpgGroupChanged { Members.Count: 3 * MembersOfNode })
                    {
                        _ = complete.TrySetResult();
                    }
                }
            }
            catch (QuorumException e)
            {
                failures.Add(e.Message);
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                return;
            }
        }
    }
}
