using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Jobs;

/// <summary>
/// docs/recipes.md, "Let PostgreSQL end a lost leader's sessions": a leader is lost while its job has locked a row. The
/// next leader's job must get that row, in the process that was a candidate all along.
/// </summary>
[Category(Lane.Servers)]
public sealed class LostWriterTests : JobFixture
{
    private const string Written = "work has written";

    // More than the buffers of two sockets hold.
    private const string LargeResult = "SELECT repeat('x', 1000) FROM generate_series(1, 100000)";

    [TestCase("DailyJob")]
    [TestCase("ScopedServices")]
    public Task Next_leader_writes_after_a_loss_between_two_statements(string program) =>
        JobCluster.PlayEachAsync(Enum.GetValues<Loss>(), async (nodes, loss) =>
        {
            string[] command = await PrepareAsync(nodes, program);
            JobProcess victim = nodes.StartVictim(loss, [$"WORK_SQL={JobDatabase.Write}", .. command]);
            await victim.UntilAsync(Written);
            JobProcess next = nodes.StartProgram(2, [$"WORK_SQL={JobDatabase.Write}", .. command]);
            await nodes.LoseAsync(victim, loss);
            await AssertOnlyWriterAsync(nodes, next);
        });

    // The statement of a frozen process runs to its end, as the page says. The others never end by themselves.
    [Test]
    public Task Next_leader_writes_after_a_loss_during_a_statement() =>
        JobCluster.PlayEachAsync(Enum.GetValues<Loss>(), static async (nodes, loss) =>
            await AssertOnlyWriterAsync(nodes, await LoseAtGateAsync(nodes, loss, "", opens: loss == Loss.Freeze)));

    [Test]
    public async Task Next_leader_writes_after_a_kill_while_the_server_sends_a_result()
    {
        await using JobCluster nodes = await JobCluster.StartAsync();
        await AssertOnlyWriterAsync(nodes, await LoseAtGateAsync(nodes, Loss.Kill, LargeResult, opens: true));
    }

    // No limit ends these sessions soon, because it would also end the session of a slow reader.
    [Test]
    public Task Next_leader_writes_after_an_operator_has_ended_a_session_that_sends_a_result() =>
        JobCluster.PlayEachAsync([Loss.Cut, Loss.Freeze], static async (nodes, loss) =>
        {
            JobProcess next = await LoseAtGateAsync(nodes, loss, LargeResult, opens: true);
            await next.UntilJobAsync();
            await nodes.Database.UntilSessionsWaitAsync(1);
            await nodes.Database.QueryAsync(nodes.WithOwnAddresses(RecipePage.Code("SELECT pg_terminate_backend")));
            await AssertOnlyWriterAsync(nodes, next);
        });

    // The result fills the client's TCP window, which tcp_user_timeout would take for a lost client.
    [TestCase(false)]
    [TestCase(true)]
    public async Task Healthy_job_keeps_its_session_while_it_works_row_by_row(bool inTransaction)
    {
        await using JobCluster nodes = await JobCluster.StartAsync();
        string[] command = await PrepareAsync(nodes, "DailyJob");
        string begin = inTransaction ? $"BEGIN; {RecipePage.Code("SET LOCAL ")};" : "";
        JobProcess leader = nodes.StartProgram(
            1, [$"WORK_ROWS={begin} SELECT id, repeat('x', 81) FROM generate_series(1, 2000) id", .. command]);
        await leader.UntilJobAsync();
        Assert.That(await leader.UntilAsync("work "), Is.EqualTo("has read 2000 rows"));
    }

    // The job's statement takes longer than each of the role's limits.
    [Test]
    public async Task Healthy_job_keeps_its_session_through_a_long_statement()
    {
        await using JobCluster nodes = await JobCluster.StartAsync();
        string[] command = await PrepareAsync(nodes, "DailyJob");
        JobProcess leader = nodes.StartProgram(
            1, [$"WORK_SQL={JobDatabase.Write}; SELECT pg_sleep(70)", "WORK_TIMEOUT=0", .. command]);
        await AssertOnlyWriterAsync(nodes, leader);
    }

    // Tools that write the whole configuration file also write the defaults. The reader must not skip those lines.
    [Test]
    public async Task Question_lists_a_chosen_setting_but_no_default_that_is_written_out()
    {
        await using JobCluster nodes = await JobCluster.StartAsync();
        await nodes.Database.CreateAsync();
        string[] names = [.. RecipePage.Lines("ALTER ROLE billing SET ").Select(static line => line.Split(' ')[4])];
        foreach (string name in names)
        {
            await nodes.Database.QueryAsync($"ALTER SYSTEM SET {name} = {(name == names[0] ? 30 : 0)}");
        }

        // An operator has exempted the role from a limit, with the value that is also the default.
        await nodes.Database.QueryAsync($"ALTER ROLE CURRENT_USER SET {names[^1]} = 0");
        await nodes.Database.StopAsync();
        await nodes.Database.StartAsync();
        string rows = await nodes.Database.QueryAsync(RecipePage.Code("SELECT name"));
        Assert.That(
            rows.Split('\n').Select(static row => row.Split('|')[0]).Intersect(names),
            Is.EquivalentTo([names[0], names[^1]]));
    }

    private static async Task<string[]> PrepareAsync(JobCluster nodes, string program)
    {
        await nodes.Database.CreateAsync();
        return await Builds.CommandOfAsync(program);
    }

    // Returns the next leader.
    private static async Task<JobProcess> LoseAtGateAsync(JobCluster nodes, Loss loss, string afterGate, bool opens)
    {
        string[] command = await PrepareAsync(nodes, "DailyJob");
        NodeProcess gate = await nodes.Database.CloseGateAsync();
        string sql = $"{JobDatabase.Write}; SELECT {JobDatabase.Gate}; {afterGate}";
        JobProcess victim = nodes.StartVictim(loss, [$"WORK_SQL={sql}", "WORK_TIMEOUT=0", .. command]);
        await nodes.Database.UntilSessionsWaitAsync(1);
        JobProcess next = nodes.StartProgram(2, [$"WORK_SQL={JobDatabase.Write}", .. command]);
        await nodes.LoseAsync(victim, loss);
        if (opens)
        {
            await gate.WriteLineAsync("ROLLBACK;");
        }

        return next;
    }

    private static async Task AssertOnlyWriterAsync(JobCluster nodes, JobProcess leader)
    {
        await leader.UntilAsync(Written);
        await leader.FinishJobAsync();
        await leader.UntilAsync("work has committed");
        Assert.That(await nodes.Database.QueryAsync("SELECT balance FROM accounts"), Is.EqualTo("1"));
    }
}
