using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Jobs;

/// <summary>
/// The schedulers and the consumer of docs/recipes.md through a cut, a deployment and a second term. A job is running
/// at each of these, and none may start while another one runs.
/// </summary>
public sealed class LeaderJobTests : JobFixture
{
    // It takes the same lock and prints the same lines as TestWork.cs.
    private const string IgnoresSigterm =
        """
        trap '' TERM
        exec 9>>"$WORK_LOCK"
        if flock -n 9; then echo work starts script; else echo work overlaps script; fi
        exec sleep infinity
        """;

    [TestCase("Quartz4", false)]
    [TestCase("Quartz3", true)]
    [TestCase("Hangfire", true)]
    [TestCase("Consumer", false)]
    [TestCase("ScopedServices", false)]
    public async Task Job_is_cancelled_and_moves_at_a_cut_and_at_a_deployment(string program, bool isUnderExec)
    {
        string[] command = [.. isUnderExec ? RecipePage.Exec : [], .. await Builds.CommandOfAsync(program)];
        await using JobCluster nodes = await JobCluster.StartAsync();
        (JobProcess first, string job) = await StartFirstLeaderAsync(nodes, program, command);
        JobProcess second = nodes.StartProgram(2, command);

        await nodes.CutOffAsync(1);
        await second.UntilJobAsync(job);
        await first.UntilCancelledAsync();
        await nodes.HealAsync();

        Assert.That(await second.StopAsync(), Is.Zero);
        await second.UntilCancelledAsync();
        await first.UntilJobAsync(job);
        await first.FinishJobAsync();
        if (program == "Consumer")
        {
            await nodes.Broker.PublishAsync("2");
            await first.UntilJobAsync("Order 2");
        }
        else
        {
            await first.UntilJobAsync();
        }
    }

    [TestCase("Quartz4", false)]
    [TestCase("Quartz3", true)]
    [TestCase("Hangfire", true)]
    [TestCase("Consumer", false)]
    public async Task Job_that_ignores_its_cancellation_is_ended_with_its_process(string program, bool isUnderExec)
    {
        string[] command = [.. isUnderExec ? RecipePage.Exec : [], .. await Builds.CommandOfAsync(program)];
        await using JobCluster nodes = await JobCluster.StartAsync();
        nodes.JobsIgnoreCancellation = true;
        (JobProcess first, _) = await StartFirstLeaderAsync(nodes, program, command);
        JobProcess second = nodes.StartProgram(2, command);

        await nodes.CutOffAsync(1);
        await second.UntilJobAsync();
        await nodes.HealAsync();
        if (!isUnderExec)
        {
            Assert.That(await first.UntilExitAsync(), Is.EqualTo(1), $"systemd would start it again: {first.Error}");
            first = nodes.StartProgram(1, command);
        }

        await second.StopAsync();
        await first.UntilJobAsync();
    }

    [Test]
    public async Task Job_of_Quartz_3_is_cancelled_while_all_workers_are_busy()
    {
        string[] program = await Builds.CommandOfAsync("Quartz3", "quartz.UseDefaultThreadPool(1);", "ScheduleJob");
        await using JobCluster nodes = await JobCluster.StartAsync();
        JobProcess leader = nodes.StartProgram(1, [.. RecipePage.Exec, .. program]);
        await leader.UntilJobAsync();
        Assert.That(await leader.StopAsync(), Is.Zero);
        await leader.UntilCancelledAsync();
    }

    [Test]
    public async Task Program_that_ignores_SIGTERM_is_killed_before_the_next_one_starts()
    {
        string[] command = [.. RecipePage.Exec, "sh", "-c", IgnoresSigterm];
        await using JobCluster nodes = await JobCluster.StartAsync();
        JobProcess first = nodes.StartProgram(1, command);
        await first.UntilJobAsync();
        JobProcess second = nodes.StartProgram(2, command);

        await nodes.CutOffAsync(1);
        await second.UntilJobAsync();
        await nodes.HealAsync();

        Assert.That(await second.StopAsync(), Is.EqualTo(128 + NodeProcess.Kill));
        await first.UntilJobAsync();
    }

    // Returns when the first job runs on node 1.
    private static async Task<(JobProcess Leader, string Job)> StartFirstLeaderAsync(
        JobCluster nodes, string program, string[] command)
    {
        if (program is "Hangfire" or "Consumer")
        {
            await nodes.PrepareServerAsync(program, command);
        }

        JobProcess leader = nodes.StartProgram(1, command);
        if (program == "Consumer")
        {
            await nodes.Broker.PublishAsync("1");
        }

        return (leader, await leader.UntilJobAsync());
    }
}
