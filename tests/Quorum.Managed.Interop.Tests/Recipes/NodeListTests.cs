using System.Runtime.Versioning;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Recipes;

/// <summary>
/// The steps of docs/node-list.md, at corosync's own timing. Each node has a candidate and
/// a strict writer, whose programs ignore SIGTERM.
/// </summary>
/// <remarks>
/// A busy machine can interrupt any job, so the test does not count interruptions. It stays at each step until the jobs
/// have worked for longer than a lease and a term last. A step that takes quorum or the election away never gets there.
/// </remarks>
[Category(Lane.Leaders)]
[Category(Lane.Rare)]
[SupportedOSPlatform("linux")]
public sealed class NodeListTests : CorosyncFixture
{
    // Updates of the jobs are at least 200 ms apart.
    private const int UpdatesPerSecond = 5;

    // Longer than a lease, and than the 5 s for which a leader's message holds its term.
    private const int SteadySeconds = 6;

    // The lease duration. A leader can outlast a harmful reload by that long.
    private const int DurationSeconds = 20;

    // $0 is a file to lock. The program prints "overlap" if another one still holds that lock.
    private const string Program =
        "trap '' TERM; exec 9>>\"$0\"; flock -n 9 || echo overlap; echo \"pid $$\"; exec sleep infinity";

    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(5);

    private readonly Dictionary<int, (RecipeJob Candidate, RecipeJob Writer)> _running = [];
    private readonly List<RecipeJob> _started = [];
    private CorosyncCluster _cluster = null!;
    private string[] _firstFile = [];

    [SetUp]
    public async Task StartThreeOfFiveMachinesAsync()
    {
        _cluster = await CorosyncCluster.StartAsync(
            new() { Nodes = 5, DefaultTiming = true, PrivateSharedMemory = true, Timeout = Bound });
        _firstFile = await File.ReadAllLinesAsync(_cluster.FileOf(1));
        foreach (CorosyncNode node in _cluster.Nodes)
        {
            await _cluster.StopAsync(node.Id);
            await EraseAsync(node.Id);
        }

        await CopyFileAsync([1, 2, 3]);
        await _cluster.StartNodeAsync(2);
        await _cluster.StartNodeAsync(3);
    }

    [TearDown]
    public async Task RemoveAsync()
    {
        foreach (int node in _running.Keys.ToArray())
        {
            await KillJobsAsync(node);
        }

        await _cluster.DisposeAsync();
    }

    [Test]
    public async Task One_leader_and_the_strict_writers_work_at_each_step_of_adding_removing_and_replacing_a_node()
    {
        // Node 1 has the first candidate, so removing that node hands leadership over.
        await JoinAsync(1, [1, 2, 3]);
        StartJobs(2);
        StartJobs(3);

        await CopyFileAsync([1, 2, 3, 4]);
        await ReloadAsync(on: [1, 2, 3], list: [1, 2, 3, 4]);
        await JoinAsync(4, [1, 2, 3, 4]);

        await _cluster.Node(1).SucceedAsync(QuorumCli.Command("check", "--without", "."));
        await _running[1].Candidate.StopAsync();
        await _running[1].Writer.StopAsync();
        await KillJobsAsync(1);
        await _cluster.StopAsync(1);
        await WorkAsync("without node 1", members: [2, 3, 4]);
        await CopyFileAsync([2, 3, 4]);
        await ReloadAsync(on: [2, 3, 4], list: [2, 3, 4]);

        // The successor has the dead node's id and address.
        await DieAsync(4, left: [2, 3]);
        await EraseAsync(4);
        await JoinAsync(4, [2, 3, 4]);

        // The successor has another id and address.
        await DieAsync(3, left: [2, 4]);
        await CopyFileAsync([2, 4, 5]);
        await ReloadAsync(on: [2, 4], list: [2, 4, 5]);
        await JoinAsync(5, [2, 4, 5]);

        Assert.That(
            _started.Where(static job => job.Recipe.Need == Need.Lead && job.Lines.Contains("overlap")),
            Is.Empty,
            "two leaders at once");
    }

    // Leaves neither the number of the last ring nor the last fencing token, as on a new machine.
    private Task EraseAsync(int node) => _cluster.Node(node)
        .SucceedAsync("sh", "-c", "rm -f /var/lib/corosync/ringid_* /dev/shm/quorum_managed.*");

