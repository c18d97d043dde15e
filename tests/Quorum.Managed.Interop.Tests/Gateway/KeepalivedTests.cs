using System.Globalization;
using Quorum.Managed.Gateway.Tests;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>
/// A keepalived in each of two nodes moves an address by the gateways' state files. Its own
/// election alone would have the address on both sides of a partition. Both nodes have their leases until these end, so
/// keepalived waits for three advertisements that are longer than that.
/// </summary>
[Category(Lane.Rare)]
[NotWith(Surroundings.OtherReleases, "The gateway reaches corosync only through the library.")]
public sealed class KeepalivedTests : CorosyncFixture
{
    private string _folder = null!;

    [OneTimeSetUp]
    public void RequirePrograms() => Keepalived.Require();

    [SetUp]
    public void CreateFolder() => _folder = Directory.CreateTempSubdirectory("quorum-keepalived-").FullName;

    [TearDown]
    public void DeleteFolder() => Directory.Delete(_folder, recursive: true);

    [Test]
    public async Task Address_leaves_the_lost_node_before_the_others_are_quorate_without_it()
    {
        // The lease of a short token ends on a busy machine again and again.
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(
            new() { Nodes = 3, DefaultTiming = true });
        await using GatewayProcess one = await StartGatewayAsync(cluster, 1);
        await using GatewayProcess two = await StartGatewayAsync(cluster, 2);
        await using NodeProcess first = Keepalived.Start(cluster.Node(1), _folder, priority: 200);
        await using NodeProcess second = Keepalived.Start(cluster.Node(2), _folder);
        await using NodeProcess atOne = cluster.Node(1).Start("ip", "-ts", "monitor", "address");
        await using NodeProcess atTwo = cluster.Node(2).Start("ip", "-ts", "monitor", "address");
        await UntilAsync(
            async () => await Keepalived.HasAddressAsync(cluster.Node(1))
                && !await Keepalived.HasAddressAsync(cluster.Node(2)),
            () => first.Error + second.Error);

        // What moved during the first election does not count.
        DateTimeOffset cut = DateTimeOffset.Now;
        await cluster.PartitionAsync("1", "2 3");
        DateTimeOffset left = await TimeAsync(atOne, cut, isDeleted: true);
        DateTimeOffset taken = await TimeAsync(atTwo, cut, isDeleted: false);
        GatewayAnswer status = await two.GetUntilAsync(
            "/status",
            static answer => answer.Json.GetProperty("lease") is var lease
                && lease.GetProperty("state").GetString() == "quorate"
                && lease.GetProperty("members").GetRawText() == "[2,3]",
            "the others having a lease");
        DateTimeOffset quorate = status.Json.GetProperty("lease").GetProperty("since").GetDateTimeOffset();
        TestContext.Out.WriteLine($"left {left:O}, the others quorate {quorate:O}, taken {taken:O}");
        Assert.That(left, Is.LessThan(quorate));
        Assert.That(left, Is.LessThan(taken));

        // A gateway that is killed takes the address with it.
        two.Process.Signal(NodeProcess.Kill);
        await UntilAsync(async () => !await Keepalived.HasAddressAsync(cluster.Node(2)), () => second.Error);
    }

    // After a boot /run is empty, and keepalived may start before the gateway. A keepalived that finds no folder for the
    // state file forgets the file, and then holds the address whatever quorum says.
    [Test]
    public async Task Keepalived_that_starts_before_the_gateway_has_the_address_only_while_the_node_is_quorate()
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(new());
        CorosyncNode node = cluster.Node(1);
        await Keepalived.BootAsync(node);
        await using NodeProcess keepalived = Keepalived.Start(node, _folder);
        await Wait.UntilAsync(() => States(keepalived).Any(), "keepalived's first state", Patience);
        Assert.That(States(keepalived).First(), Does.Contain("FAULT"), keepalived.Error);

        await using GatewayProcess gateway = await NodeGateway.StartAsync(
            cluster, 1, _folder, "--state-file", Keepalived.StateFile, "--assurance", "live");
        await UntilAsync("MASTER");

        await cluster.KillAsync(1);
        await UntilAsync("FAULT");
        Assert.That(await Keepalived.HasAddressAsync(node), Is.False, keepalived.Error);

        Task UntilAsync(string state) => Wait.UntilAsync(
            () => States(keepalived).Last().Contains(state, StringComparison.Ordinal), state, Patience);
    }

    // keepalived itself takes a file that it cannot read for "quorate".
    [Test]
    public async Task Address_is_held_only_while_the_file_can_be_read_and_says_so()
    {
        const string file = Keepalived.StateFile;
        const string valid = $"touch -d '1 day' {file}";
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(new() { Nodes = 1 });
        CorosyncNode node = cluster.Node(1);
        await Keepalived.BootAsync(node);
        await using NodeProcess keepalived = Keepalived.Start(node, _folder);
        await PlayAsync("", "FAULT");
        foreach (string fault in (string[])
            [
                $"echo 1 >{file}; {valid}",
                $"chown 1 {file}; chmod 600 {file}",
                $": >{file}; {valid}",
                $"touch {file}",
                $"rm {file}",
            ])
        {
            await PlayAsync($"rm -f {file}; echo 0 >{file}; {valid}", "MASTER");
            Assert.That(await Keepalived.HasAddressAsync(node), keepalived.Error);
            await PlayAsync(fault, "FAULT");
            await UntilAsync(async () => !await Keepalived.HasAddressAsync(node), () => fault + keepalived.Error);
        }

        async Task PlayAsync(string script, string state)
        {
            CommandResult result = await node.RunAsync("sh", "-c", script);
            Assert.That(result.ExitCode, Is.Zero, result.ToString());
            await Wait.UntilAsync(
                () => States(keepalived).LastOrDefault()?.Contains(state, StringComparison.Ordinal) == true,
                $"{state} after {script}",
                Patience);
        }
    }

    private static IEnumerable<string> States(NodeProcess keepalived) => keepalived.Error.Split('\n')
        .Where(static line => line.Contains("(service) Entering ", StringComparison.OrdinalIgnoreCase));

    private async Task<GatewayProcess> StartGatewayAsync(CorosyncCluster cluster, int node)
    {
        await Keepalived.BootAsync(cluster.Node(node));
        return await NodeGateway.StartAsync(cluster, node, _folder, "--state-file", Keepalived.StateFile);
    }

    // The first line has the moment in brackets.
    private static async Task<DateTimeOffset> TimeAsync(NodeProcess monitor, DateTimeOffset after, bool isDeleted)
    {
        string line = await monitor.ReadUntilAsync(
            line => line.Contains($" {Keepalived.Address}/", StringComparison.Ordinal)
                && line.Contains("Deleted", StringComparison.Ordinal) == isDeleted
                && TimeOf(line) >= after,
            Patience + Patience);
        return TimeOf(line);
    }

    private static DateTimeOffset TimeOf(string line) => DateTimeOffset.Parse(
        line[1..line.IndexOf(']', StringComparison.Ordinal)],
        CultureInfo.InvariantCulture,
        DateTimeStyles.AssumeLocal);

    private static async Task UntilAsync(Func<Task<bool>> condition, Func<string> story)
    {
        using CancellationTokenSource limit = new(Wait.Bound + Wait.Bound);
        while (!await condition())
        {
            Assert.That(limit.IsCancellationRequested, Is.False, story());
            await Wait.BeforeAskingAgainAsync();
        }
    }
}
