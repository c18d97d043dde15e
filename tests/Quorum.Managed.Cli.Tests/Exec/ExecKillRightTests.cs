using Quorum.Managed.Ipc;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

// exec may not signal its command. Either exec is root without CAP_KILL, as in a hardened container, and its command
// becomes another user, or a filter refuses the signals, as AppArmor can.
public sealed class ExecKillRightTests : ExecFixture
{
    private const string AsOtherUser = "setpriv --reuid=65534 --regid=65534 --clear-groups ";
    private const string Sleeps = "sh -c 'echo start $$; exec sleep 1000'";
    private const string StopsExec = "read -r line; kill $(cut -d' ' -f4 /proc/$PPID/stat); wait";
    private const string Warning = "warning: .*neither CAP_KILL nor a control group.*Add CAP_KILL";

    // The first process of a PID namespace, which ends with exec. The control groups are read-only.
    private const string Container = """
        exec unshare --pid --fork --kill-child --mount-proc bash -c '
            findmnt -nlt cgroup2 -o TARGET | xargs -rn1 mount -o remount,bind,ro
            "$@"; exit' bash "$@"
        """;

    private static readonly string[] WithoutKill = ["setpriv", "--bounding-set=-kill"];

    private readonly string _name = "test-" + Guid.NewGuid().ToString("N");

    [SetUp]
    public void RequireNamespaces() => RequireRoot("to drop a capability and to make namespaces");

    [TearDown]
    public void DeleteMemory() => File.Delete("/dev/shm/quorum_managed.election." + _name);

    [TestCase("--leader", "exec " + AsOtherUser + Sleeps)]
    [TestCase("--leader", AsOtherUser + Sleeps + " & wait")]
    [TestCase("--strict", "exec " + AsOtherUser + Sleeps)]
    public async Task Refused_sigkill_ends_the_container_when_the_lease_ends(string option, string script)
    {
        await using NodeProcess exec = InContainer([.. WithoutKill, .. Alone(option, script)]);
        await StartedAsync(exec);
        LoseQuorum();
        CommandResult end = await EndAsync(exec);
        Assert.That(end.ExitCode, Is.EqualTo(125), end.Error);

        // exec hardly waits for its last lines, so a busy machine can lose them. These two would follow a wait of 3 s.
        Assert.That(end.Error, Does.Not.Contain("exec waits").And.Not.Contain("exec ends. These"));
        Assert.That(end.Error.Split('\n'), Has.One.Match(Warning));
        await NothingLivesAsync();
    }

    [Test]
    public async Task Sigkill_that_is_refused_with_any_error_ends_the_container_when_the_lease_ends(
        [Values("--leader", "--strict")] string option, [Values(Errno.EPERM, Errno.EACCES, Errno.ENOSYS)] int error)
    {
        await using NodeProcess exec = InContainer([.. RefusingSignals(error), .. Alone(option, "exec " + Sleeps)]);
        await StartedAsync(exec);
        LoseQuorum();
        CommandResult end = await EndAsync(exec);
        Assert.That(end.ExitCode, Is.EqualTo(125), end.Error);
        Assert.That(end.Error, Does.Not.Contain("exec waits").And.Not.Contain("exec ends. These"));
        await NothingLivesAsync();
    }

    // The end of exec's connection tells the other candidates that the command has ended. Here the container outlives
    // exec, and the guard keeps the connection open. The guard is suspended, so it cannot give up before exec does.
    [Test]
    public async Task Leader_whose_command_cannot_be_killed_ends_without_leaving_the_election()
    {
        string[] outliving = ["sh", "-c", "\"$@\"; echo ended $?; exec sleep 1000", "sh"];
        await using NodeProcess exec = InContainer(
            [.. outliving, .. RefusingSignals(Errno.EPERM), .. Alone("--leader", "exec " + Sleeps)]);
        await StartedAsync(exec);
        int guard = GuardOf(exec);
        Kill(guard, (int)SignalNumber.Stop);
        await Wait.UntilAsync(() => StateOf(guard) == 'T', "the suspension of the guard");
        LoseQuorum();
        Assert.That(await exec.ReadLineAsync(Wait.Bound), Is.EqualTo("ended 125"), exec.Error);

        await using CpgConnection candidate = await CpgConnection.ConnectAsync(PatientOptions.At(Simulator.Endpoint));
        await candidate.JoinAsync("quorum_managed.election." + _name);
        CpgGroupChanged group = (CpgGroupChanged)await Wait.ForAsync(
            candidate.ReadNotificationsAsync(), static each => each is CpgGroupChanged, "the members of the election");
        Assert.That(group.Members, Has.Count.EqualTo(2), "exec and this candidate");
    }

