using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>The projects of the product form layers; a layer uses only what lies below it.</summary>
public sealed partial class LayerTests
{
    private const string Protocol = "Quorum.Managed.Protocol";
    private const string Ipc = "Quorum.Managed.Ipc";
    private const string Client = "Quorum.Managed";
    private const string Hosting = "Quorum.Managed.Hosting";
    private const string Testing = "Quorum.Managed.Testing";
    private const string Cli = "Quorum.Managed.Cli";
    private const string AspNetCore = "Quorum.Managed.AspNetCore";
    private const string OpenTelemetry = "Quorum.Managed.OpenTelemetry";
    private const string Gateway = "Quorum.Managed.Gateway";
    private const string Native = "Quorum.Managed.Native";
    private const string Programs = "Quorum.Managed.Programs";
    private const string Analyzers = "Quorum.Managed.Analyzers";
    private const string CodeFixes = "Quorum.Managed.CodeFixes";

    // The references that a project file may have. A compiled assembly may also use what those projects may reference.
    private static readonly Dictionary<string, string[]> Allowed = new()
    {
        [Protocol] = [],
        [Ipc] = [Protocol],
        [Client] = [Ipc, Protocol],
        [Hosting] = [Client],
        [Testing] = [Client, Ipc, Protocol],
        [AspNetCore] = [Client, Hosting],
        [OpenTelemetry] = [Client],
        [Programs] = [Client],
        [Cli] = [Client, Programs, Testing],
        [Gateway] = [Client, Programs],
        [Native] = [Client],
        [Analyzers] = [],
        [CodeFixes] = [],
    };

    private static IEnumerable<string> Projects =>
        Directory.GetDirectories(Path.Combine(Repository.Root, "src")).Select(path => Path.GetFileName(path)!);

    [Test]
    public void Every_project_under_src_has_its_place_in_the_layers() =>
        Assert.That(Projects, Is.SubsetOf(Allowed.Keys));

    [TestCaseSource(nameof(Projects))]
    public void Project_references_only_what_its_layer_may(string project)
    {
        // The client's package carries the analyzers, and the client does not use them.
        IEnumerable<string> references = ProjectFile(project).Descendants("ProjectReference")
            .Where(reference => (string?)reference.Attribute("ReferenceOutputAssembly") != "false")
            .Select(reference => reference.Attribute("Include")!.Value.Replace('\\', '/'))
            .Select(Path.GetFileNameWithoutExtension)!;
        Assert.That(references, Is.SubsetOf(Allowed[project]));
    }

    // A file that is linked into another project is a reference that no assembly shows.
    [TestCaseSource(nameof(Projects))]
    public void Project_compiles_no_file_of_another_project(string project)
    {
        IEnumerable<string> linked = ProjectFile(project).Descendants("Compile")
            .SelectMany(static item => ((string?)item.Attribute("Include") ?? "").Split(';'))
            .Where(static path => path.Contains("..", StringComparison.Ordinal) || path.Contains('$'));
        Assert.That(linked, Is.Empty);
    }

    [TestCaseSource(nameof(Projects))]
    public void Compiled_assembly_references_only_what_its_layer_may(string project)
    {
        IEnumerable<string> references =
            References(project).Where(name => name.StartsWith("Quorum.", StringComparison.Ordinal));
        Assert.That(references, Is.SubsetOf(Below(project)));
    }

    [Test]
    public void Protocol_has_no_package_and_does_no_io()
    {
        Assert.That(ProjectFile(Protocol).Descendants("PackageReference"), Is.Empty);
        Assert.That(References(Protocol), Has.None.AnyOf(
            "System.Net.Sockets", "System.IO.MemoryMappedFiles", "System.IO.Pipelines", "System.Threading.Channels"));
    }

    [TestCaseSource(nameof(Projects))]
    public void Only_libc_is_called_natively_and_only_by_the_transport_and_the_programs(string project)
    {
        using PEReader file = Open(project);
        MetadataReader metadata = file.GetMetadataReader();
        IEnumerable<string> imports = metadata.MethodDefinitions
            .Select(metadata.GetMethodDefinition)
            .Where(method => method.Attributes.HasFlag(MethodAttributes.PinvokeImpl))
            .Select(method => method.GetImport())
            .Select(import => metadata.GetString(metadata.GetModuleReference(import.Module).Name))
            .Distinct();
        Assert.That(imports, project is Ipc or Cli or Programs ? Is.EqualTo(new[] { "libc" }) : Is.Empty);
    }

