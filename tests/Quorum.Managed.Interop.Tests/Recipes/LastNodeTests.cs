using System.Globalization;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Recipes;

/// <summary>
/// The steps of docs/node-list.md for the last node of three, at corosync's own timing. Node 3 is cut off first, so it
/// never hears the last fencing token. The leaders' programs ignore SIGTERM.
/// </summary>
[Category(Lane.Leaders), Category(Lane.Rare)]
public sealed class LastNodeTests : CorosyncFixture
{
    private const string Heading = "Continue when most nodes are gone for good";
    private const string OnlyProvider = @"/^quorum/,/^\}/{/^quorum|provider|^\}/!d}";

    [TestCase("", false)]
    [TestCase("expected_votes: 3; wait_for_all: 1", true)]
    public async Task Last_node_leads_with_a_higher_fencing_token_and_the_old_nodes_can_be_added_again(
        string quorum, bool hasRebooted)
    {
        await using CorosyncCluster cluster = await StartAsync(quorum);
        string file = await File.ReadAllTextAsync(cluster.FileOf(3));
        await CutOffAsync(cluster);
        await using NodeProcess former = Candidate(cluster.Node(1));
        long formerToken = await TokenAsync(former);
        if (hasRebooted)
        {
            await cluster.KillAsync(3);
            await cluster.StartNodeAsync(3);
        }

        await using NodeProcess last = Candidate(cluster.Node(3));
        former.KillWithDescendants();
        await cluster.KillAsync(1);
        await cluster.KillAsync(2);
        await ContinueAloneAsync(cluster);
        long token = await TokenAsync(last);
        Assert.That(token, Is.GreaterThan(formerToken));

        File.Delete(cluster.FileOf(1));
        File.Delete(cluster.FileOf(2));
        await cluster.HealAsync();
        await AddAsync(2, [2, 3], NodeListPage.Without(1));
        await AddAsync(1, [1, 2, 3], "");
        last.KillWithDescendants();
        await using NodeProcess returned = Candidate(cluster.Node(1));
        Assert.That(await TokenAsync(returned), Is.GreaterThan(token));

        async Task AddAsync(int node, int[] members, string edit)
        {
            await Task.WhenAll(members.Select(member => File.WriteAllTextAsync(cluster.FileOf(member), file)));
            await cluster.EditAsync(members, $"{OnlyProvider}\n{edit}");
            await cluster.Node(3).SucceedAsync("corosync-cfgtool", "-R");
            await cluster.StartNodeAsync(node);
            await cluster.WaitMembersAsync(members, quorate: true);
        }
    }

    // The page's warning.
    [Test]
    public async Task Same_steps_on_a_node_that_is_only_cut_off_make_two_leaders_even_after_the_repair()
    {
        await using CorosyncCluster cluster = await StartAsync("");
        await CutOffAsync(cluster);
        await using NodeProcess alone = Candidate(cluster.Node(3));
        await ContinueAloneAsync(cluster);
        await cluster.HealAsync();

        await using NodeProcess other = Candidate(cluster.Node(1));
        _ = await TokenAsync(other);

        await cluster.Node(3).SucceedAsync(QuorumCli.Command("wait", "--leader", "billing", "--timeout", "1m"));
    }

    private static Task<CorosyncCluster> StartAsync(string quorum) => CorosyncCluster.StartAsync(
        new() { Nodes = 3, DefaultTiming = true, PrivateSharedMemory = true, Quorum = quorum });

    private static async Task CutOffAsync(CorosyncCluster cluster)
    {
        await cluster.PartitionAsync("1 2", "3");
        await cluster.WaitMembersAsync([3], quorate: false);
    }

    private static async Task ContinueAloneAsync(CorosyncCluster cluster)
    {
        await cluster.EditAsync([3], $"{OnlyProvider}\n{NodeListPage.Without(1, 2)}");
        _ = await NodeListPage.RunAsync(cluster.Node(3), Heading);
    }

    private static NodeProcess Candidate(CorosyncNode node) => node.StartUrgent(QuorumCli.Command(
        "exec", "--restart", "--leader", "billing", "--lease-duration", "15s", "--",
        "sh", "-c", "trap '' TERM; echo $QUORUM_FENCING_TOKEN; exec sleep infinity"));

    private static async Task<long> TokenAsync(NodeProcess candidate) =>
        long.Parse(await candidate.ReadLineAsync(Wait.Bound) ?? candidate.Error, CultureInfo.InvariantCulture);
}