    // hidepid shows all processes to the group that gid names, and to a process with CAP_SYS_PTRACE.
    [Test]
    public async Task Refused_sigkill_ends_the_container_even_if_proc_hides_the_command([Values] bool hasCapability)
    {
        string[] hiding =
        [
            "sh", "-c", "mount -o remount,hidepid=2,gid=64022 /proc && exec \"$@\"", "sh",
            "setpriv", "--bounding-set=-sys_ptrace",
        ];
        string[] refusing = hasCapability ? RefusingSignals(Errno.EACCES) : WithoutKill;
        await using NodeProcess exec = InContainer(
            [.. hiding, .. refusing, .. Alone("--leader", "exec " + AsOtherUser + Sleeps)]);
        await StartedAsync(exec);
        LoseQuorum();
        CommandResult end = await EndAsync(exec);
        Assert.That(end.ExitCode, Is.EqualTo(125), end.Error);
        Assert.That(end.Error, Does.Not.Contain("exec waits").And.Not.Contain("exec ends. These"));
    }

    [TestCase(Errno.EACCES, "Permission denied.*AppArmor.*no-new-privileges")]
    [TestCase(Errno.EPERM, "not permitted.*seccomp filter")]
    public async Task Refused_signals_are_reported_with_their_cause_at_the_start_and_at_the_end(int error, string cause)
    {
        await using NodeProcess exec = InContainer(
            [.. RefusingSignals(error), .. Words(["--grace", "100ms"], "sh", "-c", "exec " + Sleeps)]);
        await StartedAsync(exec);
        await SaysAsync(exec, "warning: exec may not send signals");
        LoseQuorum();
        CommandResult end = await EndAsync(exec);
        Assert.That(end.ExitCode, Is.EqualTo(125), end.Error);
        Assert.That(end.Error, Does.Match("could not be ended.*" + cause));
    }

    [Test]
    public async Task Missing_command_ends_exec_even_if_signals_are_refused()
    {
        await using NodeProcess exec = InContainer([.. RefusingSignals(Errno.EACCES), .. Words([], "/no/program")]);
        CommandResult end = await EndAsync(exec);
        Assert.That(end.ExitCode, Is.EqualTo(127), end.Error);
        Assert.That(end.Error, Does.Contain("/no/program: not found"));
    }

    // A pause of 2 s can end the lease.
    [Test]
    [Category(Lane.Rare)]
    public async Task Planned_stop_keeps_the_lead_until_the_lease_ends()
    {
        await using NodeProcess exec = InContainer(
            [.. WithoutKill, .. Alone("--leader", AsOtherUser + Sleeps + " & " + StopsExec)]);
        await StartedAsync(exec);
        await exec.WriteLineAsync("stop");
        await SaysAsync(exec, "only while this node can renew its lease");
        Assert.That(exec.Error, Does.Match("not permitted.*CAP_KILL"));
        await using NodeProcess next = Exec("echo ran", "--leader", _name);
        await SaysAsync(next, "still waiting for leadership");
        Assert.That((exec.HasExited, next.TryReadLine()), Is.EqualTo((false, (string?)null)), exec.Error);
        LoseQuorum();
        Assert.That((await EndAsync(exec)).ExitCode, Is.EqualTo(125), exec.Error);
    }

    // The resource agent waits for exec, and Pacemaker then fences the node.
    [Test]
    public async Task Leader_that_Pacemaker_names_keeps_waiting()
    {
        Name(_name);
        await using NodeProcess exec = InContainer(
            [.. WithoutKill, .. Alone("--leader", "exec " + AsOtherUser + Sleeps, "--leader-source=pacemaker")]);
        await StartedAsync(exec);
        Name(_name, key: null);
        await SaysAsync(exec, "exec waits until they have ended, because another node could act otherwise");
        Assert.That(exec.HasExited, Is.False);
    }