    // Even the invariant culture loads ICU for its number format, and .NET ends the process if an image has no ICU.
    [TestCase(Protocol)]
    [TestCase(Ipc)]
    [TestCase(Client)]
    public void Client_asks_for_no_culture(string project)
    {
        using PEReader file = Open(project);
        MetadataReader metadata = file.GetMetadataReader();
        Assert.That(
            metadata.MemberReferences.Select(member => metadata.GetString(metadata.GetMemberReference(member).Name)),
            Has.None.AnyOf("get_InvariantCulture", "get_InvariantInfo", "get_CurrentCulture", "Invariant"),
            "use Invariant.Numbers or Invariant.Text");
    }

    [TestCaseSource(nameof(Projects))]
    public void Internals_are_visible_to_tests_and_to_the_layers_directly_above(string project)
    {
        string[] above = [.. Allowed.Where(other => other.Value.Contains(project)).Select(static other => other.Key)];
        IEnumerable<string> readers = ProjectFile(project).Descendants("InternalsVisibleTo")
            .Select(static reader => reader.Attribute("Include")!.Value)
            .Where(static name => !name.EndsWith("Tests", StringComparison.Ordinal)
                && name is not ("Quorum.Managed.Fuzz" or "Quorum.Managed.Benchmarks"))
            .Select(static name => name switch
            {
                "quorum" => Cli,
                "quorum-gateway" => Gateway,
                _ => name,
            });
        Assert.That(readers, Is.SubsetOf(above));
    }

    // These folders share an assembly and a namespace, so only their text shows who uses whom.
    [TestCase("Monitoring", "MonitorCore")]
    [TestCase("Acting", "IActingPeriod")]
    [TestCase("Leadership", "LeaderElectionOptions")]
    public void Connections_name_no_type_of_what_is_built_on_them(string folder, string example)
    {
        IEnumerable<string> connections = Repository.Sources($"src/{Client}/Connections")
            .Append(Path.Combine(Repository.Root, "src", Client, "QuorumConnection.cs"))
            .Append(Path.Combine(Repository.Root, "src", Client, "QuorumConnectionOptions.cs"));
        Assert.That(
            Uses(connections, folder, example), Is.Empty, "a connection knows nothing of monitors, work and leaders");
    }

    [Test]
    public void Monitoring_names_no_type_of_elections() =>
        Assert.That(Uses(Repository.Sources($"src/{Client}/Monitoring"), "Leadership", "ElectionRule"), Is.Empty);

    // Where these files name a type of the folder. example: one of those types, to show that they were found.
    private static IEnumerable<string> Uses(IEnumerable<string> files, string folder, string example)
    {
        HashSet<string> types =
        [
            .. Repository.Sources($"src/{Client}/{folder}")
                .SelectMany(static path => TypeDeclaration().Matches(File.ReadAllText(path)))
                .Select(static match => match.Groups["name"].Value),
        ];
        Assert.That(types, Does.Contain(example));
        return
            from path in files
            from word in CommentOrWord().Matches(File.ReadAllText(path))
            where types.Contains(word.Value)
            select $"{Path.GetFileName(path)} names {word.Value}";
    }

    [GeneratedRegex(
        @"^(public|internal) ([a-z]+ )*(class|struct|interface|enum|record) (?<name>[A-Z]\w*)",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000)]
    private static partial Regex TypeDeclaration();

    // A comment may send its reader to any type.
    [GeneratedRegex(@"//.*|\w+", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex CommentOrWord();

    private static IEnumerable<string> Below(string project) =>
        Allowed[project].Concat(Allowed[project].SelectMany(Below)).Distinct();

    private static XDocument ProjectFile(string project) =>
        XDocument.Load(Path.Combine(Repository.Root, "src", project, project + ".csproj"));

    private static List<string> References(string project)
    {
        using PEReader file = Open(project);
        MetadataReader metadata = file.GetMetadataReader();
        return
        [
            .. metadata.AssemblyReferences
                .Select(metadata.GetAssemblyReference)
                .Select(reference => metadata.GetString(reference.Name)),
        ];
    }

    // The project's build in the configuration of these tests.
    private static PEReader Open(string project)
    {
        string assembly = project switch { Cli => "quorum", Gateway => "quorum-gateway", _ => project };
        string framework = project is Analyzers or CodeFixes ? "netstandard2.0" : "net11.0";
        string folder = Path.Combine(Repository.Root, "src", project, "bin", Build.Configuration, framework);
        return new PEReader(File.OpenRead(Path.Combine(folder, assembly + ".dll")));
    }
}
