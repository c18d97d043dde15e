using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>A worker needs version 11 of the .NET host, and behaves the same in each way to publish it.</summary>
[Parallelizable]
[Category(Lane.Slow)]
public sealed class PackageWorkerTests
{
    private const int Aborted = 134;

    // The work ignores its cancellation, and ends as its input says. The program imports a function that Linux lacks.
    private const string Program =
        """
        using System.Runtime.InteropServices;
        using Microsoft.Extensions.DependencyInjection;
        using Microsoft.Extensions.Hosting;
        using Quorum.Managed;
        using Quorum.Managed.Hosting;

        HostApplicationBuilder builder = Host.CreateApplicationBuilder();
        builder.Services.AddQuorumMonitor(settings => settings.MaxStaleness = TimeSpan.FromMinutes(5));
        builder.Services.AddHostedService<Worker>().Configure<HostOptions>(options =>
        {
            options.ShutdownTimeout = TimeSpan.FromHours(1);
            options.BackgroundServiceExceptionBehavior = Enum.Parse<BackgroundServiceExceptionBehavior>(args[0]);
        });
        if (args.Length > 1) sysctlbyname();
        await builder.Build().RunAsync();

        [DllImport("libc")]
        static extern int sysctlbyname();

        #pragma warning disable QM0001
        class Worker(IQuorumMonitor monitor, IHostApplicationLifetime host)
            : QuorateBackgroundService(monitor, new() { Grace = TimeSpan.FromMilliseconds(10) })
        {
            protected override async Task ExecuteWhileQuorateAsync(CancellationToken lost)
            {
                host.ApplicationStarted.Register(() => Console.WriteLine("at work"));
                if (await Task.Run(Console.ReadLine) == "fail") throw new InvalidOperationException("as told");
            }
        }
        """;

    private const string PollProgram =
        """
        using Quorum.Managed;
        using Quorum.Managed.Protocol;

        using QuorumConnection connection = QuorumConnection.Connect(new()
        {
            ConnectTimeout = TimeSpan.FromMinutes(2),
            RequestTimeout = TimeSpan.FromMinutes(2),
            Callbacks = new() { QuorumChanged = static (_, now) => Console.WriteLine($"quorate {now.Quorate}") },
        });
        connection.TrackStart(TrackFlags.Changes);
        Pages.PollLoop.Run(connection);
        """;

    // An image with nothing but the program, in a store of its own. Root in a container may not raise its limits.
    private const string EmptyImage =
        """
        set -e
        podman=(podman --root "$0/store" --runroot /run/worker --network-config-dir "$0/networks"
            --storage-driver vfs --runtime runc --log-level=fatal)
        tar -C "$0/out" -c "${0##*/}" | "${podman[@]}" import - worker >/dev/null
        exec "${podman[@]}" run --pull=never --ulimit "nofile=$(ulimit -Hn)" \
            --ulimit "nproc=$(cat /proc/sys/kernel/pid_max)" --rm -i --init --network=host -v /dev/shm:/dev/shm \
            -e DOTNET_hostBuilder__reloadConfigOnChange=false worker "/${0##*/}" StopHost
        """;

    private static readonly string Ours = PackageFeed.Reference("Quorum.Managed.Hosting");

    [Test]
    public async Task Older_host_fails_the_restore_with_its_name([Values] bool isThroughLibrary)
    {
        string name = $"OlderHost{isThroughLibrary}";
        string ours = Ours;
        if (isThroughLibrary)
        {
            string library = await PackageFeed.WriteProjectAsync("OlderHostLibrary", program: null, Ours);
            ours = $"""<ProjectReference Include="{library}/OlderHostLibrary.csproj" />""";
        }

        string project = await PackageFeed.WriteProjectAsync(name, Program, ours + Host("10.0.0"));
        CommandResult restore = await PackageFeed.EndAsync("dotnet", "restore", project);
        Assert.That(restore.ExitCode, Is.Not.Zero, restore.Output);
        Assert.That(restore.Output, Does.Match(@"error NU1605: .*Microsoft\.Extensions\.Hosting from 11\."));
    }

    // "dotnet new worker" names the first version.
    [TestCase("11.0.0")]
    [TestCase("11.0.1", Category = Lane.Rare)]
    public async Task Worker_builds_without_a_warning_and_follows_the_options_of_its_host(string version)
    {
        string name = "Host" + version;
        string project = await PackageFeed.WriteProjectAsync(name, Program, Ours + Host(version));
        Assert.That(await PackageFeed.BuildAsync(project), Does.Contain(" 0 Warning(s)"));
        Assert.That(
            await File.ReadAllTextAsync($"{project}/out/{name}.deps.json"),
            Does.Contain($"\"Microsoft.Extensions.Hosting/{version}\""));
        await AssertEndsAsync("dotnet", $"{project}/out/{name}.dll");
    }

