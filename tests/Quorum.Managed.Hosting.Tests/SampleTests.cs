using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>The samples as processes, connected to a simulated daemon.</summary>
[Category(Lane.Slow)]
public sealed class SampleTests
{
    private const string Monitor =
        "otel_scope_name=\"Quorum.Managed\",quorum_monitor_instance=\"1\",quorum_monitor_name=\"default\"";

    // A first lease takes some eight seconds in which this process is never held up for 200 ms.
    private static readonly TimeSpan Patience = Wait.Bound;

    private static readonly string Configuration =
        AppContext.BaseDirectory.Contains("/Release/", StringComparison.Ordinal) ? "Release" : "Debug";

    [Test]
    public async Task Web_sample_answers_health_and_metrics_to_curl()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        await using NodeProcess web =
            Start("Web", "--urls=http://127.0.0.1:0", $"--Quorum:Endpoint={simulator.Endpoint}");
        string listening = await web.ReadUntilAsync(
            line => line.Contains("Now listening on", StringComparison.Ordinal), Patience);
        string address = listening[listening.IndexOf("http", StringComparison.Ordinal)..];
        string health = await UntilAsync(address + "/health", "\"status\":\"Healthy\"");
        Assert.That(health, Does.Contain("\"members\":\"1 2 3\""));
        string metrics = await UntilAsync(address + "/metrics", "quorum_member_count");
        Assert.That(
            metrics, Does.Contain("quorum_monitor_state{" + Monitor + ",quorum_state=\"quorate\"} 1"));
        Assert.That(metrics, Does.Contain("quorum_request_duration_seconds_count"));
        Assert.That(metrics, Does.Contain("quorum_monitor_staleness"));
        Assert.That(await CurlAsync(address + "/"), Does.StartWith("at your service"));

        simulator.Cluster.Partition([1], [2, 3]);
        await UntilAsync(address + "/health", "\"status\":\"Unhealthy\"");
        metrics = await UntilAsync(address + "/metrics", """quorum_state="inquorate"} 1""");
        Assert.That(metrics, Does.Contain("quorum_member_count{" + Monitor + "} 1"));
        simulator.Cluster.Kill(1);
        await UntilAsync(address + "/health", "\"reason\":\"Disconnected\"");
    }

    // A job in another process calls the setup, but never the harness's Main.
    [Test]
    [NonParallelizable]
    public async Task Harness_sample_does_not_measure_the_default_daemon_without_being_asked()
    {
        await using QuorumSimulator node = QuorumSimulator.Start();
        string path = Path.Combine(Repository.Root, "samples", "Harness", "bin", Configuration, "net11.0", "Harness.dll");
        object calls = Activator.CreateInstanceFrom(path, "Harness.Calls")!.Unwrap()!;
        Action setUp = calls.GetType().GetMethod("Connect")!.CreateDelegate<Action>(calls);
        string? before = Environment.GetEnvironmentVariable(QuorumEndpoint.EnvironmentVariable);
        try
        {
            Environment.SetEnvironmentVariable(QuorumEndpoint.EnvironmentVariable, node.Endpoint);
            Assert.That(() => setUp(), Throws.InvalidOperationException.With.Message.Contains("HARNESS_ENDPOINT"));
        }
        finally
        {
            Environment.SetEnvironmentVariable(QuorumEndpoint.EnvironmentVariable, before);
        }
    }

    [Test]
    public async Task Worker_sample_owns_its_file_only_while_quorate()
    {
        string path = Path.Combine(Path.GetTempPath(), $"quorum-owner-{Environment.ProcessId}");
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        await using NodeProcess worker = Start(
            "Worker", $"--Quorum:Endpoint={simulator.Endpoint}", $"--Lock={path}", "--Settle=00:00:00.2");
        await worker.ReadUntilAsync(line => line.Contains("Owner starts", StringComparison.Ordinal), Patience);
        simulator.Cluster.Partition([1], [2, 3]);
        await worker.ReadUntilAsync(line => line.Contains("Owner ended", StringComparison.Ordinal), Patience);
        Assert.That(File.Exists(path), Is.False);
        simulator.Cluster.Heal();
        await worker.ReadUntilAsync(line => line.Contains("Owner starts", StringComparison.Ordinal), Patience);
        worker.Signal(NodeProcess.Terminate);
        Assert.That((await worker.WaitAsync(Patience)).ExitCode, Is.Zero);
    }

    // systemd's Restart=on-failure goes by the exit code.
    [Test]
    public async Task Worker_sample_that_is_stopped_for_safety_ends_with_an_error()
    {
        // Without a reader, opening the pipe never ends, whatever is cancelled.
        string pipe = Path.Combine(Path.GetTempPath(), $"quorum-owner-pipe-{Environment.ProcessId}");
        await using (NodeProcess mkfifo = NodeProcess.Start(["mkfifo", pipe]))
        {
            Assert.That((await mkfifo.WaitAsync(Patience)).ExitCode, Is.Zero);
        }

        try
        {
            await using QuorumSimulator simulator = QuorumSimulator.Start();
            await using NodeProcess worker = Start(
                "Worker",
                $"--Quorum:Endpoint={simulator.Endpoint}",
                $"--Lock={pipe}",
                "--Settle=00:00:00.2");
            await worker.ReadUntilAsync(line => line.Contains("Owner starts", StringComparison.Ordinal), Patience);
            simulator.Cluster.Partition([1], [2, 3]);
            CommandResult end = await worker.WaitAsync(Patience);
            Assert.That(end.ExitCode, Is.EqualTo(1), end.ToString());
        }
        finally
        {
            File.Delete(pipe);
        }
    }

    private static NodeProcess Start(string sample, params string[] arguments)
    {
        string folder = Path.Combine(Repository.Root, "samples", sample, "bin", Configuration, "net11.0");
        return NodeProcess.Start(
            ["dotnet", Path.Combine(folder, sample + ".dll"), .. arguments],
            [new("Logging__Console__FormatterName", "simple")]);
    }

    private static async Task<string> UntilAsync(string address, string expected)
    {
        string last = "";
        for (DateTime end = DateTime.UtcNow + Patience; DateTime.UtcNow < end;)
        {
            last = await CurlAsync(address);
            if (last.Contains(expected, StringComparison.Ordinal))
            {
                return last;
            }
        }

        throw new TimeoutException($"{address} did not say {expected}, but: {last}");
    }

    private static async Task<string> CurlAsync(string address)
    {
        await using NodeProcess curl =
            NodeProcess.Start(["curl", "-s", "--max-time", "10", address]);
        return (await curl.WaitAsync(Patience)).Output;
    }
}
