using System.Diagnostics;
using System.Text.Json;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>Real containers on a node: the settings of docs/containers.md, run by podman.</summary>
[TestFixture(ClusterIpc.SharedMemory)]
[TestFixture(ClusterIpc.Socket, Category = Lane.Rare)]
[Category(Lane.StaticBinary)]
[NotWith(Surroundings.OtherReleases, "It tests what is around the client, not the daemon.")]
public sealed class PodmanTests(ClusterIpc ipc) : CorosyncFixture
{
    private static readonly string[] HostNetwork = ["--network=host"];
    private static readonly string[] HostMemory = ["-v", "/dev/shm:/dev/shm"];
    private static readonly string[] Host = [.. HostNetwork, .. HostMemory];
    private static readonly string[] Check = [Podman.Image, "check", "--timeout", "1m"];

    private static readonly (string Row, string[] Container, string[] Options)[] Settings =
    [
        ("a", Host, []),
        ("a-ipc", [.. HostNetwork, "--ipc=host"], []),
        ("a-pid", [.. Host, "--pid=host"], []),
        ("a-no-capability", [.. Host, "--cap-drop=ALL"], []),
        ("d", [.. HostNetwork, "-v", "/dev/shm:/run/host-shm"], ["--shm-dir", "/run/host-shm"]),
        ("e", [.. Host, "--read-only", "--read-only-tmpfs=false"], []),
        ("f", [.. Host, "--cap-drop=ALL", "--security-opt=no-new-privileges", "--user", "1000:1000"], []),
        ("e-f",
        [
            .. Host, "--read-only", "--read-only-tmpfs=false", "--cap-drop=ALL", "--security-opt=no-new-privileges",
            "--user", "1000:1000",
        ],
            []),
    ];

    private CorosyncCluster _cluster = null!;
    private Podman _podman = null!;

    // CI takes only the static binary, because the other images take long to make or to start.
    private static IEnumerable<TestCaseData> Rows =>
        from image in Enum.GetValues<PodmanImage>()
        from setting in Settings
        let row = new TestCaseData(image, setting.Row, setting.Container, setting.Options).SetArgDisplayNames(
            image.ToString(), setting.Row)
        select image == PodmanImage.Static ? row : row.SetCategory(Lane.Rare);

    [OneTimeSetUp]
    public async Task StartAsync()
    {
        _cluster = await CorosyncCluster.StartAsync(new() { Ipc = ipc, Uids = [1000] });
        _podman = await Podman.CreateAsync(_cluster.Node(1));
    }

