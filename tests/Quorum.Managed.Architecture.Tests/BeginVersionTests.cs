using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>What deploy/begin-version.sh does to a copy of this checkout that has just been released.</summary>
[Parallelizable]
[Category(Lane.Slow)]
public sealed class BeginVersionTests
{
    private const string Begin = "deploy/begin-version.sh";

    private static readonly Version Released = new(Build.Version);
    private static readonly string NextPatch = $"{Released.Major}.{Released.Minor}.{Released.Build + 1}";
    private static readonly string NextMinor = $"{Released.Major}.{Released.Minor + 1}.0";

    private string _copy = "";

    [SetUp]
    public async Task CopyAndRelease()
    {
        _copy = Directory.CreateTempSubdirectory("quorum begin-").FullName;
        Requirement.Check(Corosync.IsInstalled("git") ? null : "needs git", Assert.Ignore, Assert.Fail);
        await RunAsync(
            $"""
            (cd "$1" && cp --parents *.md *.props deploy/*.sh docs/*.md samples/*/*.csproj samples/*/*.md \
                src/*/*.json src/*/*.md tests/recipes/*.cs tests/runner/harness.py "$0")
            git init
            git config user.name test
            git config user.email test@example.com
            git add .
            git commit -m Work
            echo "0.0.1 0" >deploy/released.txt
            git add .
            git commit -m Older
            sed -i "s/^FORMER = .*/FORMER = '$(git rev-parse --short=8 HEAD)'  # 0.0.1, the previous release/" \
                tests/runner/harness.py
            echo "{Released} $(git rev-parse HEAD:src)" >>deploy/released.txt
            sed -i 's/(unreleased)/(2000-01-01)/' CHANGELOG.md
            git add .
            git commit -m Record
            """);
    }

    [TearDown]
    public void DeleteCopy() => Directory.Delete(_copy, recursive: true);

    [TestCase("echo more >>src/Quorum.Managed/README.md; git commit -am More")]
    [TestCase("echo more >>src/Quorum.Managed/README.md; git add .")]
    [TestCase("echo more >>src/Quorum.Managed/README.md")]
    [TestCase("touch src/Quorum.Managed/New.cs")]
    public async Task Check_of_a_changed_release_names_the_command_and_passes_after_it(string change)
    {
        CommandResult check = await TryAsync($"{change}; deploy/check-version.sh");
        Assert.That(check.ExitCode, Is.EqualTo(1));
        Assert.That(check.Error, Does.Contain(Begin));
        await RunAsync($"{Begin}; deploy/check-version.sh");
    }

    [TestCase("README.md")]
    [TestCase("src/Quorum.Managed/packages.lock.json")]
    public Task Check_of_a_release_passes_after_a_change_of_a_page_or_a_restore(string file) =>
        RunAsync($"echo >>{file}; deploy/check-version.sh");

    [Test]
    public async Task Every_reference_to_our_packages_gets_the_next_patch_version()
    {
        string references = await RunAsync(
            $"""
            {Begin} >/dev/null
            git grep -E 'Quorum\.Managed.*(--version |@|Version="|": "\[)[0-9]|[0-9]</QuorumVersion' ':!CHANGELOG.md'
            """);
        Assert.That(references.TrimEnd().Split('\n'), Has.All.Contain(NextPatch));
    }

    [Test]
    public async Task Changelog_gets_a_section_above_that_of_the_release() => Assert.That(
        await RunAsync($"{Begin} >/dev/null; grep -m 2 '^## ' CHANGELOG.md"),
        Does.StartWith($"## {NextPatch} (unreleased)\n## {Released}"));

    [Test]
    public Task Patch_version_leaves_the_compared_release_as_it_is() =>
        RunAsync($"{Begin}; git diff --exit-code tests/runner/harness.py");

    [Test]
    public async Task Minor_version_compares_with_the_release_and_not_with_a_later_pre_release()
    {
        string release = (await RunAsync("git rev-parse --short=8 HEAD")).Trim();
        await RunAsync($"echo '{NextPatch}-rc.1 0' >>deploy/released.txt; git commit -am Candidate");
        await RunAsync($"{Begin} {NextMinor}");
        Assert.That(
            await RunAsync("cat tests/runner/harness.py"), Does.Contain($"\nFORMER = '{release}'  # {Released},"));
    }

    [TestCase("README.md", "Quorum.Managed VERSION had a fault.")]
    [TestCase("CHANGELOG.md", "Install Quorum.Managed with --version VERSION first.")]
    [TestCase("samples/Web/Web.csproj", "<PackageReference Include=\"Other\" Version=\"VERSION\" />")]
    [TestCase("src/Quorum.Managed/packages.lock.json", "\"Other\": \"[VERSION, )\"")]
    public async Task Uncommitted_line_that_only_has_the_same_number_stays(string file, string pattern)
    {
        string line = pattern.Replace("VERSION", Build.Version, StringComparison.Ordinal);
        await File.AppendAllTextAsync(Path.Combine(_copy, file), "\n" + line);
        Assert.That(await RunAsync($"{Begin}; cat {file}"), Does.Contain(line));
    }

    [Test]
    public async Task Second_run_changes_nothing() => Assert.That(
        await RunAsync($"{Begin} {NextMinor}; git add .; {Begin}; git diff --exit-code"),
        Does.Contain($"{NextMinor} has already begun"));

    [Test]
    public Task Another_version_takes_the_place_of_one_that_is_not_released() =>
        RunAsync($"{Begin}; git add .; {Begin} {NextMinor}; {Begin} {NextPatch}; git diff --exit-code");

    [Test]
    public async Task Run_that_has_failed_is_completed_by_the_next()
    {
        await RunAsync($"{Begin}; git add .; git restore --source HEAD .");
        CommandResult failed = await TryAsync($"mv tests/runner away; {Begin}");
        Assert.That(failed.ExitCode, Is.EqualTo(1));
        Assert.That(failed.Error, Does.Contain("cannot change tests/runner/harness.py"));
        await RunAsync($"mv away tests/runner; {Begin}; git diff --exit-code");
    }

    [TestCase(Begin + " ''", "does not follow")]
    [TestCase(Begin + " 0.1.0", "does not follow")]
    [TestCase(Begin + " 0.93.0", "does not follow")]
    [TestCase(Begin + " --dry-run", "does not follow")]
    [TestCase(Begin + " 1 0", "give one version")]
    [TestCase("git reset --soft HEAD^; " + Begin, "is not committed")]
    [TestCase("git rev-parse HEAD >.git/shallow; " + Begin, "git fetch --unshallow")]
    [TestCase("GIT_DIR=missing " + Begin, "needs git, and a clone")]
    public async Task Mistake_is_refused_in_one_line_and_changes_nothing(string command, string message)
    {
        CommandResult result = await TryAsync(command);
        Assert.That(result.ExitCode, Is.EqualTo(1));
        Assert.That(result.Error.TrimEnd(), Does.Contain(message).And.Not.Contain("\n"));
        await RunAsync("git diff --exit-code");
    }

    private async Task<string> RunAsync(string script)
    {
        CommandResult result = await TryAsync(script);
        Assert.That(result.ExitCode, Is.Zero, $"{script}: {result.Output}{result.Error}");
        return result.Output;
    }

    // In a hook or a rebase, git's variables name the developer's own repository, which these scripts must not change.
    private Task<CommandResult> TryAsync(string script) => PackageFeed.EndAsync(
        "env", "-C", _copy, "bash", "-ec", "unset ${!GIT_@}; export GIT_CONFIG_GLOBAL=/dev/null\n" + script,
        _copy, Repository.Root);
}
