using System.Xml.Linq;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>
/// The samples are for copying. Here they are copied out of the repository, built with the packages and run. So is the
/// first service, as it is in the middle of its guide and at the end.
/// </summary>
[Parallelizable]
[Category(Lane.Slow)]
public sealed class SampleCopyTests
{
    private const string Guide = "docs/getting-started.md";

    // podman with a store of its own, and with this machine's C library under the name of the sample's base image. Root
    // in a container may not raise its limits, and podman would by default.
    private const string Podman =
        """
        set -e
        cd "$0"
        podman() {
            most=$(cat /proc/sys/kernel/pid_max)
            [[ $1 != run ]] || set -- run --pull=never --ulimit "nofile=$(ulimit -Hn)" --ulimit "nproc=$most" "${@:2}"
            command podman --root "$0/store" --runroot /run/sample --network-config-dir "$0/networks" \
                --storage-driver vfs --runtime runc --log-level=fatal "$@"
        }
        mkdir base
        cp --parents -L $(ldd bin/image/Callbacks | grep -o '/[^ ]*') base
        tar -C base -c . | podman import - docker.io/library/debian:stable-slim >/dev/null

        """;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(4);

    private static readonly string Copies = Path.Combine(PackageFeed.Folder, "copies");

    private static IEnumerable<string> Samples =>
        Directory.GetFiles(Path.Combine(Repository.Root, "samples"), "*.csproj", SearchOption.AllDirectories)
            .Select(static path => Path.GetFileNameWithoutExtension(path))
            .Order(StringComparer.Ordinal);

    // One restore and one build for all of them.
    [OneTimeSetUp]
    public async Task CopyAndBuild()
    {
        await PackageFeed.PackAsync();
        foreach (string sample in Samples)
        {
            await CopyAsync(sample, Path.Combine(Copies, sample));
        }

        await PackageFeed.WriteSourcesAsync(Copies);
        await FollowGuideAsync();
        IEnumerable<string> projects =
            Samples.Append("Writer").Select(static name => $"<Project Path=\"{name}/{name}.csproj\" />");
        string solution = Path.Combine(Copies, "Copies.slnx");
        await File.WriteAllTextAsync(solution, $"<Solution>{string.Concat(projects)}</Solution>");
        await PackageFeed.RunAsync(PackageFeed.BuildOf(solution));
    }

    [Test]
    public async Task Worker_of_the_guide_works_until_quorum_is_lost_and_says_so()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        await using NodeProcess service = NodeProcess.Start(
            ["dotnet", ProgramOf("Writer")],
            [new(QuorumEndpoint.EnvironmentVariable, simulator.Endpoint)]);
        await ReadAsync("Worker running at");
        simulator.Cluster.Partition([1], [2, 3]);
        await ReadAsync("Worker ended");
        simulator.Cluster.Heal();
        await ReadAsync("Worker running at");

