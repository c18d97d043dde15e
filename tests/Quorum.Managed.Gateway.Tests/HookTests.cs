using System.Diagnostics;
using System.Globalization;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Gateway.Tests;

public sealed class HookTests : SimulatedFixture
{
    private string Told => Path.Combine(Folder, "told");

    private string Go => Path.Combine(Folder, "go");

    [Test]
    public async Task Command_gets_the_state_in_its_environment()
    {
        await using GatewayProcess gateway = await StartLeasedAsync(
            "--on-change",
            $"echo \"$QUORUM_STATE $QUORUM_PREVIOUS_STATE|$QUORUM_REASON|$QUORUM_RING|$QUORUM_MEMBERS" +
            $"|$QUORUM_VALID_UNTIL|$QUORUM_LEASE_END\" >>{Told}");
        await UntilAsync(@"^quorate unknown\|\|1\.[0-9a-f]+\|1 2 3\|20\d\d-[^|]+Z\|\d+$");
        Simulator.Cluster.Partition([1], [2, 3]);
        await UntilAsync(@"^inquorate \w+\|\|1\.[0-9a-f]+\|1\|\|$");
        Simulator.Cluster.Kill(1);
        await UntilAsync(@"^unknown \w+\|disconnected\|");
    }

    [Test]
    public async Task Step_of_the_way_back_to_quorum_does_not_run_the_command()
    {
        await using GatewayProcess gateway = await StartLeasedAsync(
            "--on-change", $"echo \"$QUORUM_STATE $QUORUM_REASON\" >>{Told}");
        await UntilAsync("^quorate $");
        Simulator.Cluster.Partition([1], [2, 3]);
        await UntilAsync("^inquorate $");
        Simulator.Cluster.Heal();
        await Wait.UntilAsync(
            () => File.ReadAllLines(Told)[^1] == "quorate ", "the way back", GatewayProcess.Bound);

        // A slow start and a pause after the yes are reported, so only the way back counts.
        IEnumerable<string> wayBack = (await File.ReadAllLinesAsync(Told))
            .SkipWhile(static line => line != "inquorate ").TakeWhile(static line => line != "quorate ");
        Assert.That(wayBack, Has.None.EqualTo("unknown settling"));
    }

    // The lease lasts for an hour, so only the partition ends it.
    [Test]
    public async Task Command_whose_lease_ends_is_killed_and_hears_of_the_loss()
    {
        Simulator.SetKey("runtime.config.totem.consensus", CmapValue.Of(3_600_000u));
        await using GatewayProcess gateway = await StartLeasedAsync(
            "--max-staleness", "10m", "--on-change-timeout", "1h", "--on-change", HoldAt("quorate"));
        await UntilAsync("^begins quorate");
        Simulator.Cluster.Partition([1], [2, 3]);
        await gateway.UntilLoggedAsync("was killed, because");
        await UntilAsync("^ends inquorate");
        Assert.That(await File.ReadAllLinesAsync(Told), Has.None.StartsWith("ends quorate"));
    }

    [Test]
    public async Task Loss_that_is_over_when_the_command_ends_is_still_reported()
    {
        await using GatewayProcess gateway =
            await StartLiveAsync("--on-change-timeout", "1h", "--on-change", HoldAt("quorate"));
        await UntilAsync("^begins quorate");
        Simulator.Cluster.Partition([1], [2, 3]);
        await gateway.UntilAsync("inquorate");
        Simulator.Cluster.Heal();
        await gateway.UntilAsync("quorate");
        await File.WriteAllTextAsync(Go, "");
        await Wait.UntilAsync(
            () => File.ReadLines(Told).Count(static line => line == "ends quorate") >= 2, "the second yes");
        Assert.That(
            await File.ReadAllTextAsync(Told),
            Does.Match("begins quorate\nends quorate\nbegins (inquorate|unknown .*)\nends .*\nbegins quorate\n"));
    }

    // The call takes longer than the gateway waits for its clients, and the state file does not wait for the call.
    [Test]
    public async Task End_of_the_gateway_is_reported_by_a_call_that_gets_its_whole_time()
    {
        string state = Path.Combine(Folder, "state");
        await using GatewayProcess gateway = await StartLiveAsync(
            "--state-file", state, "--on-change-timeout", "1h", "--on-change", HoldAt("stopped", then: "sleep 4"));
        await UntilAsync("^ends quorate");
        await Wait.UntilAsync(() => File.ReadAllText(state) == "0\n", "the yes in the file");
        gateway.Process.Signal(NodeProcess.Terminate);
        await Wait.UntilAsync(() => File.ReadAllText(state) == "1\n", "the no in the file");
        await File.WriteAllTextAsync(Go, "");
        Assert.That((await gateway.Process.WaitAsync(Wait.Bound)).ExitCode, Is.Zero, gateway.Process.Error);
        Assert.That(await File.ReadAllTextAsync(Told), Does.EndWith("begins unknown stopped\nends unknown\n"));
    }

