using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

/// <summary>
/// <c>exec --pacemaker</c> beside a crm_mon that says what the test wants. A real Pacemaker is asked by
/// PacemakerExecTests.
/// </summary>
public sealed class ExecPacemakerTests : ExecFixture
{
    private FakeCrmMon _pacemaker = null!;

    [TestCase("online standby", "", "this node is in standby")]
    [TestCase("online", "stop-all-resources", "Pacemaker keeps all services stopped")]
    public async Task Standby_ends_the_command_and_its_end_starts_it_again(string node, string cluster, string why)
    {
        await using NodeProcess exec = Start(FakeCrmMon.Answer());
        int first = await StartedAsync(exec);
        await _pacemaker.SayAsync(FakeCrmMon.Answer(node, cluster: cluster));
        await SaysAsync(exec, "permission lost, stopping the command: " + why);
        await GoneAsync(first);
        await _pacemaker.SayAsync(FakeCrmMon.Answer());
        Assert.That(await StartedAsync(exec), Is.Not.EqualTo(first));
    }

    [TestCase("online maintenance", "")]
    [TestCase("online", "maintenance-mode")]
    public async Task Maintenance_keeps_the_command_running_without_quorum_until_it_ends(string node, string cluster)
    {
        await using NodeProcess exec = Start(FakeCrmMon.Answer());
        int command = await StartedAsync(exec);
        await _pacemaker.SayAsync(FakeCrmMon.Answer(node, cluster: cluster));
        LoseQuorum();
        // Two answers after the loss: Pacemaker itself is restarted too.
        await _pacemaker.SayAsync("");
        Assert.That(IsAlive(command), Is.True, exec.Error);
        Assert.That(exec.Error, Does.Not.Contain("stopping"));
        await _pacemaker.SayAsync(FakeCrmMon.Answer());
        await SaysAsync(exec, "permission lost, stopping the command: ");
        await GoneAsync(command);
    }

    [Test]
    public async Task Nothing_starts_in_maintenance_mode()
    {
        await using NodeProcess exec = Start(FakeCrmMon.Answer(cluster: "maintenance-mode"));
        await SaysAsync(exec, "still waiting for permission: Pacemaker is in maintenance mode, and starts nothing");
        await _pacemaker.SayAsync(FakeCrmMon.Answer());
        await StartedAsync(exec);
    }

    [Test]
    public async Task Connections_that_find_this_node_are_kept_until_it_is_online()
    {
        await using NodeProcess exec = Start(FakeCrmMon.Answer("pending"));
        await SaysAsync(exec, "this node is not online");
        Assert.That(Simulator.ConnectionCount, Is.EqualTo(2), "one is the monitor's");
        await _pacemaker.SayAsync(FakeCrmMon.Answer());
        await StartedAsync(exec);
        await Wait.UntilAsync(() => Simulator.ConnectionCount == 1, "the end of the second connection");
    }

    [Test]
    public async Task Nothing_starts_while_Pacemaker_does_not_answer()
    {
        await using NodeProcess exec = Start("", "--timeout", "3s");
        CommandResult end = await EndAsync(exec);
        Assert.That((end.ExitCode, end.Output), Is.EqualTo((2, "")), end.Error);
        Assert.That(end.Error, Does.Contain("not permitted after 3 s"));
    }

    [TestCase("--strict")]
    [TestCase("--leader", "billing")]
    public async Task Options_that_do_not_fit_are_wrong_usage(params string[] options)
    {
        CommandResult end = await RunAsync(Words(["--pacemaker", .. options], "true"));
        Assert.That(end.ExitCode, Is.EqualTo(64), end.Error);
        Assert.That(end.Error, Does.Contain("--pacemaker"));
    }

    private NodeProcess Start(string answer, params string[] options)
    {
        _pacemaker = new FakeCrmMon(Folder, answer);
        return Start(
        [
            "env", $"PATH={_pacemaker.SearchPath.Value}",
            .. Words(["--pacemaker", "--restart", "--grace", "1s", .. options], "--", "sh", "-c", Obedient),
        ]);
    }
}