        Task ReadAsync(string text) => service.ReadUntilAsync(
            line => line.Contains(text, StringComparison.Ordinal), Patience);
    }

    [Test]
    public async Task Setting_at_the_end_of_the_guide_makes_the_worker_strict()
    {
        string root = Directory.CreateDirectory(Path.Combine(Copies, "leased")).FullName;
        await File.WriteAllTextAsync(Path.Combine(root, "appsettings.json"), BlocksOfGuide("json").Single());
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        await using NodeProcess service = NodeProcess.Start(
            ["dotnet", ProgramOf("Writer"), $"--contentRoot={root}"],
            [new(QuorumEndpoint.EnvironmentVariable, simulator.Endpoint)]);
        await service.ReadUntilAsync(static line => line.Contains("is strict", StringComparison.Ordinal), Patience);
        await service.ReadUntilAsync(
            static line => line.Contains("Worker running at", StringComparison.Ordinal), Patience);
    }

    [Test]
    public async Task Monitor_of_the_readme_starts_its_work_again_when_quorum_is_back()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        await using NodeProcess program = NodeProcess.Start(
            ["dotnet", ProgramOf("Monitor")],
            [new(QuorumEndpoint.EnvironmentVariable, simulator.Endpoint)]);
        await ReadAsync("step 1: this node may act");
        simulator.Cluster.Partition([1], [2, 3]);
        await ReadAsync("inquorate");
        simulator.Cluster.Heal();
        await ReadAsync("step 1:");

        Task ReadAsync(string start) =>
            program.ReadUntilAsync(line => line.StartsWith(start, StringComparison.Ordinal), Patience);
    }

    // The commands of its page, as written, in a node of a real cluster, which has a /run of its own.
    [Test]
    [Category("Corosync")]
    [Category(Lane.Rare)]
    public async Task Program_of_the_man_page_follows_quorum_in_an_image_with_only_the_C_library()
    {
        string[] programs = ["podman", "runc", "gcc"];
        string? missing = programs.FirstOrDefault(static each => !Corosync.IsInstalled(each));
        Requirement.Check(missing is null ? null : $"{missing} is not installed", Assert.Ignore, Assert.Fail);
        Corosync.Require(Assert.Ignore, Assert.Fail);
        const string Page = "samples/Callbacks/README.md";
        string folder = Path.Combine(Copies, "Callbacks");
        await PackageFeed.RunLineAsync(Page, "    dotnet publish", folder);
        string[] commands =
        [
            .. PackageFeed.Read(Page).Split('\n')
                .Where(static line => line.StartsWith("    podman ", StringComparison.Ordinal)),
        ];
        string anyImage = commands[^1].Trim().Replace("callbacks", "IMAGE", StringComparison.Ordinal);
        Assert.That(PackageFeed.Read("README.md"), Does.Contain(anyImage));

        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(new() { Nodes = 2 });
        await using NodeProcess image =
            cluster.Node(1).StartUrgent("bash", "-c", Podman + string.Join('\n', commands), folder);
        await ReadAsync("quorate True");
        await cluster.PartitionAsync("1", "2");
        await ReadAsync("members [1], joined [], left [2]");
        await ReadAsync("quorate False");
        await cluster.KillAsync(1);
        Assert.That((await image.WaitAsync(Patience)).Error, Does.Contain("Library: The daemon closed"));

        Task ReadAsync(string end) =>
            image.ReadUntilAsync(line => line.EndsWith(end, StringComparison.Ordinal), Patience);
    }

    // corosync's end ends the program, as a dispatch in C ends.
    [Test]
    public async Task Program_of_the_man_page_prints_both_callbacks_with_its_context_until_the_daemon_ends()
    {
        await using QuorumSimulator simulator = await WarmSimulator.StartAsync();
        await using NodeProcess program = NodeProcess.Start(
            Urgent.Command("dotnet", ProgramOf("Callbacks")),
            [new(QuorumEndpoint.EnvironmentVariable, simulator.Endpoint)]);
        Assert.That(await program.ReadLineAsync(Patience), Is.EqualTo("quorum type: Set"));
        await ReadRingAsync("members [1 2 3], joined [], left []", quorate: true);
        simulator.Cluster.Partition([1], [2, 3]);
        await ReadRingAsync("members [1], joined [], left [2 3]", quorate: false);
        simulator.Cluster.Kill(1);
        CommandResult end = await program.WaitAsync(Patience);
        Assert.That(end.ExitCode, Is.EqualTo(1));
        Assert.That(end.Error, Does.StartWith("Library: "));

        async Task ReadRingAsync(string lists, bool quorate)
        {
            string? nodeList = await program.ReadLineAsync(Patience);
            Assert.That(nodeList, Does.StartWith("follower: ring 1.").And.EndWith(lists));
            string ring = nodeList!.Split(',')[0];
            Assert.That(await program.ReadLineAsync(Patience), Is.EqualTo($"{ring}, quorate {quorate}"));
        }
    }

    // A lease would take long on a busy machine: the worker and the leader only have to start.
    [TestCase("Leader", "Application started")]
    [TestCase("Quickstart", "quorate now: True")]
    [TestCase("Web", "Now listening on", "--urls=http://127.0.0.1:0")]
    [TestCase("Worker", "Application started")]
    public async Task Copied_sample_runs(string sample, string line, params string[] arguments)
    {
        await using QuorumSimulator simulator = await WarmSimulator.StartAsync();
        await using NodeProcess program = NodeProcess.Start(
            Urgent.Command(["dotnet", ProgramOf(sample), .. arguments]),
            [new(QuorumEndpoint.EnvironmentVariable, simulator.Endpoint)]);
        await program.ReadUntilAsync(each => each.Contains(line, StringComparison.Ordinal), Patience);
    }

    [Test]
    public async Task Partition_prints_the_loss_of_quorum_and_its_return()
    {
        string output = await PackageFeed.RunAsync(Urgent.Command("dotnet", ProgramOf("Partition")));
        Assert.That(output, Does.Match(@"(?s)Quorate = True.*Left = \[2 3\].*Quorate = False.*Quorate = True"));
    }

    [Test]
    public async Task Harness_measures_each_of_its_cases_in_another_process() => Assert.That(
        await MeasureAsync(Path.Combine(Copies, "Harness"), "--no-build -- --job dry --threading"),
        Does.Contain("| Completed Work Items |"));

    [TestCase("", "--warmupCount 1 --iterationCount 1 --iterationTime 10", "IterationTime=10ms")]
    [TestCase("[DryJob]", "", "Job=Dry")]
    [Category(Lane.Rare)]
    public async Task Harness_measures_with_the_default_job_or_that_of_an_attribute(
        string attribute, string options, string job)
    {
        // Not beside the other copy, because BenchmarkDotNet would find both projects.
        string copy = Path.Combine(PackageFeed.Folder, "harness-" + TestContext.CurrentContext.Test.ID);
        await CopyAsync("Harness", copy);
        await PackageFeed.WriteSourcesAsync(copy);
        await PackageFeed.RunAsync("sed", "-i", $"s/^public class Calls/{attribute} &/", $"{copy}/Calls.cs");
        Assert.That(await MeasureAsync(copy, "-- " + options), Does.Contain(job));
    }

    [TestCase("--list flat", 0, "Harness.Calls.GetQuorateAsync")]
    [TestCase("--info", 0, "BenchmarkDotNet")]
    [TestCase("--help", 0, "--filter")]
    [TestCase("--list nonsense", 1, "list")]
    public async Task Harness_that_measures_nothing_fails_only_for_wrong_options(string options, int code, string text)
    {
        CommandResult end = await PackageFeed.EndAsync(["dotnet", ProgramOf("Harness"), .. options.Split(' ')]);
        Assert.That(end.Output + end.Error, Does.Contain(text));
        Assert.That(end.ExitCode, Is.EqualTo(code));
    }

    [Test]
    public async Task Tests_of_the_copied_test_project_pass()
    {
        string output = await PackageFeed.RunAsync(
            "dotnet", "test", Path.Combine(Copies, "TestProject"), "-c", "Release", "--no-build", "-nologo");
        Assert.That(output, Does.Contain("Passed:     3"));
    }

    // Below Quorum.Managed a file needs no using of it, and does not compile once the namespace is the user's own.
    [Test]
    public void Samples_have_namespaces_of_their_own() => Assert.That(
        Repository.Sources("samples").Where(static file =>
            File.ReadAllText(file).Contains("\nnamespace Quorum.Managed", StringComparison.Ordinal)),
        Is.Empty);

    // In the repository a sample is built with the versions of Directory.Packages.props, whatever it names.
    [TestCaseSource(nameof(Samples))]
    public void Sample_names_the_versions_that_the_repository_has(string sample)
    {
        Dictionary<string, string> versions = VersionsIn("Directory.Packages.props", "PackageVersion");
        Assert.That(
            VersionsIn($"samples/{sample}/{sample}.csproj", "PackageReference")
                .Where(package => !PackageFeed.Ids.Contains(package.Key))
                .Where(package => versions[package.Key] != package.Value),
            Is.Empty);
    }

    private static async Task CopyAsync(string sample, string copy)
    {
        Directory.CreateDirectory(copy);
        foreach (string file in Directory.GetFiles(Path.Combine(Repository.Root, "samples", sample)))
        {
            await File.WriteAllTextAsync(
                Path.Combine(copy, Path.GetFileName(file)),
                PackageFeed.WithOwnElections(await File.ReadAllTextAsync(file)));
        }
    }

    // The times have no meaning, but a case that fails has none. A busy machine needs longer for BenchmarkDotNet's
    // build than it allows by default.
    private static async Task<string> MeasureAsync(string harness, string options)
    {
        string run = $"cd \"$0\" && dotnet run -c Release {options} --buildTimeout {(int)Wait.BuildBound.TotalSeconds}";
        string output = await PackageFeed.RunAsync(Urgent.Command("bash", "-c", run, harness));
        Assert.That(output, Does.Contain("// Execute: dotnet "), "the cases ran in the harness's own process");
        Assert.That(
            output.Split('\n').Where(static line => line.StartsWith("| GetQuorate", StringComparison.Ordinal)),
            Has.Exactly(4).Items.And.All.Match(@"\| +[\d,.]+ \w?s \|"),
            output);
        return output;
    }

    private static string ProgramOf(string sample) =>
        Path.Combine(Copies, sample, "bin/Release/net11.0", sample + ".dll");

    // "dotnet run" starts a program in its project's folder, where the host looks for appsettings.json.
    // The template's files get what the page shows. The feed of the tests takes the place of add-feed.sh.
    private static async Task FollowGuideAsync()
    {
        await PackageFeed.RunLineAsync(Guide, "dotnet new", Copies);
        string project = Path.Combine(Copies, "Writer");
        await PackageFeed.RunLineAsync(Guide, "dotnet add package", project);
        string[] blocks = BlocksOfGuide("csharp");
        Assert.That(blocks, Has.Length.EqualTo(2), "the guide has code that this test does not follow");
        string[] added = blocks[0].Split("\n\n", 2);
        string path = Path.Combine(project, "Program.cs");
        string program = await File.ReadAllTextAsync(path);
        const string End = "var host = builder.Build();";
        Assert.That(program, Does.Contain(End), "the template has changed");
        await File.WriteAllTextAsync(
            path, $"{added[0]}\n{program.Replace(End, $"{added[1]}\n{End}", StringComparison.Ordinal)}");
        await File.WriteAllTextAsync(Path.Combine(project, "Worker.cs"), blocks[1]);
    }

    private static string[] BlocksOfGuide(string language) =>
    [
        .. PackageFeed.Read(Guide).Split($"```{language}\n").Skip(1)
            .Select(static rest => rest[..rest.IndexOf("```", StringComparison.Ordinal)]),
    ];

    private static Dictionary<string, string> VersionsIn(string file, string element) =>
        XDocument.Load(Path.Combine(Repository.Root, file)).Descendants(element).ToDictionary(
            static package => (string)package.Attribute("Include")!,
            static package => (string)package.Attribute("Version")!);
}
