using System.Runtime.InteropServices;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

public sealed class ExecLimitTests : ExecFixture
{
    [Test]
    public async Task Little_address_space_does_not_keep_it_from_stopping()
    {
        await using NodeProcess exec = InShell("ulimit -v 6000000; exec $QUORUM --grace 1h sh -c \"$1\"", Obedient);
        await StartedAsync(exec);
        LoseQuorum();
        await ReadAsync(exec, "term");
        Assert.That((await EndAsync(exec)).ExitCode, Is.EqualTo(1));
        await NothingLivesAsync();
    }

    [Test]
    public async Task Command_that_uses_up_all_processes_is_stopped()
    {
        RequireRoot("to run as a user of its own");

        // A user of this test alone: others' processes would count too. The command forks until it gets EAGAIN; exec
        // can still start some then. Without them .NET aborts exec, because it cannot start a thread.
        string[] user = ["setpriv", $"--reuid={OwnUser}", $"--regid={OwnUser}", "--clear-groups"];
        const string greedy =
            "trap '' TERM; (while :; do sleep 1000 & done) 2>/dev/null; echo start $$; exec sleep 1000";
        await using NodeProcess exec = Start(
        [
            .. user, "bash", "-c", "ulimit -u 120; exec $QUORUM --grace 100ms dash -c \"$1\"", "bash", greedy,
        ]);
        await StartedAsync(exec);
        const string modest = "ulimit -u 120; sleep 1000 & kill $!";
        await using NodeProcess other = Start([.. user, "bash", "-c", modest]);
        CommandResult room = await EndAsync(other);
        Assert.That(room.ExitCode, Is.Zero, room.Error);
        Assert.That(room.Error, Is.Empty);
        LoseQuorum();
        CommandResult end = await EndAsync(exec);
        Assert.That(end.ExitCode, Is.EqualTo(1), end.Error);
        await NothingLivesAsync();
    }

    [Test]
    public async Task Kernel_that_refuses_a_subreaper_is_reported_and_the_command_runs([Values] bool refuses)
    {
        string filter = Path.Combine(Folder, "seccomp");
        Requirement.Check(
            NativeProgram.Compile(["gcc"], "seccomp.c", filter, out string? whyNot) is null ? whyNot : null,
            Assert.Ignore,
            Assert.Fail);
        int prctl = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 157 : 167;
        CommandResult end = await RunAsync(
            ["env", $"SECCOMP_ALSO={(refuses ? prctl : -1)}", filter, .. Words([], "echo", "ran")]);
        Assert.That((end.ExitCode, end.Output), Is.EqualTo((0, "ran\n")), end.Error);
        Assert.That(
            end.Error,
            refuses
                ? Does.Contain("warning: the kernel refuses").And.Contain("may keep running without quorum")
                : Does.Not.Contain("warning"));
    }

    // Plain files cover a mount of cgroup v2, because this machine's controllers may belong to v1.
    [TestCase("--strict", 1)]
    [TestCase("--leader=billing --leader-source=pacemaker", 1)]
    [TestCase("", 0)]
    public async Task Shared_limits_get_a_warning_each_if_the_command_must_run_alone(string option, int count)
    {
        RequireRoot("to mount");
        Name("billing");
        const string limited = "mount -t cgroup2 none $FOLDER && mount -t tmpfs none $FOLDER && "
            + "echo 104857600 >$FOLDER/memory.high && echo 50000 100000 >$FOLDER/cpu.max && "
            + "exec $QUORUM --restart $0 echo ran";
        CommandResult end = await RunAsync("unshare", "--mount", "bash", "-c", limited, option);
        Assert.That(end.ExitCode, Is.Zero, end.Error);
        Assert.That(end.Output, Does.Contain("ran"));
        Assert.That(end.Error.Split('\n'), Has.Exactly(count).Match("warning: .*memory.high.*MemoryMax=.*systemd.md"));
        Assert.That(end.Error.Split('\n'), Has.Exactly(count).Match("warning: .*CPU limit.*weight.*systemd.md"));
    }

    [Test]
    public async Task Too_few_processes_show_before_there_is_quorum()
    {
        RequireRoot("to run as a user of its own");

        LoseQuorum();
        CommandResult result = await RunAsync(
            "setpriv", "--reuid=64022", "--regid=64022", "--clear-groups", "prlimit", "--nproc=3:3", "bash", "-c",
            "exec $QUORUM --timeout 20s echo ran");
        Assert.That(result.ExitCode, Is.Not.Zero);
        Assert.That(result.Output, Is.Empty);
    }
}
