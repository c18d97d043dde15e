using System.IO.Compression;
using System.Reflection.Metadata;
using System.Security.Cryptography;
using System.Text.Json;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>What deploy/release.sh makes of the last commit, for one of the packages.</summary>
[Parallelizable]
[Category(Lane.Rare)]
public sealed class ReleaseTests
{
    private const string Id = "Quorum.Managed.Protocol";
    private const string Version = "9.8.7-test.1";
    private const string Url = "https://github.com/someone/quorum";

    // The kind of custom debug information that holds Source Link's map. Portable PDB specification.
    private static readonly Guid SourceLink = new("CC110556-A091-4D38-9FEC-25AB9A351A6A");

    private string _folder = null!;
    private string _source = null!;
    private string _trialOutput = null!;
    private string _output = null!;

    private string Release => Path.Combine(_folder, "release");

    // The last commit is copied first: the checkout of a developer may have changes. Then come a trial, the commands
    // that the trial prints, and the release.
    [OneTimeSetUp]
    public async Task MakeRelease()
    {
        _folder = Directory.CreateTempSubdirectory("quorum-release-").FullName;
        _source = Path.Combine(_folder, "source");
        await RunAsync("git", "clone", "--quiet", Repository.Root, _source);
        await File.AppendAllTextAsync(Path.Combine(_source, "CHANGELOG.md"), $"\n## {Version} (unreleased)\n");
        // The record is that of an older .NET SDK, as it is a month after each commit.
        await ChangeRecordAsync(_source, "Microsoft.NET.ILLink.Tasks");
        await RunAsync("git", "-C", _source, "config", "user.name", "test");
        await RunAsync("git", "-C", _source, "config", "user.email", "test@example.com");
        _trialOutput = await ReleaseAsync();
        IEnumerable<string> recording = _trialOutput.Split("put the version on record")[1].Split('\n')
            .Where(static line => line.StartsWith("    ", StringComparison.Ordinal));
        await RunAsync("env", "-C", _source, "sh", "-ec", string.Join('\n', recording));
        Directory.Delete(Release, recursive: true);
        _output = await ReleaseAsync();

        Task<string> ReleaseAsync() => RunAsync(
            "env", $"QUORUM_REPOSITORY_URL={Url}",
            "bash", Path.Combine(_source, "deploy/release.sh"), Version, Release, Id);
    }

    [OneTimeTearDown]
    public void Delete() => Directory.Delete(_folder, recursive: true);

    [Test]
    public async Task Source_link_leads_to_the_commit_and_to_the_sources_that_were_compiled()
    {
        string commit = (await RunAsync("git", "-C", _source, "rev-parse", "HEAD")).Trim();
        using ZipArchive symbols = ZipFile.OpenRead(Path.Combine(Release, $"{Id}.{Version}.snupkg"));
        using MemoryStream copy = new();
        await using (Stream stream = await symbols.Entries.Single(entry => entry.Name == Id + ".pdb").OpenAsync())
        {
            await stream.CopyToAsync(copy);
        }

        copy.Position = 0;
        using MetadataReaderProvider provider = MetadataReaderProvider.FromPortablePdbStream(copy);
        MetadataReader reader = provider.GetMetadataReader();
        CustomDebugInformation map = reader.CustomDebugInformation.Select(reader.GetCustomDebugInformation)
            .Single(each => reader.GetGuid(each.Kind) == SourceLink);
        JsonProperty link = JsonDocument.Parse(reader.GetBlobBytes(map.Value)).RootElement.GetProperty("documents")
            .EnumerateObject().Single();
        Assert.That(
            link.Value.GetString(),
            Is.EqualTo($"https://raw.githubusercontent.com/{new Uri(Url).AbsolutePath.Trim('/')}/{commit}/*"));

        string root = link.Name.TrimEnd('*');
        int found = 0;
        foreach (Document document in reader.Documents.Select(reader.GetDocument))
        {
            string name = reader.GetString(document.Name);
            string file = Path.Combine(_source, name[root.Length..]);
            if (name.StartsWith(root, StringComparison.Ordinal) && !name.Contains("/obj/", StringComparison.Ordinal))
            {
                found++;
                byte[] hash = SHA256.HashData(await File.ReadAllBytesAsync(file));
                Assert.That(reader.GetBlobBytes(document.Hash), Is.EqualTo(hash), name);
            }
        }

        Assert.That(found, Is.GreaterThan(10));
    }