    [Test]
    public async Task Control_group_ends_the_command_without_the_capability([Values] bool guardDies)
    {
        await using NodeProcess exec = Start([.. WithoutKill, .. Alone("--leader", "exec " + AsOtherUser + Sleeps)]);
        int command = await StartedAsync(exec);
        string groups = await File.ReadAllTextAsync($"/proc/{command}/cgroup");
        if (!groups.Contains("quorum-exec-", StringComparison.Ordinal))
        {
            Assert.Ignore("needs a writable cgroup v2 with cgroup.kill");
        }

        if (guardDies)
        {
            Kill(GuardOf(exec), NodeProcess.Kill);
        }
        else
        {
            LoseQuorum();
        }

        await GoneAsync(command);
        exec.Signal(NodeProcess.Terminate);
        CommandResult end = await EndAsync(exec);
        Assert.That(end.Error, Does.Not.Contain("CAP_KILL"));
    }

    [TestCase("--strict", "-kill", "true", 1)]
    [TestCase("", "-kill", "true", 0)]
    [TestCase("--strict", "-chown", "true", 0)]
    [TestCase("--strict", "-kill,-setuid", "true", 0)]
    [TestCase("--strict", "-kill", "gosu", 1)]
    [TestCase("", "-kill,-setuid", "sudo", 0)]
    [TestCase("--strict", "-chown", "sudo", 0)]
    public async Task Warning_comes_if_the_command_must_run_alone_and_can_get_out_of_reach(
        string option, string dropped, string program, int count)
    {
        string path = await ScriptAsync(program, "#!/bin/sh\n");
        string[] options = option is "" ? [] : [option, "--restart"];
        await using NodeProcess exec = InContainer(["setpriv", "--bounding-set=" + dropped, .. Words(options, path)]);
        CommandResult end = await EndAsync(exec);
        Assert.That(end.ExitCode, Is.Zero, end.Error);
        Assert.That(end.Error.Split('\n'), Has.Exactly(count).Match("warning: .*CAP_KILL.*exec itself as that user"));
    }

    [TestCase("--strict", "-kill,-setuid", "sudo")]
    [TestCase("--leader", "-kill,-setuid", "sudo")]
    [TestCase("--strict", "-kill", "su")]
    [TestCase("--strict", "-kill", "gosu")]
    public async Task Command_that_is_known_to_get_out_of_reach_is_refused(
        string option, string dropped, string program)
    {
        string path = await ScriptAsync(program, "#!/bin/sh\necho ran\n");

        // A short lease could end on a busy machine, and the command would run again.
        SetConsensus(TimeSpan.FromHours(1));
        string[] options =
            option is "--leader" ? [option, _name, "--lease-duration=5m", "--restart"] : [option, "--restart"];

        // With a shell in between, the container does not end with exec.
        string[] words =
            ["sh", "-c", "\"$@\"; exit", "sh", "setpriv", "--bounding-set=" + dropped, .. Words(options, path)];
        await using NodeProcess refused = InContainer(words);
        CommandResult end = await EndAsync(refused);
        Assert.That((end.ExitCode, end.Output), Is.EqualTo((64, "")), end.Error);
        Assert.That(end.Error, Does.Match("exec itself as that user.*QUORUM_ALLOW_UNSTOPPABLE=1"));

        await using NodeProcess allowed = InContainer(["env", "QUORUM_ALLOW_UNSTOPPABLE=1", .. words]);
        end = await EndAsync(allowed);
        Assert.That((end.ExitCode, end.Output), Is.EqualTo((0, "ran\n")), end.Error);
        Assert.That(end.Error, Does.Match("warning: .*exec itself as that user"));
    }

    private string[] Alone(string option, string script, params string[] more) => Words(
        [.. option is "--leader" ? [option, _name] : (string[])[option], "--restart", "--grace", "100ms", .. more],
        "sh",
        "-c",
        script);

    private string[] RefusingSignals(int error)
    {
        string filter = Path.Combine(Folder, "refuse_signals");
        Requirement.Check(
            NativeProgram.Compile(["gcc"], "refuse_signals.c", filter, out string? whyNot) is null ? whyNot : null,
            Assert.Ignore,
            Assert.Fail);
        return [filter, $"{error}"];
    }

    private NodeProcess InContainer(string[] words) => InShell(Container, words);
}