    [TestCase("PublishTrimmed")]
    [TestCase("PublishAot")]
    [Category(Lane.Rare)]
    public async Task Published_worker_follows_the_options_of_its_host(string property)
    {
        Require("clang");
        string project = await PackageFeed.WriteProjectAsync(property, Program, Ours + Host("11.0.0"));
        await PackageFeed.RunAsync(
            "dotnet", "publish", project, $"-p:{property}=true", "-p:TreatWarningsAsErrors=true",
            "-o", $"{project}/out");
        await AssertEndsAsync($"{project}/out/{property}");
    }

    // Only a library of the program names our package.
    [Test]
    [Category("Corosync"), Category(Lane.Rare)]
    public async Task Statically_linked_worker_follows_corosync_in_an_empty_image()
    {
        Require("clang", "ld.lld", "podman", "runc", "catatonit");
        Corosync.Require(Assert.Ignore, Assert.Fail);
        string library = await PackageFeed.WriteProjectAsync("Between", program: null, Ours);
        string project = await PackageFeed.WriteProjectAsync(
            "Static", Program, $"""<ProjectReference Include="{library}/Between.csproj" />{Host("11.0.0")}""");
        await LinkStaticallyAsync(project);

        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(new() { Nodes = 2 });
        await using NodeProcess image = cluster.Node(1).Start("bash", "-c", EmptyImage, project);
        await ReadAsync(image, "at work");
        await cluster.PartitionAsync("1", "2");
        CommandResult end = await image.WaitAsync(Wait.Bound);
        Assert.That(end.ExitCode, Is.EqualTo(1), end.ToString());
    }

    [Test]
    [Category("Corosync"), Category(Lane.Rare)]
    public async Task Poll_loop_of_the_manual_follows_corosync_in_an_empty_image()
    {
        Require("clang", "ld.lld", "podman", "runc", "catatonit");
        Corosync.Require(Assert.Ignore, Assert.Fail);
        string loop = Path.Combine(Repository.Root, "tests/Quorum.Managed.Hosting.Tests/Pages/PollLoop.cs");
        string project = await PackageFeed.WriteProjectAsync(
            "Poll", PollProgram, $"""<Compile Include="{loop}" />{PackageFeed.Reference("Quorum.Managed")}""");
        await LinkStaticallyAsync(project);

        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(new() { Nodes = 2 });
        await using NodeProcess image = cluster.Node(1).Start("bash", "-c", EmptyImage, project);
        await ReadAsync(image, "quorate True");
        await cluster.PartitionAsync("1", "2");
        await ReadAsync(image, "quorate False");
        await image.WriteLineAsync("");
        Assert.That((await image.WaitAsync(Wait.Bound)).ExitCode, Is.Zero, "Enter ends the loop");
    }

    private static Task<string> LinkStaticallyAsync(string project)
    {
        string publish = PackageFeed.Read("docs/containers.md").Split('\n')
            .Single(static line => line.Contains("-p:StaticExecutable", StringComparison.Ordinal));
        return PackageFeed.RunAsync([.. publish.Split(' '), project, "-o", $"{project}/out"]);
    }

    private static string Host(string version) => PackageFeed.Reference("Microsoft.Extensions.Hosting", version);

    private static void Require(params string[] programs)
    {
        string? missing = programs.FirstOrDefault(static each => !Corosync.IsInstalled(each));
        Requirement.Check(missing is null ? null : $"{missing} is not installed", Assert.Ignore, Assert.Fail);
    }

    private static Task<string> ReadAsync(NodeProcess worker, string text) =>
        worker.ReadUntilAsync(line => line.Contains(text, StringComparison.Ordinal), Wait.Bound);

    private static async Task AssertEndsAsync(params string[] program)
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        await using NodeProcess slow = await StartAsync("StopHost");
        slow.Signal(NodeProcess.Terminate);
        await ReadAsync(slow, "takes longer than its grace");
        await slow.WriteLineAsync("end");
        Assert.That((await slow.WaitAsync(Wait.Bound)).ExitCode, Is.Zero, "a stop within ShutdownTimeout");

        // The host throws the service's exception, and this Main does not catch it.
        await using NodeProcess failed = await StartAsync("StopHost");
        await failed.WriteLineAsync("fail");
        Assert.That((await failed.WaitAsync(Wait.Bound)).ExitCode, Is.EqualTo(Aborted), "a failure");

        await using NodeProcess ignored = await StartAsync("Ignore");
        await ignored.WriteLineAsync("fail");
        await ReadAsync(ignored, "BackgroundService failed");
        ignored.Signal(NodeProcess.Terminate);
        Assert.That((await ignored.WaitAsync(Wait.Bound)).ExitCode, Is.Zero, "a failure that the host ignores");

        async Task<NodeProcess> StartAsync(string onFailure)
        {
            NodeProcess worker = NodeProcess.Start(
                [.. program, onFailure],
                [new(QuorumEndpoint.EnvironmentVariable, simulator.Endpoint)]);
            await ReadAsync(worker, "at work");
            return worker;
        }
    }
}
