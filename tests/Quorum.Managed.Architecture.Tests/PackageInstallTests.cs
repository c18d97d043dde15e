using System.Text;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>
/// The README's installation in projects that have a history. The project is repository/service. It takes one package
/// from the public feed, and one from the feed of its company.
/// </summary>
[Parallelizable]
[Category(Lane.Slow)]
public sealed class PackageInstallTests
{
    private const string Own = "repository/service/nuget.config";
    private const string User = "home/.nuget/NuGet/NuGet.Config";
    private const string Public = """<add key="nuget.org" value="PUBLIC" allowInsecureConnections="true" />""";
    private const string Company = """<add key="our company" value="COMPANY" />""";
    private const string Added = $"<packageSources>{Company}</packageSources>";
    private const string Cleared = $"<packageSources><clear />{Public}{Company}</packageSources>";
    private const string Mapping =
        """
        <packageSourceMapping>
          <clear />
          <packageSource key="nuget.org"><package pattern="*" /></packageSource>
          <packageSource key="our company"><package pattern="Company.*" /></packageSource>
        </packageSourceMapping>
        """;

    private static readonly string References =
        PackageFeed.Reference("Public.Lib", "1.0.0") + PackageFeed.Reference("Company.Lib", "1.0.0");

    private PublicFeed _public = null!;
    private string _root = "";

    private static string[] Recipe =>
        PackageFeed.Read("README.md").Split("## Install")[1].Split("```")[1].Split('\n')[1..^1];

    // What the recipe's script prints last.
    private static string AddPackage => $"dotnet add package Quorum.Managed --version {Build.Version}";

    private static string Program => $"dotnet '{Repository.Root}/deploy/AddFeed/bin/{Build.Configuration}/AddFeed.dll'";

    private static string AddFeed => $"{Program} .";

    [SetUp]
    public async Task CreateProject()
    {
        await PackageFeed.PackAsync();
        _public = new();
        await _public.StartAsync();
        _root = Path.Combine(PackageFeed.Folder, "install " + TestContext.CurrentContext.Test.ID);
        Directory.CreateDirectory($"{_root}/company");
        await File.WriteAllBytesAsync($"{_root}/company/Company.Lib.1.0.0.nupkg", PublicFeed.Package("Company.Lib"));
        Configure(User, $"<packageSources>{Public}</packageSources>");
        WriteProject(References);
    }

    [TearDown]
    public async Task PublicFeedWasNotAskedForOurName()
    {
        await _public.DisposeAsync();
        Assert.That(_public.Requests, Has.None.Contains("quorum").IgnoreCase);
    }

    // With this machine's own feeds at the user's level, because the script builds the libraries.
    [Test]
    [Category(Lane.Rare)]
    public async Task Recipe_as_written_keeps_the_feeds_and_works_in_a_second_clone()
    {
        File.Delete($"{_root}/repository/service/service.csproj");
        Configure(Own, Cleared);
        string recipe = string.Join('\n', Recipe).Replace("~/", $"'{_root}'/repository/", StringComparison.Ordinal);
        string output = await RunAsync($"unset DOTNET_CLI_HOME; cd '{Repository.Root}'\n{recipe}\n{AddPackage}");
        Assert.That(output, Does.Contain("COPY nuget.config .\n").And.Contain($" {AddPackage}\n"));
        Write("repository/Directory.Build.targets", $"<Project><ItemGroup>{References}</ItemGroup></Project>");
        await AssertCloneRestoresAsync();
    }

    [TestCase("repository/service/NuGet.Config", Added, false)]
    [TestCase("repository/service/NuGet.config", Cleared, true, Category = Lane.Rare)]
    [TestCase("repository/nuget.config", Cleared, false, Category = Lane.Rare)]
    [TestCase("repository/NuGet.Config", Added, true, Category = Lane.Rare)]
    [TestCase(User, Cleared, false, Category = Lane.Rare)]
    [TestCase(User, Cleared, true, Category = Lane.Rare)]
    public async Task Project_keeps_its_feeds_and_a_second_clone_restores(string file, string feeds, bool isMapped)
    {
        Configure(file, feeds + (isMapped ? Mapping : ""));
        string before = Read(file);
        await InstallAsync();
        Assert.That(Directory.GetFiles($"{_root}/repository/service", "*onfig"), Has.Length.EqualTo(1));
        Assert.That(Read(file) != before, Is.EqualTo(file.Contains("/service/", StringComparison.Ordinal)));
        if (file == User)
        {
            // The colleague has the same feeds, and no mapping.
            Configure(User, feeds);
        }

        await AssertCloneRestoresAsync();
        if (isMapped)
        {
            Assert.That(_public.Requests, Has.None.Contains("company"), "the project's own mapping still holds");
        }
    }