    [Test]
    public async Task End_of_the_gateway_kills_a_call_with_quorate()
    {
        await using GatewayProcess gateway =
            await StartLiveAsync("--on-change-timeout", "1h", "--on-change", HoldAt("quorate"));
        await UntilAsync("^begins quorate");
        gateway.Process.Signal(NodeProcess.Terminate);
        Assert.That((await gateway.Process.WaitAsync(Wait.Bound)).ExitCode, Is.Zero, gateway.Process.Error);
        Assert.That(
            await File.ReadAllTextAsync(Told), Does.EndWith("begins quorate\nbegins unknown stopped\nends unknown\n"));
    }

    [Test]
    public async Task End_of_the_gateway_waits_for_a_call_that_reports_a_loss()
    {
        Simulator.Cluster.Partition([1], [2, 3]);
        await using GatewayProcess gateway =
            await StartLiveAsync("--on-change-timeout", "1h", "--on-change", HoldAt("inquorate", then: "sleep 4"));
        await UntilAsync("^begins inquorate");
        gateway.Process.Signal(NodeProcess.Terminate);
        await File.WriteAllTextAsync(Go, "");
        Assert.That((await gateway.Process.WaitAsync(Wait.Bound)).ExitCode, Is.Zero, gateway.Process.Error);
        Assert.That(
            await File.ReadAllTextAsync(Told), Does.EndWith("ends inquorate\nbegins unknown stopped\nends unknown\n"));
    }

    [Test]
    public async Task Last_call_that_hangs_is_killed_at_its_limit()
    {
        await using GatewayProcess gateway = await StartLiveAsync(
            "--on-change-timeout", "100ms", "--on-change", "exec sleep 1000");
        await gateway.UntilLoggedAsync("took longer");
        gateway.Process.Signal(NodeProcess.Terminate);
        Assert.That((await gateway.Process.WaitAsync(Wait.Bound)).ExitCode, Is.Zero, gateway.Process.Error);
    }

    // A command that raises an alarm at each "unknown" would do so at every start of the gateway.
    [Test]
    public async Task Start_beside_a_daemon_that_runs_is_no_change()
    {
        await using GatewayProcess gateway = await StartLiveAsync(
            "--on-change", $"echo \"$QUORUM_STATE $QUORUM_REASON\" >>{Told}");
        await UntilAsync("^quorate $");
        Assert.That(await File.ReadAllLinesAsync(Told), Is.EqualTo((string[])["quorate "]));
        GatewayAnswer status = await gateway.UntilChangeAsync(static _ => true, "the first change");
        Assert.That(
            status.Json.GetProperty("changes").EnumerateArray()
                .Select(static change => change.GetProperty("state").GetString()),
            Is.EqualTo((string[])["quorate"]));
        Assert.That(
            (await gateway.GetAsync("/metrics")).Body, Does.Contain("quorum_transitions_total{state=\"unknown\"} 0\n"));
    }

    // A start that takes more than half a minute is told, and on a busy machine the first lease can take that long.
    [Test]
    public async Task Wait_for_the_first_lease_is_no_change()
    {
        Stopwatch start = Stopwatch.StartNew();
        await using GatewayProcess gateway = await StartLeasedAsync(
            "--max-staleness", "1m", "--on-change", $"echo \"$QUORUM_STATE $QUORUM_REASON\" >>{Told}");
        await UntilAsync(".");
        string first = (await File.ReadAllLinesAsync(Told))[0];
        Assert.That(first == "quorate " || start.Elapsed > TimeSpan.FromSeconds(30), first);
    }

    [Test]
    public async Task Command_runs_even_if_the_gateway_may_not_send_signals()
    {
        string filter = Path.Combine(Folder, "refuse_signals");
        Requirement.Check(
            NativeProgram.Compile(["gcc"], "refuse_signals.c", filter, out string? whyNot) is null ? whyNot : null,
            Assert.Ignore,
            Assert.Fail);
        await using GatewayProcess gateway = await GatewayProcess.StartAsync(NodeProcess.Start(
            [
                filter, $"{Errno.EACCES}", GatewayProcess.Program, "--listen", "0", "--endpoint", Simulator.Endpoint,
                "--assurance", "live", "--on-change", $"echo $QUORUM_STATE >>{Told}",
            ]));
        await UntilAsync("^quorate$");
    }