    [Test]
    public void Package_has_the_version_and_the_address_of_the_release()
    {
        using ZipArchive package = ZipFile.OpenRead(Path.Combine(Release, $"{Id}.{Version}.nupkg"));
        using StreamReader nuspec = new(package.GetEntry(Id + ".nuspec")!.Open());
        string text = nuspec.ReadToEnd();
        Assert.That(text, Does.Contain($"<version>{Version}</version>").And.Contain($"<projectUrl>{Url}</projectUrl>"));
        Assert.That(Read("README.md"), Does.Contain($"]({Url}/blob/v{Version}/protocol-docs/README.md)"));
        Assert.That(
            Read($"lib/net11.0/{Id}.xml"),
            Does.Contain($"<see href=\"{Url}/blob/v{Version}/protocol-docs/"), "links of comments");

        string Read(string name)
        {
            using StreamReader reader = new(package.GetEntry(name)!.Open());
            return reader.ReadToEnd();
        }
    }

    [Test]
    public void Bill_of_materials_names_the_package_and_its_version()
    {
        JsonElement component = JsonElement.Parse(File.ReadAllText(Path.Combine(Release, $"{Id}.{Version}.cdx.json")))
            .GetProperty("metadata").GetProperty("component");
        Assert.That(component.GetProperty("name").GetString(), Is.EqualTo(Id));
        Assert.That(component.GetProperty("version").GetString(), Is.EqualTo(Version));
    }

    // The packages link to the release notes at this tag.
    [Test]
    public async Task Commands_that_tag_the_commit_are_printed()
    {
        string commit = (await RunAsync("git", "-C", _source, "rev-parse", "HEAD")).Trim();
        Assert.That(_output, Does.Match($"git tag -a v{Version} [^\n]*{commit}"));
        Assert.That(_output, Does.Contain($"git push {Url}.git v{Version}"));
        Assert.That(_output, Does.Contain("Two builds gave the same bytes"));
    }

    [Test]
    public void Version_is_not_tagged_before_it_is_on_record_and_is_not_recorded_twice()
    {
        Assert.That(_trialOutput, Does.Contain("This was a trial").And.Not.Contain("git tag"));
        Assert.That(_output, Does.Not.Contain("released.txt"));
    }

    [Test]
    public async Task Commands_of_the_trial_date_the_version_and_keep_other_sources_from_getting_it()
    {
        string source = Path.Combine(_folder, "changed");
        await RunAsync("git", "clone", "--quiet", _source, source);
        Assert.That(
            await File.ReadAllLinesAsync(Path.Combine(source, "CHANGELOG.md")),
            Has.One.Match($@"^## {Version} \(\d{{4}}-\d\d-\d\d\)$"));
        await File.AppendAllTextAsync(Path.Combine(source, "src", Id, "README.md"), "One more line.\n");
        await CommitAsync(source);
        CommandResult result = await TryAsync(Path.Combine(source, "deploy/check-version.sh"), Version);
        Assert.That(result.ExitCode, Is.EqualTo(1));
        Assert.That(result.Error, Does.Contain($"{Version} was released with other sources"));
    }

    [Test]
    public async Task Checksums_are_right()
    {
        string output = await RunAsync("bash", "-c", $"cd '{Release}' && sha256sum --check SHA256SUMS");
        Assert.That(output.Split(": OK"), Has.Length.EqualTo(4), output);
    }

    [TestCase("1.2", "give a version")]
    [TestCase("v1.2.3", "give a version")]
    [TestCase("", "give a version")]
    [TestCase("0.1.0", "0.1.0 was released with other sources")]
    [TestCase("9.8.7", "CHANGELOG.md has no section '## 9.8.7': write it there")]
    public async Task Wrong_version_is_refused_before_anything_is_built(string version, string message)
    {
        string target = Path.Combine(_folder, "refused");
        await using NodeProcess process = NodeProcess.Start(
            ["bash", Path.Combine(_source, "deploy/release.sh"), version, target]);
        CommandResult result = await process.WaitAsync(Wait.BuildBound);
        Assert.That(result.ExitCode, Is.EqualTo(1));
        Assert.That(result.Error, Does.Contain(message));
        Assert.That(Directory.Exists(target), Is.False);
    }

