using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>The steps of the install work with the settings and the folders that users already have.</summary>
[Parallelizable]
[Category(Lane.Slow)]
public sealed class InstallStepsTests
{
    private const string MakeOrigin =
        """
        git init -q origin
        commit() { git -C origin add .; git -C origin -c user.name=test -c user.email=test@example.com commit -qm $1; }
        """;

    private string _folder = "";

    [SetUp]
    public void CreateFolder()
    {
        _folder = Directory.CreateTempSubdirectory("quorum-install-").FullName;
        Requirement.Check(Corosync.IsInstalled("git") ? null : "needs git", Assert.Ignore, Assert.Fail);
    }

    [TearDown]
    public void DeleteFolder() => Directory.Delete(_folder, recursive: true);

    // That is the default of Git for Windows, and a script with CR LF does not start.
    [Test]
    public Task Clone_with_autocrlf_has_the_same_bytes() => RunAsync(
        $"""
        {MakeOrigin}
        (cd "$1" && cp --parents .gitattributes deploy/*.sh deploy/released.txt deploy/pacemaker/leader "$0/origin")
        commit Work
        git clone -q -c core.autocrlf=true origin clone
        diff -rq origin/deploy clone/deploy
        """);

    [Test]
    public async Task Command_for_the_newest_release_also_finds_the_next_release()
    {
        string command = PackageFeed.Read("docs/install.md").Split('\n')
            .Single(static line => line.Contains("git checkout", StringComparison.Ordinal));
        string found = await RunAsync(
            $"""
            {MakeOrigin}
            mkdir origin/deploy
            for release in first second; do
                echo $release >>origin/deploy/released.txt; commit $release
                echo more >>origin/work; commit Work
                [ -d clone ] || git clone -q origin clone
                (cd clone; {command}; git log -1 --format=%s) 2>/dev/null
            done
            """);
        Assert.That(found.TrimEnd(), Is.EqualTo("first\nsecond"));
    }

    // An editor names the solution after the folder, and dotnet then does not know which file to build.
    [Test]
    [Category(Lane.Rare)]
    public Task Commands_of_the_Dockerfile_publish_a_project_beside_a_solution() => RunAsync(
        """
        dotnet new console --no-restore -n Billing -o .
        eval "$(sed -n 's/^RUN \(dotnet restore\)/\1/p' "$1/samples/Leader/Dockerfile")"
        dotnet new sln -n billing-service
        eval "$(sed -n 's/^RUN \(dotnet publish.*\) \/app$/\1 app/p' "$1/samples/Leader/Dockerfile")"
        test "$(stat -c %s app/Billing.dll)" -gt "$(stat -c %s obj/Release/*/*/Billing.dll)" # It is precompiled.
        """);

    // With a submodule, the options of a user's "dotnet publish" reach these projects, which target .NET Standard.
    [Test]
    public Task Project_of_the_analyzer_ignores_how_a_program_is_published(
        [Values("Analyzers", "CodeFixes")] string project) => RunAsync(
        $"""
        (cd "$1" && cp --parents *.props src/*.props src/*.targets src/Quorum.Managed.{project}/*.csproj "$0")
        QUORUM_CHECKS= dotnet build src/*/*.csproj -p:PublishAot=true -p:PublishTrimmed=true -p:PublishSingleFile=true
        """);

    // In a hook or a rebase, git's variables name the developer's own repository, which these scripts must not change.
    private Task<string> RunAsync(string script) => PackageFeed.RunAsync(
        "env", "-C", _folder, "bash", "-ec", "unset ${!GIT_@}; export GIT_CONFIG_GLOBAL=/dev/null\n" + script,
        _folder, Repository.Root);
}