    // Gives these nodes a corosync.conf that lists just them.
    private Task CopyFileAsync(int[] list)
    {
        string[] addresses =
            [.. _firstFile.Where(static line => line.Contains("ring0_addr", StringComparison.Ordinal))];
        string[] lines =
        [
            .. _firstFile.TakeWhile(static line => line != "nodelist {"),
            "nodelist {",
            .. list.Select(node => $"node {{\nnodeid: {node}\nname: node{node}\n{addresses[node - 1]}\n}}"),
            "}",
        ];
        return Task.WhenAll(list.Select(node => File.WriteAllLinesAsync(_cluster.FileOf(node), lines)));
    }

    private async Task ReloadAsync(int[] on, int[] list)
    {
        await _cluster.Node(on[0]).SucceedAsync("corosync-cfgtool", "-R");
        await WorkAsync($"with the list {string.Join(' ', list)}", members: on, DurationSeconds);
        foreach (CorosyncNode node in on.Select(_cluster.Node))
        {
            CommandResult nodes = await QuorumCli.RunAsync(node, "nodes");
            CommandResult status = await node.RunAsync("corosync-cmapctl", "config.reload_status");
            Assert.That(
                QuorumCli.Lines(nodes).Skip(1).Select(static line => line.Split(' ')[0]),
                Is.EqualTo(list.Select(static id => $"{id}")),
                nodes.ToString());
            Assert.That(status.Output.Trim(), Does.EndWith("= 1"));
        }
    }

    private async Task JoinAsync(int node, int[] members)
    {
        await _cluster.StartNodeAsync(node);
        await _cluster.WaitMembersAsync(members, quorate: true);
        StartJobs(node);
        await WorkAsync($"with node {node}", members);
    }

    private async Task DieAsync(int node, int[] left)
    {
        await _cluster.KillAsync(node);
        await KillJobsAsync(node);
        await WorkAsync($"after the death of node {node}", left);
    }

    private void StartJobs(int node)
    {
        _running[node] = (
            Start(Need.Lead, "leader", "--leader", "node-list", "--lease-duration", $"{DurationSeconds}s"),
            Start(Need.Lease, $"writer{node}", "--strict"));

        RecipeJob Start(Need need, string name, params string[] options)
        {
            string file = $"{_cluster.StateDirectory}/node1/{name}.lock";
            string[] command =
            [
                QuorumCli.Program, "exec", "--restart", "--stop-grace=1s", .. options, "--", "sh", "-c", Program, file,
            ];
            _started.Add(new(new Recipe(name, need, command) { WorkingLine = "^pid " }, _cluster.Node(node)));
            return _started[^1];
        }
    }

    private async Task KillJobsAsync(int node)
    {
        _ = _running.Remove(node, out (RecipeJob Candidate, RecipeJob Writer) jobs);
        await jobs.Candidate.DisposeAsync();
        await jobs.Writer.DisposeAsync();
    }

    // Returns when a leader and each writer have worked steadily, counted from the ring of these members.
    private async Task WorkAsync(string when, int[] members, int seconds = SteadySeconds)
    {
        await _cluster.WaitMembersAsync(members, quorate: true);
        using CancellationTokenSource limit = new(Bound);
        HashSet<RecipeJob> writers = [.. _running.Values.Select(static jobs => jobs.Writer)];
        int steady = seconds * UpdatesPerSecond;
        bool hasLed = false;
        for (int updates = 0; (!hasLed || writers.Count > 0) && await Wait.BeforeAskingAgainAsync(); updates++)
        {
            Assert.That(
                limit.IsCancellationRequested,
                Is.False,
                () => $"The jobs do not work {when}:\n{string.Join('\n', _running.Values)}");
            foreach ((RecipeJob candidate, RecipeJob writer) in _running.Values)
            {
                await candidate.UpdateAsync();
                await writer.UpdateAsync();
                hasLed |= Math.Min(candidate.Streak, updates) > steady;
            }

            _ = writers.RemoveWhere(writer => Math.Min(writer.Streak, updates) > steady);
        }

        int terms = _started.Where(static job => job.Recipe.Need == Need.Lead).Sum(static job => job.Starts);
        TestContext.Out.WriteLine($"{when}: {terms} starts of a leader so far");
    }
}
