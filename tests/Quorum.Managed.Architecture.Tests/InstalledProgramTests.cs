using System.IO.Compression;
using System.Reflection.PortableExecutable;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>
/// A program that takes the packages of deploy/pack.sh, in each way to publish it. It runs as in an image without ICU.
/// </summary>
[Parallelizable]
[Category(Lane.Rare)]
public sealed class InstalledProgramTests
{
    private const string Program =
        """
        using Quorum.Managed;

        TimeSpan limit = TimeSpan.FromMinutes(2);
        QuorumConnectionOptions options = new() { ConnectTimeout = limit, RequestTimeout = limit };
        using QuorumConnection connection = QuorumConnection.Connect(options);
        Console.WriteLine(connection.GetQuorate());
        if (args.Length == 0)
        {
            return;
        }

        try
        {
            QuorumEndpoint silent = QuorumEndpoint.Parse(args[0]);
            QuorumConnection.Connect(new() { Endpoint = silent, ConnectTimeout = limit / 1200 }).Dispose();
        }
        catch (QuorumException e)
        {
            Console.WriteLine(e.Message);
        }

        await using QuorumMonitor monitor = new();
        monitor.Changed += (_, now) => Console.WriteLine(now);
        await using LeaderElection election = new(args[1]);
        await election.RunWhileLeaderAsync(async (leadership, token) =>
        {
            await monitor.WaitForQuorumAsync(token);
            Console.WriteLine($"leading {leadership} {monitor.Current}");
            await Task.Delay(Timeout.Infinite, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Console.WriteLine($"stopped {election.Error} {monitor.Current}");
        });
        """;

    private static readonly string Root = Path.Combine(PackageFeed.Folder, "installed");

    // .NET ends the process as soon as it needs ICU, because there is no such version.
    private static readonly KeyValuePair<string, string> WithoutIcu =
        new("DOTNET_SYSTEM_GLOBALIZATION_APPLOCALICU", "1");

    private string _project = null!;

    [OneTimeSetUp]
    public async Task Pack()
    {
        _project = await PackageFeed.WriteProjectAsync("Installed", Program, PackageFeed.Reference("Quorum.Managed"));
        string feed = Path.Combine(_project, "quorum-packages");
        File.Delete(feed);
        await PackageFeed.RunAsync(
            "env", "RunAnalyzers=false", $"NUGET_PACKAGES={PackageFeed.Restored}", "NUGET_FALLBACK_PACKAGES=",
            Path.Combine(Repository.Root, "deploy/pack.sh"), feed, "libraries");
    }

    // Code for one platform does not load on another, and tools that rewrite assemblies cannot read it.
    [Test]
    public void Packages_hold_only_IL()
    {
        string unpacked = Path.Combine(Root, "unpacked");
        foreach (string package in Directory.GetFiles(Path.Combine(_project, "quorum-packages"), "*.nupkg"))
        {
            ZipFile.ExtractToDirectory(package, Path.Combine(unpacked, Path.GetFileName(package)));
        }

        string[] assemblies = Directory.GetFiles(unpacked, "*.dll", SearchOption.AllDirectories);
        Assert.That(assemblies, Is.Not.Empty);
        Assert.That(assemblies.Where(static file => !IsPortable(file)), Is.Empty);
        Assert.That(Directory.GetDirectories(unpacked, "runtimes", SearchOption.AllDirectories), Is.Empty);

        static bool IsPortable(string file)
        {
            using PEReader assembly = new(File.OpenRead(file));
            return assembly.PEHeaders is { CoffHeader.Machine: Machine.I386, CorHeader: { } header }
                && header.Flags.HasFlag(CorFlags.ILOnly);
        }
    }

    // As after "scp out/* node:".
    [Test]
    public async Task Program_connects_if_only_the_top_files_of_its_folder_are_copied()
    {
        string copy = Directory.CreateDirectory(Path.Combine(Root, "copy")).FullName;
        foreach (string file in Directory.GetFiles(await PublishAsync("plain")))
        {
            File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        }

        await AssertConnectsAsync(copy);
    }

    [TestCase("PublishTrimmed")]
    [TestCase("PublishSingleFile")]
    [TestCase("PublishReadyToRun")]
    public async Task Program_connects_however_it_is_published(string property) =>
        await AssertConnectsAsync(await PublishAsync(property, $"-p:{property}=true"));

    [Test]
    public async Task Native_program_reports_an_error_leads_and_stops_without_ICU()
    {
        Requirement.Check(Corosync.IsInstalled("clang") ? null : "clang is not installed", Assert.Ignore, Assert.Fail);
        string folder = await PublishAsync("native", "-p:PublishAot=true");
        await using QuorumSimulator simulator = await WarmSimulator.StartAsync();
        await using QuorumSimulator silent = QuorumSimulator.Start();
        using IDisposable fault = silent.Inject(SimulatorFault.SilentHandshake());
        string election = PackageFeed.WithOwnElections("\"billing\"").Trim('"');
        await using NodeProcess program = Start(folder, simulator, silent.Endpoint, election);
        await ReadAsync("within 0.1 s");
        await ReadAsync("leading");
        simulator.Cluster.Partition([1], [2, 3]);
        await ReadAsync("stopped");

        Task ReadAsync(string text) =>
            program.ReadUntilAsync(line => line.Contains(text, StringComparison.Ordinal), Wait.Bound);
    }

    private static async Task AssertConnectsAsync(string folder)
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        await using NodeProcess program = Start(folder, simulator);
        CommandResult result = await program.WaitAsync(Wait.Bound);
        Assert.That(result.Output, Is.EqualTo("True\n"), result.Error);
    }

    // tests/run.sh sets that variable, and .NET's thread pool would load ICU to read it.
    private static NodeProcess Start(string folder, QuorumSimulator simulator, params string[] arguments) =>
        NodeProcess.Start(
            [
                "env", "-u", "DOTNET_ThreadPool_UnfairSemaphoreSpinLimit", Path.Combine(folder, "Installed"),
                .. arguments,
            ],
            [WithoutIcu, new(QuorumEndpoint.EnvironmentVariable, simulator.Endpoint)]);

    // The cache of the other tests has other packages of this version.
    private async Task<string> PublishAsync(string name, params string[] arguments)
    {
        string folder = Path.Combine(Root, name);
        await PackageFeed.RunAsync(
        [
            "env", $"NUGET_PACKAGES={Root}/cache", "dotnet", "publish", _project, "-o", folder,
            "--artifacts-path", folder + ".work", "-p:TreatWarningsAsErrors=true", .. arguments,
        ]);
        return folder;
    }
}