    [Test]
    public async Task New_api_is_put_on_record_before_anything_is_built()
    {
        string source = Path.Combine(_folder, "api");
        await RunAsync("git", "clone", "--quiet", _source, source);
        string shipped = Path.Combine(source, "src", Id, "PublicAPI.Shipped.txt");
        string unshipped = Path.Combine(source, "src", Id, "PublicAPI.Unshipped.txt");
        await File.WriteAllLinesAsync(shipped, ["#nullable enable", "Gone", "Old"]);
        await File.WriteAllLinesAsync(unshipped, ["#nullable enable", "New", "*REMOVED*Gone"]);
        await File.AppendAllTextAsync(Path.Combine(source, "CHANGELOG.md"), "\n## 9.8.7\n");
        await CommitAsync(source);
        string target = Path.Combine(_folder, "refused");
        CommandResult result = await TryAsync("bash", Path.Combine(source, "deploy/release.sh"), "9.8.7", target);
        Assert.That((result.ExitCode, Directory.Exists(target)), Is.EqualTo((1, false)));
        Assert.That(result.Error, Does.Contain("moved to PublicAPI.Shipped.txt"));
        Assert.That(await File.ReadAllLinesAsync(shipped), Is.EqualTo(["#nullable enable", "New", "Old"]));
        Assert.That(await File.ReadAllLinesAsync(unshipped), Is.EqualTo(["#nullable enable"]));
    }

    [Test]
    public async Task Other_package_than_the_one_on_record_is_refused()
    {
        string source = Path.Combine(_folder, "stale");
        await RunAsync("git", "clone", "--quiet", _source, source);
        // Otherwise the change of src would be refused first.
        await File.WriteAllTextAsync(Path.Combine(source, "deploy/released.txt"), "");
        await ChangeRecordAsync(source, "Meziantou.Analyzer");
        CommandResult result = await TryAsync(
            "bash", Path.Combine(source, "deploy/release.sh"), Version, Path.Combine(_folder, "of-stale"), Id);
        Assert.That(result.ExitCode, Is.EqualTo(1));
        Assert.That(result.Error, Does.Contain("packages.lock.json does not have the packages that would be used"));
        Assert.That(Directory.GetFileSystemEntries(_folder, "of-stale*"), Is.Empty, "a failed release leaves nothing");
    }

    [Test]
    public async Task Folder_that_has_files_is_refused()
    {
        CommandResult result = await TryAsync("bash", Path.Combine(_source, "deploy/release.sh"), Version, Release, Id);
        Assert.That(result.ExitCode, Is.EqualTo(1));
        Assert.That(result.Error, Does.Contain("is not an empty folder"));
    }

    [TestCase("cd \"$0\"", "is the current folder")]
    [TestCase("mount -t tmpfs none \"$0\"", "is a mount point")]
    [TestCase("mount --bind \"$0\" \"$0\"", "is a mount point")]
    public async Task Empty_folder_that_cannot_be_replaced_is_refused_before_anything_is_built(
        string preparation, string message)
    {
        string[] withOwnMounts = ["unshare", "--map-root-user", "--mount"];
        CommandResult trial = await TryAsync([.. withOwnMounts, "true"]);
        Requirement.Check(trial.ExitCode == 0 ? null : trial.Error, Assert.Ignore, Assert.Fail);
        string target = Directory.CreateDirectory(Path.Combine(_folder, "volume")).FullName;
        CommandResult result = await TryAsync(
        [
            .. withOwnMounts, "sh", "-c", preparation + " && exec \"$@\"", target,
            "env", await StandInAsync("dotnet", "exit 1"),
            Path.Combine(_source, "deploy/release.sh"), Version, target, Id,
        ]);
        Assert.That(result.ExitCode, Is.EqualTo(1));
        Assert.That(result.Error, Does.Contain(message).And.Contain($"such as {target}/release"));
    }

    // The stand-in packs by copying the fixture's package. Meanwhile it puts something into the target.
    [Test]
    public async Task Finished_files_are_kept_if_they_cannot_be_put_in_place()
    {
        string target = Path.Combine(_folder, "taken");
        string path = await StandInAsync(
            "dotnet",
            $"""
            [ $1 = pack ] || exit 0
            while [ "$1" != -o ]; do shift; done
            cp '{Release}'/*.nupkg "$2" && mkdir -p '{target}/other'
            """);
        CommandResult result =
            await TryAsync("env", path, Path.Combine(_source, "deploy/release.sh"), Version, target, Id);
        Assert.That(result.ExitCode, Is.EqualTo(1));
        Assert.That(result.Error, Does.Contain("They are in "));
        string kept = result.Error.Split("They are in ")[1].Trim();
        Assert.That(
            await RunAsync("env", "-C", kept, "sha256sum", "--check", "SHA256SUMS"), Does.Contain(".nupkg: OK"));
    }

    // The stand-in packs nothing in the first build, and fails in the second, whose other output is discarded.
    [Test]
    public async Task Each_step_is_printed_before_it_runs()
    {
        string path = await StandInAsync("dotnet", "case $1$PWD in pack*/another/folder) exit 1; esac");
        CommandResult result = await TryAsync(
            "env", path, Path.Combine(_source, "deploy/release.sh"), Version, Path.Combine(_folder, "refused"), Id);
        Assert.That(
            result.Error,
            Does.Match("(?s)restoring the tools.*build 1 of 2: making the NuGet.*build 2 of 2: making the NuGet")
                .And.Not.Contain("comparing"));
    }

