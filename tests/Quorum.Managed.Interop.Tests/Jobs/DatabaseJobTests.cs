using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Jobs;

/// <summary>docs/recipes.md, "Run a job at a time of day" and "Migrate a database", with PostgreSQL.</summary>
public sealed class DatabaseJobTests : JobFixture
{
    private const string Idle = "The next report is due at ";
    private const string History = "\"__EFMigrationsHistory\"";

    [Test]
    public async Task Daily_job_is_not_lost_between_leaders_and_is_repeated_only_until_it_has_finished()
    {
        string[] program = await Builds.CommandOfAsync("DailyJob");
        await using JobCluster nodes = await JobCluster.StartAsync();
        await nodes.StartDatabaseAsync();
        await nodes.QueryAsync(RecipePage.Block("sql"));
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
        await nodes.StartDatabaseAsync();
        await nodes.QueryAsync(RecipePage.Block("sql"));
        NodeProcess obstacle = await BeginAsync(nodes, "LOCK TABLE report_runs");
        JobProcess first = nodes.StartProgram(1, program);
        await UntilSessionsWaitAsync(nodes, "1");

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
        await nodes.StartDatabaseAsync();
        await nodes.QueryAsync(RecipePage.Block("sql") + "INSERT INTO report_runs VALUES (now())");
        DateTime due = DateTime.UtcNow.AddSeconds(30);
        JobProcess leader = nodes.StartProgram(1, [.. program, At(due)]);
        Assert.That(await leader.UntilJobAsync(), Is.EqualTo($"Report of {due:u}"));
    }

    [Test]
    public async Task Nodes_wait_for_a_migration_and_one_of_them_repeats_it_if_its_process_dies()
    {
        string[] program = await Builds.CommandOfAsync("Migration");
        await using JobCluster nodes = await JobCluster.StartAsync();
        await nodes.StartDatabaseAsync();
        NodeProcess obstacle = await BeginAsync(nodes, "CREATE TABLE invoices ()");
        JobProcess first = nodes.StartProgram(1, program);
        await UntilSessionsWaitAsync(nodes, "1");
        JobProcess[] others = [nodes.StartProgram(2, program), nodes.StartProgram(3, program)];
        await UntilSessionsWaitAsync(nodes, "3");

        await first.StopAsync(NodeProcess.Kill);
        await obstacle.WriteLineAsync("ROLLBACK;");
        await AssertMigratedAsync(nodes, others);
    }

    // EF Core's own lock on this table ends after each migration. Two nodes that wait for it then run the same one.
    [Test]
    public async Task Nodes_that_start_together_run_each_migration_once()
    {
        string[] program = await Builds.CommandOfAsync("Migration");
        await using JobCluster nodes = await JobCluster.StartAsync();
        await nodes.StartDatabaseAsync();
        await nodes.QueryAsync($"""CREATE TABLE {History} ("MigrationId" text PRIMARY KEY, "ProductVersion" text)""");
        NodeProcess obstacle = await BeginAsync(nodes, $"LOCK TABLE {History} IN ACCESS SHARE MODE");
        JobProcess[] all = [.. nodes.Cluster.Nodes.Select(node => nodes.StartProgram(node.Id, program))];
        await UntilSessionsWaitAsync(nodes, "3");

        await obstacle.WriteLineAsync("ROLLBACK;");
        await AssertMigratedAsync(nodes, all);
    }

    // Returns a session whose open transaction holds up the migration.
    private static async Task<NodeProcess> BeginAsync(JobCluster nodes, string sql)
    {
        NodeProcess session = nodes.Start(3, JobCluster.Psql);
        await session.WriteLineAsync($"BEGIN; {sql}; SELECT 1;");
        await session.ReadLineAsync(JobCluster.Bound);
        return session;
    }

    private static Task<string> UntilSessionsWaitAsync(JobCluster nodes, string count) => nodes.AskUntilAsync(
        3, [.. JobCluster.Psql, "-c", "SELECT count(*) FROM pg_locks WHERE NOT granted"], answer => answer == count);

    private static async Task AssertMigratedAsync(JobCluster nodes, JobProcess[] programs)
    {
        await Task.WhenAll(programs.Select(static program => program.UntilAsync("Application started")));
        Assert.That(await nodes.QueryAsync($"SELECT count(*) FROM {History}"), Is.EqualTo("2"));
        Assert.That(await nodes.QueryAsync("SELECT count(total) FROM invoices"), Is.EqualTo("0"));
    }

    private static string At(DateTime time) => FormattableString.Invariant($"--At={time:HH:mm:ss}");
}
