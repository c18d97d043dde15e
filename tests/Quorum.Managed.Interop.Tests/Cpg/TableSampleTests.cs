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
            string answer;
            do
            {
                // Without a majority at first.
                await first.WriteLineAsync($"{row}={new string((char)('a' + (row % 26)), RowLength)}");
                answer = (await first.ReadLineAsync(Wait.Bound))!;
            }
            while (answer != "written" && await Wait.BeforeAskingAgainAsync());
        }

        await first.WriteLineAsync("");
        string table = (await first.ReadLineAsync(Wait.Bound))!;
        Assert.That(table, Has.Length.GreaterThan(Rows * RowLength));

        await using NodeProcess late = Start(cluster, 3);
        string copy;
        do
        {
            await late.WriteLineAsync("");
            copy = (await late.ReadLineAsync(Wait.Bound))!;
        }
        while (copy.Length == 0 && await Wait.BeforeAskingAgainAsync());

        Assert.That(copy == table, "The copy differs.");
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

    private static NodeProcess Start(CorosyncCluster cluster, int node) =>
        cluster.Node(node).Start("dotnet", Path.Combine(AppContext.BaseDirectory, "Table.dll"), "3");
}
