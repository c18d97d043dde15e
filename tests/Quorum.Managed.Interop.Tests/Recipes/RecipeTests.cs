using System.Diagnostics;
using System.Globalization;
using System.Runtime.Versioning;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Recipes;

/// <summary>
/// Every recipe, with its defaults, on the sizes and timings that users' clusters have. The recipes run on two nodes:
/// the last one, which leads and is then lost, and the first. Each case prints how long the jobs took to move.
/// </summary>
/// <remarks>
/// A busy machine can interrupt any job. So a job passes when it has once worked for longer than a lease and a term
/// last. A job that cannot start, or that stops at each renewal, never gets that far.
/// </remarks>
[Category(Lane.Leaders), Category(Lane.Rare)]
[Parallelizable(ParallelScope.Children)]
[NotWith(Surroundings.OtherReleases, "It tests our defaults, and takes minutes.")]
[SupportedOSPlatform("linux")]
public sealed class RecipeTests : CorosyncFixture
{
    private const string Suse = "token: 5000; consensus: 6000; token_retransmits_before_loss_const: 10";
    private const ClusterTransport Knet = ClusterTransport.Knet;
    private const ClusterTransport Udpu = ClusterTransport.Udpu;

    // Updates of the jobs are at least 200 ms apart.
    private const int UpdatesPerSecond = 5;

    // A leader's message holds its term for 5 s.
    private const int SteadySeconds = 6;

    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(5);

    public enum Fault
    {
        CorosyncDies,
        NodeIsCutOff,
    }

    // The longest cases come first.
    [TestCase(3, "token: 30000", Knet, Fault.CorosyncDies)]
    [TestCase(16, "", Knet, Fault.CorosyncDies)]
    [TestCase(3, "token: 10000", Udpu, Fault.NodeIsCutOff)]
    [TestCase(8, "", Udpu, Fault.NodeIsCutOff)]
    [TestCase(5, "", Knet, Fault.NodeIsCutOff)]
    [TestCase(4, "token: 4000", Knet, Fault.CorosyncDies)]
    [TestCase(5, Suse, Udpu, Fault.CorosyncDies)]
    [TestCase(4, "token: 1000", Udpu, Fault.NodeIsCutOff)]
    [TestCase(3, "token: 1000; token_coefficient: 0", Knet, Fault.CorosyncDies)]
    [TestCase(1, "token: 1000", Knet, Fault.CorosyncDies)]
    public Task Jobs_run_and_then_stop_or_move_when_a_node_is_lost(
        int nodes, string totem, ClusterTransport transport, Fault fault) =>
        RunAsync(new() { Nodes = nodes, Totem = totem, Transport = transport }, fault);

    [TestCase(false, Suse)]
    [TestCase(true, "")]
    public Task Two_nodes_elect_nobody_and_have_a_lease_only_while_both_are_members(bool hasDevice, string totem)
    {
        if (hasDevice)
        {
            Corosync.RequireNetDevice(Assert.Ignore, Assert.Fail);
        }

        return RunAsync(
            new() { Nodes = 2, Totem = totem, NetDevice = hasDevice, Quorum = hasDevice ? "" : "two_node: 1" },
            Fault.CorosyncDies);
    }

    private static async Task RunAsync(CorosyncClusterOptions shape, Fault fault)
    {
        // With a /dev/shm for each node, the recipes can keep the names of their elections.
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(
            shape with { DefaultTiming = true, PrivateSharedMemory = true, Timeout = Bound });
        string folder = Directory.CreateTempSubdirectory("quorum-recipes-").FullName;
        List<RecipeJob> jobs = [];
        try
        {
            await PlayAsync(cluster, fault, Recipe.CreateAll(folder), jobs);
        }
        finally
        {
            await Task.WhenAll(jobs.Select(static job => job.DisposeAsync().AsTask()));
            Directory.Delete(folder, recursive: true);
        }
    }

