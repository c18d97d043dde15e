using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>The fencing tokens of all nodes of a real cluster under random faults, restarts among them.</summary>
/// <remarks>QUORUM_LONG=N makes N times as many faults.</remarks>
[Category(Lane.Votes)]
public sealed class FencingTokenTests : CorosyncFixture
{
    private static readonly int Faults = 8 * Rounds.Factor;
    private static readonly int Seed = Rounds.Seed;

    private readonly List<(int Node, ulong Token, NodeList Members)> _seen = [];

    [TestCase(3)]
    [TestCase(5, Category = Lane.Rare)]
    public async Task Tokens_of_two_sides_are_never_equal_and_the_later_side_has_the_higher_one(int nodes)
    {
        _seen.Clear();
        Random random = new(Seed);
        await using CorosyncCluster cluster =
            await CorosyncCluster.StartAsync(new() { Nodes = nodes, FileSystemSockets = true });
        int[] all = [.. cluster.Nodes.Select(static node => node.Id)];
        QuorumMonitor[] monitors = [.. cluster.Nodes.Select(Follow)];
        try
        {
            for (int i = 0; i < Faults; i++)
            {
                HashSet<int> down = await HurtAsync(cluster, all, random);
                await cluster.HealAsync();
                foreach (int node in down)
                {
                    await cluster.StartNodeAsync(node);
                }

                await cluster.WaitMembersAsync(all, quorate: true);
                foreach (QuorumMonitor monitor in monitors)
                {
                    await Wait.ForAsync(
                        monitor.WatchAsync(),
                        snapshot => snapshot.FencingToken is not null && snapshot.Members.Count == nodes,
                        "a token of all nodes",
                        Patience);
                }
            }
        }
        finally
        {
            foreach (QuorumMonitor monitor in monitors)
            {
                await monitor.DisposeAsync();
            }
        }

        Judge(nodes);
    }

    // Returns the nodes whose daemon is down. The majority side, if there is one, gets the time to take over.
    private static async Task<HashSet<int>> HurtAsync(CorosyncCluster cluster, int[] all, Random random)
    {
        int[] some = [.. all.OrderBy(_ => random.Next()).Take(random.Next(1, all.Length)).Order()];
        int[] rest = [.. all.Except(some)];
        switch (random.Next(4))
        {
            case 0:
                foreach (int node in some)
                {
                    await cluster.KillAsync(node);
                }

                await cluster.WaitMembersAsync(rest);
                return [.. some];
            case 1:
                foreach (int node in all)
                {
                    await cluster.StopAsync(node);
                }

                return [.. all];
            default:
                await cluster.PartitionAsync(string.Join(' ', some), string.Join(' ', rest));
                await cluster.WaitMembersAsync(some);
                await cluster.WaitMembersAsync(rest);
                return [];
        }
    }

    private QuorumMonitor Follow(CorosyncNode node)
    {
        QuorumMonitor monitor = new(new()
        {
            Connection = new() { Endpoint = QuorumEndpoint.Path(node.SocketPath) },
            ReconnectMaxDelay = TimeSpan.FromMilliseconds(500),
        });
        monitor.Changed += (_, snapshot) =>
        {
            if (snapshot.FencingToken is { } token)
            {
                lock (_seen)
                {
                    _seen.Add((node.Id, token, snapshot.Members));
                }
            }
        };
        monitor.Start();
        return monitor;
    }

    private void Judge(int nodes)
    {
        string story = $"seed {Seed}\n" + string.Join('\n', _seen);
        int tokens = _seen.Select(static one => one.Token).Distinct().Count();
        TestContext.Out.WriteLine($"{Faults} faults at {nodes} nodes, seed {Seed}: {tokens} tokens");
        foreach (IGrouping<ulong, (int Node, ulong Token, NodeList Members)> token in _seen.GroupBy(static one => one.Token))
        {
            Assert.That(token.Select(static one => one.Members).Distinct().Count(), Is.EqualTo(1), "two sides: " + story);
            Assert.That(token.First().Members, Has.Count.GreaterThan(nodes / 2), story);
        }

        foreach (IGrouping<int, (int Node, ulong Token, NodeList Members)> node in _seen.GroupBy(static one => one.Node))
        {
            Assert.That(node.Select(static one => one.Token), Is.Ordered, $"node {node.Key}: {story}");
        }

        // In the order in which any node has each of them first.
        Assert.That(_seen.Select(static one => one.Token).Distinct(), Is.Ordered, story);
    }
}