    [OneTimeTearDown]
    public async Task StopAsync()
    {
        if (_podman is not null)
        {
            await _podman.DisposeAsync();
        }

        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
        }
    }

    [Test]
    public async Task Host_network_and_shared_memory_are_enough_for_the_one_file_image()
    {
        JsonElement status = await StatusAsync(Host);
        Assert.That(status.GetProperty("transport").GetString(), Is.EqualTo(
            ipc == ClusterIpc.Socket ? "socket" : "sharedMemory"));
        // The kernel hides the process ids of other namespaces.
        Assert.That(status.GetProperty("daemonPid").ValueKind, Is.EqualTo(JsonValueKind.Null));
    }

    [Test]
    public async Task A_container_in_the_hosts_process_namespace_sees_the_daemons_pid()
    {
        JsonElement status = await StatusAsync([.. Host, "--pid=host"]);
        Assert.That(status.GetProperty("daemonPid").GetInt32(), Is.EqualTo(_cluster.Node(1).Pid));
    }

    // The rows of docs/containers.md: options of podman run, and options of the command.
    [TestCaseSource(nameof(Rows))]
    public async Task Every_setting_works_with_every_image(
        PodmanImage image, string row, string[] container, string[] options)
    {
        CommandResult result = await _podman.RunAsync(
            [.. container, .. await _podman.ImageAsync(image), "status", "--json", "--timeout", "1m", .. options]);
        Assert.That(result.ExitCode, Is.Zero, row + result.Output + result.Error);
        Assert.That(QuorumCli.Parse(result.Output).GetProperty("state").GetString(), Is.EqualTo("quorate"));
    }

    [Test]
    public async Task Shared_memory_that_is_mounted_elsewhere_needs_the_option_and_the_error_says_so()
    {
        string[] elsewhere = [.. HostNetwork, "-v", "/dev/shm:/run/host-shm"];
        CommandResult wrong = await _podman.RunAsync([.. elsewhere, .. Check]);
        Assert.That(wrong.ExitCode, Is.EqualTo(2));
        Assert.That(wrong.Error, Does.Contain("share the host's /dev/shm"));
    }

    [Test]
    public async Task A_user_without_permission_is_told_which_line_to_write()
    {
        CommandResult refused = await _podman.RunAsync([.. Host, "--user", "1234:1234", .. Check]);
        Assert.That(refused.ExitCode, Is.EqualTo(2));
        Assert.That(refused.Error, Does.Contain("uid: 1234"));
    }

    [Test]
    public async Task Without_the_hosts_network_the_error_names_the_option()
    {
        CommandResult result = await _podman.RunAsync(["--network=none", .. HostMemory, .. Check]);
        Assert.That(result.ExitCode, Is.EqualTo(2));
        Assert.That(result.Error, Does.Contain("--network=host"));
    }

    [Test]
    public async Task The_health_check_follows_the_daemon()
    {
        await _podman.StartDetachedAsync("health", [.. Host, Podman.Image]);
        Assert.That(await HealthAsync(), Is.EqualTo("healthy"));
        await _cluster.PauseAsync(1);
        try
        {
            Assert.That(await HealthAsync(), Is.EqualTo("unhealthy"), "one failure is enough");
        }
        finally
        {
            await _cluster.ContinueAsync(1);
        }

        // A daemon that stood still is not believed before its token is seen again, which takes a second or two.
        long continued = Stopwatch.GetTimestamp();
        string health;
        do
        {
            health = await HealthAsync();
        }
        while (health != "healthy" && Stopwatch.GetElapsedTime(continued) < Patience
            && await Wait.BeforeAskingAgainAsync());
        Assert.That(health, Is.EqualTo("healthy"));
        await _podman.ExpectAsync("rm", "-f", "-t", "0", "health");
    }

    // podman sends SIGTERM, and after the limit SIGKILL, which would show as 137. The kernel drops a signal to a first
    // process that is not ready for it yet, so the command must have said something.
    [TestCase("connected", "exec", "--max-staleness", "2m", "--", "/quorum", "watch", "--json")]
    [TestCase("connected", "watch", "--json")]
    [TestCase("waiting", "wait", "--endpoint", "abstract:nobody-listens-here")]
    public async Task Every_long_command_is_stopped_as_the_first_process_of_a_container(
        string word, params string[] command)
    {
        await _podman.StartDetachedAsync("first", [.. Host, Podman.Image, .. command]);
        try
        {
            await UntilLogAsync("first", word);
            await _podman.ExpectAsync("stop", "-t", "50", "first");
            string code = await _podman.ExpectAsync("inspect", "--format", "{{.State.ExitCode}}", "first");
            Assert.That(code.Trim(), Is.AnyOf("0", "143"));
        }
        finally
        {
            _ = await _podman.CommandAsync("rm", "-f", "-t", "0", "first");
        }
    }

    [Test]
    public async Task Exec_as_the_first_process_ends_its_command_after_a_pause_and_dies_with_it_when_killed()
    {
        // On a busy machine podman takes seconds to end the pause, and exec would rightly stop its command.
        await _podman.StartDetachedAsync(
            "paused", [.. Host, Podman.Image, "exec", "--max-staleness", "2m", "--", "/quorum", "watch", "--json"]);
        await UntilLogAsync("paused", "quorate");
        await _podman.ExpectAsync("pause", "paused");
        await _podman.ExpectAsync("unpause", "paused");
        await _podman.ExpectAsync("kill", "--signal", "TERM", "paused");
        string code = await _podman.ExpectAsync("wait", "paused");
        await _podman.ExpectAsync("rm", "-f", "-t", "0", "paused");
        Assert.That(code.Trim(), Is.AnyOf("0", "143"));

        await _podman.StartDetachedAsync(
            "killed", [.. Host, Podman.Image, "exec", "--max-staleness", "2m", "--", "/quorum", "watch", "--json"]);
        await UntilLogAsync("killed", "quorate");
        await _podman.ExpectAsync("kill", "killed");
        code = await _podman.ExpectAsync("wait", "killed");
        await _podman.ExpectAsync("rm", "-f", "-t", "0", "killed");
        Assert.That(code.Trim(), Is.EqualTo("137"));
    }

    [Test]
    public async Task A_running_container_finds_the_daemon_again_after_its_restart()
    {
        await using NodeProcess watch = _podman.Start([.. Host, Podman.Image, "watch", "--json"]);
        await watch.ExpectAsync(Patience, "connected");
        await _cluster.StopAsync(1);
        await watch.ExpectAsync(Patience, "disconnected");
        await _cluster.StartNodeAsync(1);
        await watch.ExpectAsync(Patience, "connected", "Q 1 [1]");
    }

    // Without systemd podman runs no health check by itself.
    private async Task<string> HealthAsync()
    {
        _ = await _podman.CommandAsync("healthcheck", "run", "health");
        return (await _podman.ExpectAsync("inspect", "--format", "{{.State.Health.Status}}", "health")).Trim();
    }

    private async Task UntilLogAsync(string name, string text)
    {
        long start = Stopwatch.GetTimestamp();
        CommandResult log;
        do
        {
            log = await _podman.CommandAsync("logs", name);
        }
        while (!Has(log) && Stopwatch.GetElapsedTime(start) < Patience
            && await Wait.BeforeAskingAgainAsync());
        Assert.That(Has(log), log.ToString());

        bool Has(CommandResult log) => (log.Output + log.Error).Contains(text, StringComparison.Ordinal);
    }

    private async Task<JsonElement> StatusAsync(string[] container)
    {
        CommandResult result =
            await _podman.RunAsync([.. container, Podman.Image, "status", "--json", "--timeout", "1m"]);
        Assert.That(result.ExitCode, Is.Zero, result.Output + result.Error);
        JsonElement status = QuorumCli.Parse(result.Output);
        Assert.That(status.GetProperty("state").GetString(), Is.EqualTo("quorate"), result.Output);
        return status;
    }
}