    // The shell is out of reach at first. A loss that is never told would leave the work running.
    [Test]
    public async Task Command_that_could_not_be_started_is_run_later()
    {
        Requirement.Check(Rights.WhyNoNamespaces, Assert.Ignore, Assert.Fail);
        string mounted = Path.Combine(Folder, "mounted");
        await using GatewayProcess gateway = await GatewayProcess.StartAsync(NodeProcess.Start(
            [
                "unshare", "--mount", "sh", "-c",
                $"touch {mounted} && mount --bind {mounted} /bin/sh && exec \"$@\"", "sh",
                GatewayProcess.Program, "--listen", "0", "--endpoint", Simulator.Endpoint, "--assurance", "live",
                "--on-change", $"echo $QUORUM_STATE >>{Told}",
            ]));
        await gateway.UntilLoggedAsync("cannot be started");
        await using NodeProcess unmount = NodeProcess.Start(
            [
                "nsenter", "--mount", "--target", gateway.Process.Pid.ToString(CultureInfo.InvariantCulture),
                "umount", "/bin/sh",
            ]);
        Assert.That((await unmount.WaitAsync(Wait.Bound)).ExitCode, Is.Zero);
        await UntilAsync("^quorate$");
        Assert.That(gateway.Process.Error.Split("cannot be started"), Has.Length.EqualTo(2), "said once");
    }

    // The command holds the first change until the test lets it go. Of those meanwhile only the newest is told.
    [Test]
    public async Task One_runs_at_a_time_and_of_what_comes_meanwhile_the_newest_counts()
    {
        await using GatewayProcess gateway = await StartLiveAsync(
            "--on-change-timeout",
            "5m",
            "--on-change",
            $"mkdir {Folder}/running || echo two >>{Told}; " +
            $"[ $QUORUM_STATE = unknown ] || echo $QUORUM_RING >>{Told}; " +
            $"while [ ! -e {Go} ] && [ -d {Folder} ]; do sleep 0.05; done; rmdir {Folder}/running");
        await gateway.UntilAsync("quorate");
        for (int i = 0; i < 20; i++)
        {
            Simulator.Cluster.Partition([1], [2, 3]);
            await gateway.UntilAsync("inquorate");
            Simulator.Cluster.Heal();
            await gateway.UntilAsync("quorate");
        }

        Simulator.Cluster.Partition([1], [2, 3]);
        string last = (await gateway.UntilAloneAsync()).Text("ringId")!;
        // The gateway's loop has handed it to the hook when the events have it.
        await gateway.UntilChangeAsync(change => change.GetProperty("ringId").GetString() == last, last);
        await File.WriteAllTextAsync(Go, "");
        await UntilAsync("^" + last + "$");
        string[] lines = await File.ReadAllLinesAsync(Told);
        Assert.That(lines, Has.None.EqualTo("two"));
        Assert.That(lines, Has.Length.LessThanOrEqualTo(2), "one at its start, and the newest");
    }

    [Test]
    public async Task Command_is_killed_at_its_limit_with_its_children_and_the_next_one_runs()
    {
        // The child leaves the process group.
        await using GatewayProcess gateway = await StartLiveAsync(
            "--on-change-timeout",
            "15s",
            "--on-change",
            $"setsid sleep 1000 & echo $QUORUM_STATE $! >>{Told}; exec sleep 1000");
        await UntilAsync(@"^quorate \d+$");
        await gateway.UntilLoggedAsync("was killed");
        Simulator.Cluster.Partition([1], [2, 3]);
        await UntilAsync(@"^inquorate \d+$");
        string[] children = [.. File.ReadLines(Told).Select(static line => line.Split(' ')[1])];
        await Wait.UntilAsync(
            () => children.All(static child => !Directory.Exists("/proc/" + child) || IsZombie(child)),
            "the end of the children");
    }

    [Test]
    public async Task Command_that_fails_or_is_no_command_is_said()
    {
        await using GatewayProcess gateway = await StartLiveAsync("--on-change", "no-such-command");
        await gateway.UntilLoggedAsync("ended with exit code 127");
        Assert.That((await gateway.UntilAsync("quorate")).Code, Is.EqualTo(200));
    }

    // Nobody may be there to collect it.
    private static bool IsZombie(string pid)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/stat").Contains(") Z ", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return true;
        }
    }

    // A command that notes the beginning and the end of each call. At one state or reason, it waits for the file Go.
    private string HoldAt(string stateOrReason, string then = "true") =>
        $"echo begins $QUORUM_STATE $QUORUM_REASON >>{Told}; " +
        $"if [ $QUORUM_STATE = {stateOrReason} ] || [ \"$QUORUM_REASON\" = {stateOrReason} ]; then " +
        $"while [ ! -e {Go} ] && [ -d {Folder} ]; do sleep 0.05; done; {then}; fi; echo ends $QUORUM_STATE >>{Told}";

    private Task UntilAsync(string pattern) => Wait.UntilAsync(
        () => File.Exists(Told) && File.ReadLines(Told).Any(line =>
            System.Text.RegularExpressions.Regex.IsMatch(
                line, pattern, System.Text.RegularExpressions.RegexOptions.None, GatewayProcess.Bound)),
        pattern + " in " + Told,
        GatewayProcess.Bound);
}
