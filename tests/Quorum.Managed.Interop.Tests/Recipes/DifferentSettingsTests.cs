using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Recipes;

/// <summary>A node whose corosync.conf differs is noticed while the cluster is whole.</summary>
[Category(Lane.Commands), Category(Lane.Arm64)]
public sealed class DifferentSettingsTests : CorosyncFixture
{
    private const string Check = "Reload and check every node";
    private const string LongerToken = "/^ *version: 2/a token: 10000";

    [Test]
    public async Task Check_of_the_manual_fails_only_while_a_node_has_another_token_timeout()
    {
        await using CorosyncCluster cluster =
            await CorosyncCluster.StartAsync(new() { Nodes = 3, DefaultTiming = true });
        await ReloadAsync(cluster, [3], "/name: node/a quorum_votes: 1\n/^ *version: 2/a token_coefficient: 650");
        Assert.That(await HashesAsync(), Is.All.EqualTo("settings     hash 588831809"), "as in docs/lease.md");

        await ReloadAsync(cluster, [1, 2], LongerToken);
        await UntilAsync(HashesAsync, static lines => lines[0] == lines[1] && lines[0] != lines[2]);
        Assert.That(await NodeListPage.RunAsync(cluster.Node(1), Check, 1), Does.Contain("token (u32) = 10650"));
        Assert.That(await NodeListPage.RunAsync(cluster.Node(3), Check, 1), Does.Contain("token (u32) = 3650"));

        await ReloadAsync(cluster, [3], LongerToken);
        await UntilAsync(HashesAsync, static lines => lines[0] == lines[1] && lines[0] == lines[2]);
        CommandResult status = await QuorumCli.StatusAsync(cluster.Node(1));
        Assert.That(
            await HashesAsync(), Is.All.EndsWith($" {QuorumCli.Parse(status.Output).GetProperty("settingsHash")}"));

        Task<string[]> HashesAsync() => Task.WhenAll(cluster.Nodes.Select(
            static async node => (await NodeListPage.RunAsync(node, Check)).TrimEnd().Split('\n')[^1]));
    }

    [Test]
    public async Task Other_config_version_is_a_problem_on_all_nodes_until_it_is_corrected_or_deleted()
    {
        await using CorosyncCluster cluster =
            await CorosyncCluster.StartAsync(new() { Nodes = 3, DefaultTiming = true, Totem = "config_version: 1" });
        await ExpectAsync([1, 2], "s/config_version: 1/config_version: 2/", "runs with config_version");
        await ExpectAsync([3], "s/config_version: 1/config_version: 2/", "\"problems\":[]");
        await ExpectAsync([1], "s/config_version: 2/config_version: 3/", "runs with config_version");
        await ExpectAsync([1, 2, 3], "/config_version/d", "\"problems\":[]");

        async Task ExpectAsync(int[] nodes, string edit, string words)
        {
            await ReloadAsync(cluster, nodes, edit);
            await UntilAsync(
                () => Task.WhenAll(cluster.Nodes.Select(QuorumCli.StatusAsync)),
                results => results.All(
                    result => result.ExitCode == 0 && result.Output.Contains(words, StringComparison.Ordinal)));
        }
    }

    private static async Task ReloadAsync(CorosyncCluster cluster, int[] nodes, string edit)
    {
        await cluster.EditAsync(nodes, edit);
        await cluster.Node(nodes[0]).SucceedAsync("corosync-cfgtool", "-R");
    }

    // A reload reaches the other nodes a moment after its command has ended.
    private static async Task UntilAsync<T>(Func<Task<T[]>> ask, Predicate<T[]> condition)
    {
        using CancellationTokenSource limit = new(Wait.Bound);
        while (await ask() is var answers && !condition(answers) && await Wait.BeforeAskingAgainAsync())
        {
            Assert.That(limit.IsCancellationRequested, Is.False, string.Join('\n', answers));
        }
    }
}