    [Test]
    [Category(Lane.Rare)]
    public async Task Solution_with_central_versions_keeps_the_feed_of_one_of_its_projects()
    {
        Configure(Own, Added);
        WriteProject(References.Replace("Version=\"1.0.0\"", "", StringComparison.Ordinal));
        Write(
            "repository/Directory.Packages.props",
            $"""
            <Project>
              <PropertyGroup><ManagePackageVersionsCentrally>true</ManagePackageVersionsCentrally></PropertyGroup>
              <ItemGroup>{References.Replace("Reference", "Version", StringComparison.Ordinal)}</ItemGroup>
            </Project>
            """);
        await InstallAsync("..");
        await AssertCloneRestoresAsync();
    }

    [TestCase("\uFEFF<?xml version=\"1.0\" encoding=\"utf-8\"?>\r\n", "\r\n", "\t")]
    [TestCase("", "\n", "    ")]
    public async Task File_only_gains_lines_in_its_own_format_and_a_second_run_changes_nothing(
        string start, string end, string indent)
    {
        string before = $"{start}<configuration>{end}{indent}<!-- Zoë's -->{end}{indent}<packageSources>{end}"
            + $"{indent}{indent}{Company}{end}";
        Write(Own, $"{before}{indent}</packageSources>{end}</configuration>{end}");
        await RunAsync(AddFeed);
        string once = Read(Own);
        Assert.That(once[..before.Length], Is.EqualTo(before));
        Assert.That(once[before.Length..], Does.StartWith($"{indent}{indent}<add key=\"quorum-packages\""));
        Assert.That(once.ReplaceLineEndings(end), Is.EqualTo(once));
        await RunAsync(AddFeed);
        Assert.That(Read(Own), Is.EqualTo(once));
    }

    // A shell that completes the name of a folder adds the separator.
    [Test]
    public async Task Folder_may_end_with_a_separator()
    {
        await RunAsync($"git init -q; {AddFeed}");
        string once = Read(Own);
        await RunAsync($"{Program} ../service/");
        Assert.That(Read(Own), Is.EqualTo(once));
    }

    [TestCase("", "usage: ")]
    [TestCase("my service", "in quotes")]
    [TestCase("''", "is not a folder")]
    [TestCase("missing", "\"missing\" is not a folder")]
    [TestCase("service.csproj", "\"service.csproj\" is not a folder")]
    public async Task Wrong_argument_is_refused_in_one_line(string arguments, string reason)
    {
        string output = await RunAsync($"{Program} {arguments} 2>&1 || echo exit $?; ls");
        Assert.That(output, Does.Match($"^.*{reason}.*\nexit 64\nservice.csproj\n$"));
    }

    [TestCase("Darwin")]
    [TestCase("MINGW64_NT-10.0")]
    public async Task Script_on_another_system_prints_the_commands_of_the_page_and_changes_nothing(string system)
    {
        string output = await RunAsync(
            $$"""
            uname() { echo {{system}}; }; dotnet() { echo dotnet has run; exit 2; }; export -f uname dotnet
            '{{Repository.Root}}/deploy/add-feed.sh' . 2>&1 || echo exit $?; ls
            """);
        string commands =
            PlainPackTests.Commands.Replace("../my service", $"{_root}/repository/service", StringComparison.Ordinal);
        Assert.That(output, Does.Contain("needs Linux").And.EndWith($"{commands}exit 1\nservice.csproj\n"));
    }

    [TestCase("nuget.config", "")]
    [TestCase("repository/nuget.config", "<packageSourceMapping><clear /></packageSourceMapping>")]
    public async Task Feeds_are_mapped_if_a_clone_would_not_inherit_the_mapping(string parent, string own)
    {
        Configure(parent, Added + Mapping);
        Configure(Own, own);
        await RunAsync($"git init ..; {AddFeed}");
        Assert.That(Read(Own), Does.Contain("key=\"nuget.org\"").And.Contain("key=\"our company\""));
    }

    [Test]
    public async Task Copy_of_our_file_stays_as_it_is()
    {
        Write(Own, PackageFeed.Read("deploy/nuget.config"));
        await RunAsync(AddFeed);
        Assert.That(Read(Own), Is.EqualTo(PackageFeed.Read("deploy/nuget.config")));
    }

    [TestCase(Own, "<configuration>", "not valid XML")]
    [TestCase("repository/service/Nuget.Config", "<configuration />", "Rename it to nuget.config")]
    [TestCase("repository/Directory.Build.props", "<RestoreAdditionalProjectSources>", "Move them into nuget.config")]
    [TestCase(
        Own,
        """<configuration><packageSources><add key="quorum-packages" value="/x" /></packageSources></configuration>""",
        "another feed")]
    public async Task Project_that_would_lose_a_feed_is_left_as_it_is(string file, string text, string remedy)
    {
        Write(file, text);
        string[] files = Directory.GetFileSystemEntries($"{_root}/repository/service");
        string output = await RunAsync($"{AddFeed} 2>&1 || echo exit $?");
        Assert.That(output, Does.Contain(file).And.Contain(remedy).And.EndWith("exit 1\n"));
        Assert.That(Read(file), Is.EqualTo(text));
        Assert.That(Directory.GetFileSystemEntries($"{_root}/repository/service"), Is.EquivalentTo(files));
    }