    // all: gets every job that is started.
    private static async Task PlayAsync(CorosyncCluster cluster, Fault fault, Recipe[] recipes, List<RecipeJob> all)
    {
        int nodes = cluster.Nodes.Count;
        CorosyncNode lostNode = cluster.Node(nodes);
        CorosyncNode survivor = cluster.Node(1);
        bool CanRun(RecipeJob job) => nodes != 2 || job.Recipe.Need != Need.Lead;

        // These two samples connect once, with the library's own timeout. So they start before the jobs make load.
        await using NodeProcess quickstart = survivor.StartUrgent(Recipe.Sample("Quickstart"));
        Assert.That(await quickstart.ReadUntilAsync(static _ => true, Bound), Is.EqualTo("quorate now: True"));
        await quickstart.ReadUntilAsync(static line => line.Contains("Left = ", StringComparison.Ordinal), Bound);
        await using NodeProcess callbacks = survivor.StartUrgent(Recipe.Sample("Callbacks"));
        await callbacks.ReadUntilAsync(static line => line.EndsWith("quorate True", StringComparison.Ordinal), Bound);

        RecipeJob[] lost = [.. recipes.Select(recipe => new RecipeJob(recipe, lostNode))];
        all.AddRange(lost);
        await UntilAsync(all, "start", lost.Where(CanRun), static job => job.Starts > 0);
        RecipeJob[] others = nodes > 1 ? [.. recipes.Select(recipe => new RecipeJob(recipe, survivor))] : [];
        all.AddRange(others);

        int steady = UpdatesPerSecond * Math.Max(SteadySeconds, await ReadConsensusSecondsAsync(survivor));
        await UntilAsync(all, "keep working", all.Where(CanRun), job => job.Recipe.Need == Need.Lead
            ? all.Any(any => any.Recipe == job.Recipe && any.Streak > steady)
            : job.Streak > steady);
        await AskUntilYesAsync(survivor, Recipe.WaitUnit());
        await AskUntilYesAsync(survivor, QuorumCli.Program, "status");
        await AskUntilYesAsync(survivor, QuorumCli.Program, nodes > 1 ? ["check", "--without", "."] : ["check"]);
        if (nodes != 2)
        {
            await AskUntilYesAsync(survivor, QuorumCli.Program, "leaders", Recipe.CronElection);
        }

        Report("healthy, starts", all, static job => job.Starts);
        Dictionary<RecipeJob, int> startsBefore = others.ToDictionary(static job => job, static job => job.Starts);

        await (fault == Fault.CorosyncDies ? cluster.KillAsync(nodes) : cluster.PartitionAsync($"{nodes}"));
        Stopwatch sinceFault = Stopwatch.StartNew();
        await using NodeProcess? cron = nodes > 2 ? survivor.Start(Recipe.CronLine()) : null;
        Task newRing = nodes == 1 ? Task.CompletedTask : Task.WhenAll(
            quickstart.ReadUntilAsync(line => line.Contains($"Left = [{nodes}]", StringComparison.Ordinal), Bound),
            callbacks.ReadUntilAsync(line => line.Contains($"left [{nodes}]", StringComparison.Ordinal), Bound));
        await UntilAsync(all, "stop on the lost node", lost, static job => job.Streak == 0);
        TestContext.Out.WriteLine($"all stopped on the lost node after {sinceFault.Elapsed.TotalSeconds:0.0} s");
        await UntilAsync(all, "see a new ring", all, _ => newRing.IsCompleted);
        await newRing;
        TestContext.Out.WriteLine($"new ring after {sinceFault.Elapsed.TotalSeconds:0.0} s at the most");

        // One node of two cannot know whether it is alone, so it has no lease.
        bool Continues(RecipeJob job) => nodes > 2 || job.Recipe.Need == Need.Quorum;
        await UntilAsync(all, "work on the others", others.Where(Continues), static job => job.Streak > 0);
        TestContext.Out.WriteLine($"all at work on the others after {sinceFault.Elapsed.TotalSeconds:0.0} s");
        await UntilAsync(all, "keep working on the others", others, job =>
            Continues(job) ? job.Streak > UpdatesPerSecond * SteadySeconds : job.Streak == 0);
        Report("after the fault, more starts", others, job => job.Starts - startsBefore[job]);

        Assert.That(lost.Where(static job => job.Streak > 0), Is.Empty, "at work on the lost node");
        Assert.That(all.Where(job => !CanRun(job) && job.Starts > 0), Is.Empty, "elected on two nodes");
        Assert.That(
            all.Where(static job => job.Recipe.Need == Need.Lead && job.Lines.Contains("overlap")),
            Is.Empty,
            "two leaders at once");
        if (cron is not null)
        {
            CommandResult end = await cron.WaitAsync(Bound);
            Assert.That(end.ExitCode, Is.Zero, "the cron job starts on the next leader: " + end.Error);
            Assert.That(HighestToken(others), Is.GreaterThan(HighestToken(lost)));
        }
    }

    // Updates all jobs until the condition holds for each of the chosen ones.
    private static async Task UntilAsync(
        List<RecipeJob> all, string what, IEnumerable<RecipeJob> chosen, Func<RecipeJob, bool> condition)
    {
        Stopwatch waited = Stopwatch.StartNew();
        HashSet<RecipeJob> pending = [.. chosen];
        while (pending.Count > 0 && await Wait.BeforeAskingAgainAsync())
        {
            foreach (RecipeJob job in all)
            {
                await job.UpdateAsync();
            }

            _ = pending.RemoveWhere(job => condition(job));
            if (pending.Count > 0 && waited.Elapsed > Bound)
            {
                Assert.Fail($"These jobs did not {what}:\n{string.Join('\n', pending)}");
            }
        }
    }

    // The command keeps its own timeout, which can be too short on a busy machine.
    private static Task AskUntilYesAsync(CorosyncNode node, string program, params string[] arguments) =>
        AskUntilYesAsync(node, [program, .. arguments]);

    private static async Task AskUntilYesAsync(CorosyncNode node, string[] command)
    {
        Stopwatch waited = Stopwatch.StartNew();
        while (await node.RunAsync(command) is { ExitCode: not 0 } result && await Wait.BeforeAskingAgainAsync())
        {
            TestContext.Out.WriteLine($"{command[1]}: {result}");
            Assert.That(waited.Elapsed, Is.LessThan(Bound), $"{string.Join(' ', command)}: {result}");
        }
    }

    private static async Task<int> ReadConsensusSecondsAsync(CorosyncNode node)
    {
        CommandResult result = await node.RunAsync("corosync-cmapctl", "-g", "runtime.config.totem.consensus");
        return (int.Parse(result.Output.Split('=')[1], CultureInfo.InvariantCulture) / 1000) + 1;
    }

    // Of samples/Leader.
    private static ulong HighestToken(RecipeJob[] jobs) => jobs.SelectMany(static job => job.Lines)
        .Where(static line => line.StartsWith("A step with token ", StringComparison.Ordinal))
        .Max(static line => ulong.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));

    private static void Report(string what, IEnumerable<RecipeJob> jobs, Func<RecipeJob, int> count) =>
        TestContext.Out.WriteLine($"{what}: {string.Join(", ", jobs.Select(job => $"{job.Recipe} {count(job)}"))}");
}
