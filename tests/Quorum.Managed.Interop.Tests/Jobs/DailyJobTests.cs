using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Jobs;

/// <summary>docs/recipes.md, "Run a job at a time of day", with PostgreSQL.</summary>
public sealed class DailyJobTests : JobFixture
{
    private const string Idle = "The next report is due at ";

    [Test]
    public async Task Daily_job_is_not_lost_between_leaders_and_is_repeated_only_until_it_has_finished()
    {
        string[] program = await Builds.CommandOfAsync("DailyJob");
        await using JobCluster nodes = await JobCluster.StartAsync();
        await nodes.Database.CreateAsync();
        JobProcess first = nodes.StartProgram(1, [.. program, At(DateTime.UtcNow.AddHours(-1))]);
        await first.UntilJobAsync();
        await first.FinishJobAsync();
        await first.UntilAsync(Idle);

        // The others get a time of day that comes when node 1 is cut off and none of them runs yet.
        await nodes.CutOffAsync(1);
        DateTime due = DateTime.UtcNow;
        JobProcess second = nodes.StartProgram(2, [.. program, At(due)]);
        Assert.That(await second.UntilJobAsync(), Is.EqualTo($"Report of {due:u}"));

        JobProcess third = nodes.StartProgram(3, [.. program, At(due)]);
        Assert.That(await second.StopAsync(), Is.Zero);
        Assert.That(await third.UntilJobAsync(), Is.EqualTo($"Report of {due:u}"));
        await third.FinishJobAsync();
        await third.UntilAsync(Idle);

        // A job would run until it is told to finish, so this line shows that none has started.
        second = nodes.StartProgram(2, [.. program, At(due)]);
        Assert.That(await third.StopAsync(), Is.Zero);
        Assert.That(await second.UntilAsync(Idle), Is.EqualTo($"{due.AddDays(1):u}"));
    }

    [Test]
    public async Task Daily_jobs_process_survives_a_cut_during_a_query()
    {
        string[] program = [.. await Builds.CommandOfAsync("DailyJob"), At(DateTime.UtcNow.AddHours(-1))];
        await using JobCluster nodes = await JobCluster.StartAsync();
        await nodes.Database.CreateAsync();
        NodeProcess obstacle = await nodes.Database.BeginAsync("LOCK TABLE report_runs");
        JobProcess first = nodes.StartProgram(1, program);
        await nodes.Database.UntilSessionsWaitAsync(1);

        await nodes.CutOffAsync(1);
        JobProcess second = nodes.StartProgram(2, program);
        await obstacle.WriteLineAsync("ROLLBACK;");
        await second.UntilJobAsync();
        Assert.That(await first.StopAsync(), Is.Zero);
    }

    [Test]
    public async Task Daily_job_starts_when_its_time_has_come()
    {
        string[] program = await Builds.CommandOfAsync("DailyJob");
        await using JobCluster nodes = await JobCluster.StartAsync();
        await nodes.Database.CreateAsync();
        await nodes.Database.QueryAsync("INSERT INTO report_runs VALUES (now())");
        DateTime due = DateTime.UtcNow.AddSeconds(30);
        JobProcess leader = nodes.StartProgram(1, [.. program, At(due)]);
        Assert.That(await leader.UntilJobAsync(), Is.EqualTo($"Report of {due:u}"));
    }

    // A clock that was ahead for a while leaves such a row.
    [Test]
    public async Task Daily_job_runs_although_a_run_of_the_future_is_recorded()
    {
        string[] program = await Builds.CommandOfAsync("DailyJob");
        await using JobCluster nodes = await JobCluster.StartAsync();
        await nodes.Database.CreateAsync();
        await nodes.Database.QueryAsync("INSERT INTO report_runs VALUES (now() + interval '30 days')");
        await nodes.StartProgram(1, program).UntilJobAsync();
    }

    // Another node leads, so the program must refuse the value without a term.
    [Test]
    public async Task Daily_job_refuses_at_its_start_what_is_no_time_of_day()
    {
        string[] program = await Builds.CommandOfAsync("DailyJob");
        await using JobCluster nodes = await JobCluster.StartAsync();
        await nodes.Database.CreateAsync();
        Assert.That(await nodes.StartProgram(1, [.. program, "--At=4:30"]).UntilJobAsync(), Does.EndWith(" 04:30:00Z"));
        foreach (string value in (string[])["14", "1430", "14.30", "24:01", "14:30+02:00", ""])
        {
            JobProcess refusing = nodes.StartProgram(2, [.. program, $"--At={value}"]);
            Assert.That(await refusing.UntilExitAsync(), Is.Not.Zero);
            Assert.That(refusing.Error, Does.Contain($"'{value}'"));
        }
    }

    private static string At(DateTime time) => FormattableString.Invariant($"--At={time:HH:mm:ss}");
}
