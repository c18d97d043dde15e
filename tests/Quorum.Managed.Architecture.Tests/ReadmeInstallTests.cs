using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>The README's section Install works word for word, whichever commit its reader looks at.</summary>
[Parallelizable]
public sealed class ReadmeInstallTests
{
    private static readonly string Home = Path.Combine(PackageFeed.Folder, "reader");

    // A reader sees the pages of the newest commit, but builds the newest release.
    [Test]
    public void No_page_names_a_version_to_install() => Assert.That(
        Directory.GetFiles(Path.Combine(Repository.Root, "docs"), "*.md")
            .Append(Path.Combine(Repository.Root, "README.md")).SelectMany(File.ReadLines),
        Has.None.Match(@"Quorum\.Managed[.\w]*( --version |@)\d"));

    [Test]
    [Category(Lane.Slow)]
    [Category(Lane.Rare)]
    public async Task Steps_give_a_program_that_runs_although_the_next_version_has_begun()
    {
        string readme = PackageFeed.Read("README.md");
        string checkout = PackageFeed.Read("docs/install.md").Split('\n')
            .Single(static line => line.Contains("git checkout", StringComparison.Ordinal));
        string steps = BlockOf(readme.Split("\n## Install\n")[1], "bash");
        await CloneAfterReleaseAsync();

        string printed = await RunAsync($"cd clone\n{checkout}\n{steps}");
        await RunAsync($"cd service\n{printed.TrimEnd().Split('\n')[^1]}");
        await File.WriteAllTextAsync(Path.Combine(Home, "service/Program.cs"), BlockOf(readme, "csharp"));
        await RunAsync("dotnet build service -o out");

        await using QuorumSimulator simulator = await WarmSimulator.StartAsync();
        await using NodeProcess program = NodeProcess.Start(
            Urgent.Command("dotnet", Path.Combine(Home, "out/service.dll")),
            [new(QuorumEndpoint.EnvironmentVariable, simulator.Endpoint)]);
        await ReadAsync("quorate now: True");
        await ReadAsync("QuorumChanged { Quorate = True");
        simulator.Cluster.Partition([1], [2, 3]);
        await ReadAsync("QuorumChanged { Quorate = False");
        simulator.Cluster.Heal();
        await ReadAsync("QuorumChanged { Quorate = True");

        Task ReadAsync(string start) =>
            program.ReadUntilAsync(line => line.StartsWith(start, StringComparison.Ordinal), Wait.BuildBound);
    }

    // The origin has this checkout as its release, and then a commit that begins the next version.
    private static Task<string> CloneAfterReleaseAsync() => RunAsync(
        $"""
        git init -q origin
        git -C "$1" ls-files -z --cached --others --exclude-standard -- ':!tests/Quorum.*' |
            tar -C "$1" --null --files-from - --ignore-failed-read -c | tar -C origin -x
        cd origin
        git config user.name test
        git config user.email test@example.com
        git add .
        git commit -qm Work
        echo "0.0.1 0" >deploy/released.txt
        git commit -qam Older
        echo "{Build.Version} $(git rev-parse HEAD:src)" >>deploy/released.txt
        git commit -qam Record
        deploy/begin-version.sh
        git commit -qam Begin
        git clone -q "file://$PWD" ../clone
        """);

    private static string BlockOf(string text, string language) => text.Split($"```{language}\n")[1].Split("```")[0];

    // The reader's home is a folder of the test, but .NET keeps the user's own feeds. In a hook or a rebase, git's
    // variables name the developer's own repository, which these scripts must not change.
    private static Task<string> RunAsync(string script) => PackageFeed.RunAsync(
        "env", "-C", Directory.CreateDirectory(Home).FullName, "bash", "-ec",
        "unset ${!GIT_@} QUORUM_CHECKS; export DOTNET_CLI_HOME=${DOTNET_CLI_HOME-$HOME} HOME=$0\n" + script,
        Home, Repository.Root);
}