    [TestCase("repository/service/app/nuget.config", "app")]
    [TestCase("repository/all.slnx", "..")]
    public async Task File_whose_projects_lack_the_feed_is_named_until_they_have_it(string file, string folder)
    {
        Configure(file, Cleared);
        string output = await RunAsync($"git init -q ..; {AddFeed} 2>&1 || echo exit $?");
        Assert.That(output, Does.Contain(file).And.Not.Contain("only from").And.EndWith("exit 3\n"));
        await RunAsync($"cd {folder}; {AddFeed}");
        Assert.That(await RunAsync(AddFeed), Does.Contain("only from"));
    }

    [TestCase("nuget.config")]
    [TestCase("quorum-packages")]
    public async Task File_that_git_ignores_is_named(string name)
    {
        Write("repository/.gitignore", $"*.nupkg\n{name}\n");
        string output = await RunAsync($"git init -q ..; {AddFeed} 2>&1 || echo exit $?");
        Assert.That(output.Split('\n'), Has.One.Contains("git ignores"));
        Assert.That(output, Does.Contain($"git ignores {_root}/repository/service/{name},").And.EndWith("exit 3\n"));
    }

    [Test]
    public async Task Packages_are_binary_in_a_repository_that_takes_all_files_for_text()
    {
        Write("repository/.gitattributes", "* text eol=lf\n");
        string output = await RunAsync($"git init -q ..; {AddFeed}; git check-attr text quorum-packages/a.nupkg");
        Assert.That(output, Does.EndWith("text: unset\n"));
    }

    [Test]
    public async Task Attributes_that_the_user_has_given_the_packages_stay()
    {
        const string Attributes = "repository/service/quorum-packages/.gitattributes";
        Write(Attributes, "*.nupkg filter=lfs -text\n");
        await RunAsync(AddFeed);
        Assert.That(Read(Attributes), Is.EqualTo("*.nupkg filter=lfs -text\n"));
    }

    [Test]
    public async Task File_in_a_Windows_code_page_keeps_its_text()
    {
        const string Text = """<?xml version="1.0" encoding="windows-1252"?><!-- Zoë --><configuration />""";
        await File.WriteAllTextAsync($"{_root}/{Own}", Text, Encoding.Latin1);
        await RunAsync(AddFeed);
        Assert.That(Read(Own), Does.Contain("encoding=\"utf-8\"").And.Contain("Zoë").And.Contain("quorum-packages"));
    }

    [TestCase("Cli")]
    [TestCase("Gateway")]
    [Category(Lane.Rare)]
    public async Task Tool_installs_without_a_mapping_and_asks_no_other_feed(string tool)
    {
        string install = PackageFeed.Read($"src/Quorum.Managed.{tool}/README.md").Split('\n')
            .Single(static line => line.StartsWith("dotnet tool install", StringComparison.Ordinal));
        await RunAsync($"ln -s '{PackageFeed.Packages}' quorum-packages; {install}");
        Assert.That(_public.Requests, Is.Empty);
    }

    // As the recipe, but with the packages of this build.
    private Task<string> InstallAsync(string folder = ".") =>
        RunAsync($"(cd {folder}; {AddFeed}; cp '{PackageFeed.Packages}'/*.nupkg quorum-packages); {AddPackage}");

    private async Task AssertCloneRestoresAsync()
    {
        await RunAsync(
            """
            cd ..; dotnet new gitignore; git init; git add .
            git -c user.name=Test -c user.email=test@example.org -c commit.gpgsign=false commit -m Install
            cd ..; git clone repository clone; rm -rf repository cache
            dotnet restore clone/service -warnaserror
            """);
        Assert.That(
            Directory.GetDirectories($"{_root}/cache/packages").Select(Path.GetFileName),
            Is.SupersetOf(["quorum.managed", "quorum.managed.ipc", "public.lib", "company.lib"]));
        Assert.That(_public.Requests, Has.Some.Contains("public.lib"));
    }

    private Task<string> RunAsync(string script) => PackageFeed.RunAsync(
        "env", $"DOTNET_CLI_HOME={_root}/home", $"NUGET_PACKAGES={_root}/cache/packages",
        $"NUGET_HTTP_CACHE_PATH={_root}/cache/http",
        "bash", "-ec", $"cd \"$0\"; {script}", $"{_root}/repository/service");

    private void WriteProject(string references) => Write(
        "repository/service/service.csproj",
        $"""
        <Project Sdk="Microsoft.NET.Sdk">
          <PropertyGroup><TargetFramework>net11.0</TargetFramework></PropertyGroup>
          <ItemGroup>{references}</ItemGroup>
        </Project>
        """);

    private void Configure(string file, string sections) => Write(
        file,
        $"<configuration>{sections}</configuration>"
            .Replace("PUBLIC", $"{_public.Address}/index.json", StringComparison.Ordinal)
            .Replace("COMPANY", $"{_root}/company", StringComparison.Ordinal));

    private void Write(string file, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName($"{_root}/{file}")!);
        File.WriteAllText($"{_root}/{file}", text);
    }

    // With its byte order mark.
    private string Read(string file) => Encoding.UTF8.GetString(File.ReadAllBytes($"{_root}/{file}"));
}
