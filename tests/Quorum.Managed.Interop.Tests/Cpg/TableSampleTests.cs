using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>samples/Table on a real cluster.</summary>
[NotWith(Surroundings.Bullseye, "Groups need corosync 3.1.6.")]
public sealed class TableSampleTests : CorosyncFixture
{
    private const int Rows = 15;
    private const int RowLength = 100_000;

    [Test]
    public async Task Late_member_gets_a_table_that_is_larger_than_a_message()
    {
        CorosyncCluster cluster = await SharedClusters.GetAsync(new() { Nodes = 3 });
        await using NodeProcess first = Start(cluster, 1);
        await using NodeProcess second = Start(cluster, 2);
        for (int row = 0; row < Rows; row++)
        {
            // Without a majority at first.
            string line = $"{row}={new string((char)('a' + (row % 26)), RowLength)}";
            await AskUntilAsync(first, line, static answer => answer == "written");
        }

        await first.WriteLineAsync("");
        string table = (await first.ReadLineAsync(Wait.Bound))!;
        Assert.That(table, Has.Length.GreaterThan(Rows * RowLength));

        await using NodeProcess late = Start(cluster, 3);
        string copy = await AskUntilAsync(late, "", static answer => answer.Length > 0);
        Assert.That(copy == table, "The copy differs.");
    }

    // Its own messages still come back, and its ring still has all nodes.
    [Test]
    public async Task Write_counts_only_if_processes_on_most_nodes_confirm_it()
    {
        CorosyncCluster cluster = await SharedClusters.GetAsync(new() { Nodes = 3 });
        await using NodeProcess first = Start(cluster, 1);
        await using (Start(cluster, 2))
        {
            await AskUntilAsync(first, "a=1", static answer => answer == "written");
        }

        await AskUntilAsync(first, "a=2", static answer => answer.StartsWith("not known", StringComparison.Ordinal));
    }

    // Its table would be old from then on.
    [Test]
    public async Task Program_ends_with_the_reason_when_corosync_ends()
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync();
        await using NodeProcess table = Start(cluster, 1);
        await table.WriteLineAsync("");
        Assert.That(await table.ReadLineAsync(Wait.Bound), Is.Empty);
        await cluster.KillAsync(1);
        CommandResult end = await table.WaitAsync(Wait.Bound);
        Assert.That(end.ExitCode, Is.EqualTo(1), end.Error);
        Assert.That(end.Error, Does.Contain("daemon"));
    }

    private static async Task<string> AskUntilAsync(NodeProcess table, string line, Predicate<string> isWanted)
    {
        using CancellationTokenSource limit = new(Wait.Bound);
        while (true)
        {
            await table.WriteLineAsync(line);
            string answer = await table.ReadLineAsync(Wait.Bound) ?? throw new EndOfStreamException(table.Error);
            if (isWanted(answer))
            {
                return answer;
            }

            Assert.That(limit.IsCancellationRequested, Is.False, $"The program still answers '{answer}'.");
            await Wait.BeforeAskingAgainAsync();
        }
    }

    private static NodeProcess Start(CorosyncCluster cluster, int node) =>
        cluster.Node(node).StartUrgent("dotnet", Path.Combine(AppContext.BaseDirectory, "Table.dll"), "3");
}
