using System.Globalization;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Election;

/// <summary>
/// "A cron job on one node" of docs/exec.md at corosync's own timing, with the page's line and the unit's command.
/// </summary>
[Category(Lane.Patient)]
[NotWith(Surroundings.Bullseye, "Elections need corosync 3.1.6.")]
public sealed class CronJobTests : DefaultTimingFixture
{
    private const string NameOfPage = "cron-leader";
    private const string Schedule = "0 3 * * * root ";

    // The nodes share this machine's /dev/shm, where a real election may have the page's name.
    private static readonly string Name = $"cron-test-{Environment.ProcessId}";
    private static readonly string JobName = $"cron-job-{Environment.ProcessId}";
    private static readonly string TooShort = $"too-short-{Environment.ProcessId}";

    [OneTimeTearDown]
    public void DeleteMemory()
    {
        File.Delete("/dev/shm/quorum_managed.election." + Name);
        File.Delete("/dev/shm/quorum_managed.election." + JobName);
        File.Delete("/dev/shm/quorum_managed.election." + TooShort);
    }

    [Test]
    public async Task Job_runs_on_the_leader_and_on_the_next_one_if_the_leader_has_just_died()
    {
        string unit = Line("deploy/systemd/quorum-leader@.service", "ExecStart=/usr/local/bin/quorum ")
            .Replace("/usr/local/bin/%i", "sleep infinity", StringComparison.Ordinal)
            .Replace(" $LEADER_OPTIONS", "", StringComparison.Ordinal)
            .Replace("%i", Name, StringComparison.Ordinal);
        string[] service = [Quorum, .. unit.Split(' ')];
        await using NodeProcess first = Cluster.Node(1).StartUrgent(service);
        await using NodeProcess second = Cluster.Node(2).StartUrgent(service);
        await using NodeProcess third = Cluster.Node(3).StartUrgent(service);
        int[] nodes = [1, 2, 3];
        int leader = await RunCronAsync(nodes);

        await Cluster.KillAsync(leader);
        await RunCronAsync([.. nodes.Where(node => node != leader)]);
    }

    // Two nodes get this far if the leader of the service changes while the job runs.
    [Test]
    public async Task Second_run_begins_only_when_the_first_has_ended()
    {
        // Another test kills a node of the fixture's cluster.
        await using CorosyncCluster cluster =
            await CorosyncCluster.StartAsync(new() { Nodes = 3, DefaultTiming = true });
        await using NodeProcess first = cluster.Node(1).StartUrgent(JobOfPage("echo runs; read line"));
        await first.ReadUntilAsync(static line => line == "runs", Wait.Bound);
        await using NodeProcess second = cluster.Node(2).StartUrgent(JobOfPage("echo runs"));
        await using NodeProcess third = cluster.Node(3).StartUrgent(JobOfPage("echo runs", "--timeout", "10s"));

        CommandResult gaveUp = await third.WaitAsync(Wait.Bound);
        Assert.That(gaveUp.Output, Is.Empty);
        Assert.That(gaveUp.ExitCode, Is.EqualTo(1), gaveUp.Error);
        Assert.That(second.TryReadLine(), Is.Null);

        await first.WriteLineAsync("end");
        await second.ReadUntilAsync(static line => line == "runs", Wait.Bound);
    }

    // A token timeout of 300 ms leaves no time to stop a command.
    [Test]
    public async Task Job_runs_nowhere_if_the_timeouts_are_too_short_for_a_leader()
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(
            new() { Nodes = 3, Token = TimeSpan.FromMilliseconds(300) });
        await using NodeProcess job = cluster.Node(1).Start([Quorum, "wait", "--leader", TooShort]);
        await using NodeProcess service =
            cluster.Node(1).Start([Quorum, "exec", "--restart", "--leader", TooShort, "--", "true"]);
        CommandResult refused = await service.WaitAsync(Wait.Bound);
        Assert.That(refused.ExitCode, Is.EqualTo(64), refused.Error);
        Assert.That(refused.Error, Does.Contain("timeouts are too short"));
        Assert.That(job.HasExited, Is.False, "this node never led");
    }

    private static string Line(string file, string start) => File.ReadLines(Path.Combine(Repository.Root, file))
        .Single(line => line.StartsWith(start, StringComparison.Ordinal))[start.Length..];

    // The second half of the page's line, with a script in place of the job. The last value of an option counts.
    private static string[] JobOfPage(string script, params string[] options) =>
    [
        Quorum,
        .. Line("docs/exec.md", Schedule).Split(" && quorum ")[1].Split(" -- ")[0].Split(' ')
            .Select(static word => word == "backup" ? JobName : word),
        .. options, "--", "sh", "-c", script,
    ];

    // Returns the node on which the job ran. The others would wait out their minute, so they are ended.
    private async Task<int> RunCronAsync(int[] nodes)
    {
        string line = Line("docs/exec.md", Schedule + "quorum ");
        Assert.That(line, Does.Contain($"--leader {NameOfPage} "));
        line = line.Replace(NameOfPage, Name, StringComparison.Ordinal);
        // Without the shell in between, nothing is left when the process is killed.
        string[] words = [Quorum, .. line.Split(" && ")[0].Split(' ')];
        NodeProcess[] jobs = [.. nodes.Select(node => Cluster.Node(node).Start(words))];
        Task<CommandResult>[] ends = [.. jobs.Select(static job => job.WaitAsync(Wait.Bound))];
        try
        {
            Task<CommandResult> end = await Task.WhenAny(ends);
            CommandResult result = await end;
            int node = nodes[Array.IndexOf(ends, end)];
            Assert.That((result.ExitCode, result.Output, result.Error), Is.EqualTo((0, "", "")), "it runs quietly");
            CommandResult leaders = await QuorumCli.RunAsync(Cluster.Node(node), "leaders", Name, "--timeout", "1m");
            Assert.That(leaders.ExitCode, Is.Zero, leaders.Error);
            Assert.That(leaders.Output, Does.Contain("node" + node.ToString(CultureInfo.InvariantCulture)));
            Assert.That(ends.Count(static each => each.IsCompleted), Is.EqualTo(1), "it runs on one node");
            return node;
        }
        finally
        {
            foreach (NodeProcess job in jobs)
            {
                await job.DisposeAsync();
            }
        }
    }
}