    [Test]
    public async Task Tool_that_cannot_be_restored_stops_a_release_before_anything_is_built()
    {
        string calls = Path.Combine(_folder, "calls");
        string path = await StandInAsync("dotnet", $"echo $1 >>'{calls}'; [ $1 != tool ]");
        string target = Path.Combine(_folder, "refused");
        CommandResult result =
            await TryAsync("env", path, Path.Combine(_source, "deploy/release.sh"), Version, target, Id);
        Assert.That((result.ExitCode, Directory.Exists(target)), Is.EqualTo((1, false)));
        Assert.That(result.Error, Does.Contain("cannot be restored. Is NuGet reachable?"));
        Assert.That(await File.ReadAllLinesAsync(calls), Is.EqualTo(["tool"]));
    }

    // The stand-in for GitHub keeps a release in a folder, and fails once in the middle of an upload.
    [Test]
    public async Task Attaching_can_be_repeated_after_a_failure_and_never_changes_a_published_release()
    {
        string hub = Path.Combine(_folder, "hub");
        string path = await StandInAsync(
            "gh",
            $$"""
            set -e
            case $2 in
            create) mkdir '{{hub}}' '{{hub}}/files'; echo "$*" >'{{hub}}/made'; echo true >'{{hub}}/draft' ;;
            view) cat '{{hub}}/draft' ;;
            upload) shift 4; cp "$1" '{{hub}}/files'; mkdir '{{hub}}/failed' && exit 1; cp "$@" '{{hub}}/files' ;;
            download) mkdir -p "$5"; cp '{{hub}}'/files/* "$5" ;;
            edit) echo false >'{{hub}}/draft' ;;
            esac
            """);
        string[] attach = ["env", path, Path.Combine(_source, "deploy/attach.sh"), "v" + Version];
        string published = Path.Combine(_folder, "published");
        Assert.That((await TryAsync([.. attach, Release, published])).ExitCode, Is.Not.Zero);
        Assert.That(await File.ReadAllTextAsync(hub + "/draft"), Is.EqualTo("true\n"));
        await RunAsync([.. attach, Release, published]);
        Assert.That(await File.ReadAllTextAsync(hub + "/draft"), Is.EqualTo("false\n"));
        Assert.That(await File.ReadAllTextAsync(hub + "/made"), Does.Contain("--prerelease=true"));

        string later = Directory.CreateDirectory(Path.Combine(_folder, "later")).FullName;
        await RunAsync("bash", "-c", $"cd '{later}' && echo other >{Id}.{Version}.nupkg && sha256sum *g >SHA256SUMS");
        await RunAsync([.. attach, later, published]);
        await RunAsync("diff", "-r", Release, published);
    }

    // Puts another version of a package on record, and commits all changes.
    private static async Task ChangeRecordAsync(string source, string package)
    {
        await RunAsync(
            "sed", "-i", "-E", $"/\"{package}\": [{{]/,/[}}]/ s/[0-9]+\\.[0-9]+\\.[0-9]+/1.0.0/",
            Path.Combine(source, "src", Id, "packages.lock.json"));
        await CommitAsync(source);
    }

    private static Task<string> CommitAsync(string source) => RunAsync(
        "git", "-C", source, "-c", "user.name=test", "-c", "user.email=test@example.com",
        "commit", "--quiet", "--all", "--message", "Release");

    // Returns the setting of PATH with which the stand-in is found.
    private async Task<string> StandInAsync(string program, string script)
    {
        string folder = Directory.CreateDirectory(Path.Combine(_folder, "stand-in-" + program)).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, program), $"#!/bin/sh\n{script}\n");
        await RunAsync("chmod", "+x", Path.Combine(folder, program));
        return $"PATH={folder}:{Environment.GetEnvironmentVariable("PATH")}";
    }

    private static async Task<string> RunAsync(params string[] command)
    {
        CommandResult result = await TryAsync(command);
        Assert.That(result.ExitCode, Is.Zero, $"{string.Join(' ', command)}: {result.Output}{result.Error}");
        return result.Output;
    }

    private static async Task<CommandResult> TryAsync(params string[] command)
    {
        // The build that these tests belong to has run the analyzers.
        await using NodeProcess process =
            NodeProcess.Start(command, [new("RunAnalyzers", "false")]);
        process.CloseInput();
        return await process.WaitAsync(Wait.BuildBound);
    }
}
