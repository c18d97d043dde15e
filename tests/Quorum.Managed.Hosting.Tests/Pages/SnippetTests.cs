using System.Runtime.Versioning;
using System.Text.RegularExpressions;
using Pages;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>
/// All C# of the pages is code that is compiled: a comment before each block names the file and what of it is shown.
/// </summary>
public sealed partial class SnippetTests
{
    private static IEnumerable<string> Readmes => Files("src", "README.md");

    private static IEnumerable<string> Pages =>
    [
        "README.md",
        // PastedProgramTests compiles and runs the blocks of these two pages themselves.
        .. Readmes.Except(["src/Quorum.Managed.Ipc/README.md", "src/Quorum.Managed.Protocol/README.md"]),
        .. Files("docs", "*.md"),
    ];

    // These are read alone, in a package or in a copy. docs/build.sh checks the links of the manual.
    private static IEnumerable<string> Linking => Readmes.Concat(Files("samples", "*.md"));

    [TestCaseSource(nameof(Pages))]
    public void Code_of_a_page_is_code_that_is_compiled(string page)
    {
        string text = File.ReadAllText(Path.Combine(Repository.Root, page));
        MatchCollection blocks = Blocks().Matches(text);
        Assert.That(blocks, Has.Count.EqualTo(Fences().Count(text)), "a block has no comment that names its source");
        HashSet<string> shown = [];
        foreach (Match block in blocks)
        {
            string path = Path.Combine(Repository.Root, block.Groups["path"].Value);
            string source = File.ReadAllText(path).ReplaceLineEndings("\n");
            string name = block.Groups["name"].Value;
            // The namespaces of this library that the source needs. A block above may have shown them, unless this one
            // is a file of its own.
            bool isFile = Path.GetFileNameWithoutExtension(path) == name;
            string usings = string.Concat(
                Usings().Matches(source).Select(static line => line.Value).Where(line => shown.Add(line) || isFile));
            string code = name.Length == 0 ? source : $"{usings}{(usings.Length > 0 ? "\n" : "")}{Part(source, name)}";
            Assert.That(block.Groups["code"].Value, Is.EqualTo(code), block.Groups["path"].Value);
        }
    }

    // The build makes what works in a package of them: see WriteReadme in src/Directory.Build.targets.
    [TestCaseSource(nameof(Linking))]
    public void Link_into_the_repository_leads_to_a_file_of_this_checkout(string page)
    {
        string folder = Path.Combine(Repository.Root, Path.GetDirectoryName(page)!);
        string[] files =
        [
            .. LinksOf(page).Where(static link => !link.StartsWith("https://", StringComparison.Ordinal))
                .Select(static link => link.Split('#')[0]),
        ];
        Assert.That(files, Is.Not.Empty);
        Assert.That(files.Where(file => !File.Exists(Path.Combine(folder, file))), Is.Empty);
    }

    [Test]
    public async Task Snippet_of_the_monitor_works_against_the_simulator()
    {
        await using SimulatorGroup nodes = SimulatorGroup.Start(3);
        await using QuorumMonitor monitor = new(new QuorumMonitorOptions
        {
            Connection = new QuorumConnectionOptions { Endpoint = QuorumEndpoint.Parse(nodes[1].Endpoint) },
        });
        monitor.Start();
        using CancellationTokenSource end = new(Wait.Bound);
        await monitor.WaitForQuorumAsync(end.Token);
        Task watch = MonitorPages.WatchAsync(monitor, end.Token);
        await end.CancelAsync();
        Assert.That(async () => await watch, Throws.InstanceOf<OperationCanceledException>());
    }

    [Test]
    public async Task Snippet_of_the_groups_gets_its_message_back()
    {
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        using CancellationTokenSource end = new(Wait.Bound);
        CpgConnectionOptions options = new() { Endpoint = QuorumEndpoint.Parse(simulator.Endpoint) };
        Assert.That(await GroupPages.GreetAsync(options, end.Token), Is.Not.Empty);
    }

    [Test]
    [SupportedOSPlatform("linux")]
    public async Task Snippet_of_the_child_process_ends_the_child_with_the_work()
    {
        string pipe = Path.Combine(Directory.CreateTempSubdirectory("quorum-child-").FullName, "pipe");
        Assert.That(await ChildProcess.RunChildAsync("mkfifo", [pipe], CancellationToken.None), Is.Zero);
        using CancellationTokenSource lost = new();
        Task work = ChildProcess.RunChildAsync("sh", ["-c", "exec sleep infinity >\"$0\"", pipe], lost.Token);

        // The pipe opens when the child has started, and ends when the child ends.
        using StreamReader output = await Task.Run(() => File.OpenText(pipe)).WaitAsync(Wait.Bound);
        Directory.Delete(Path.GetDirectoryName(pipe)!, recursive: true);
        await lost.CancelAsync();
        await Assert.ThatAsync(() => work.WaitAsync(Wait.Bound), Throws.InstanceOf<OperationCanceledException>());
        Assert.That(await output.ReadToEndAsync().WaitAsync(Wait.Bound), Is.Empty);
    }

    private static IEnumerable<string> LinksOf(string page) =>
        Links().Matches(File.ReadAllText(Path.Combine(Repository.Root, page)))
            .Select(static match => match.Groups["link"].Value);

    // The body of a method, or a whole type.
    private static string Part(string source, string name)
    {
        Match method = Regex.Match(
            source,
            $@"\n    [^\n]*\b{name}(<[^\n]*>)?\([^{{]*\n    \{{\n(?<body>.*?)\n    \}}\n",
            RegexOptions.Singleline);
        if (method.Success)
        {
            IEnumerable<string> lines = method.Groups["body"].Value.Split('\n')
                .Select(static line => line.Length > 8 ? line[8..] : line);
            return string.Join('\n', lines) + "\n";
        }

        Match type = Regex.Match(source, $@"\n(?<type>[^\n]*\bclass {name}\b.*?\n\}}\n)", RegexOptions.Singleline);
        Assert.That(type.Success, $"there is no {name}");
        return type.Groups["type"].Value;
    }

    private static IEnumerable<string> Files(string folder, string pattern) =>
        Directory.EnumerateFiles(Path.Combine(Repository.Root, folder), pattern, SearchOption.AllDirectories)
            .Select(static path => Path.GetRelativePath(Repository.Root, path))
            .Where(static path => !path.Contains("/bin/", StringComparison.Ordinal))
            .Where(static path => !path.Contains("/obj/", StringComparison.Ordinal))
            .Order(StringComparer.Ordinal);

    [GeneratedRegex(@"^<!-- (?<path>[^ #]+)(#(?<name>\w+))? -->\n```csharp\n(?<code>.*?)```$",
        RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Blocks();

    // [text](link) and [name]: link, without pictures.
    [GeneratedRegex(@"(?<!!\[[^\]]*)\]\((?<link>[^)]+)\)|^\[[^\]]+\]: (?<link>\S+)$", RegexOptions.Multiline)]
    private static partial Regex Links();

    [GeneratedRegex(@"^using Quorum\.Managed[^\n]*;\n", RegexOptions.Multiline)]
    private static partial Regex Usings();

    [GeneratedRegex("^```csharp", RegexOptions.Multiline)]
    private static partial Regex Fences();
}
