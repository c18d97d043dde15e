using System.IO.Compression;
using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Xml.Linq;
using Microsoft.AspNetCore.Builder;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>The packages declare all that their assemblies need.</summary>
[Parallelizable]
[Category(Lane.Slow)]
public sealed class PackageContentTests
{
    // A package without files for our framework gives those of the one before.
    private static readonly string[] Frameworks = ["net11.0", "net10.0"];

    private static readonly string Unpacked = Path.Combine(PackageFeed.Folder, "unpacked");

    private static IEnumerable<string> Ids => PackageFeed.Ids;

    [OneTimeSetUp]
    public async Task Unpack()
    {
        await PackageFeed.PackAsync();
        foreach (string id in Ids)
        {
            await ZipFile.ExtractToDirectoryAsync(
                $"{PackageFeed.Packages}/{id}.{Build.Version}.nupkg", $"{Unpacked}/{id}");
        }
    }

    [TestCaseSource(nameof(Ids))]
    public void Each_referenced_assembly_comes_with_the_lowest_versions_that_the_package_allows(string id)
    {
        string folder = $"{Unpacked}/{id}";
        bool hasAspNetCore = Files(folder, "*.nuspec").Concat(Files(folder, "*.runtimeconfig.json"))
            .Any(static file => File.ReadAllText(file).Contains("Microsoft.AspNetCore.App", StringComparison.Ordinal));
        Type[] frameworks = hasAspNetCore ? [typeof(object), typeof(WebApplication)] : [typeof(object)];
        ILookup<string, string> provided = WithDependencies(folder).Distinct().SelectMany(AssembliesOf)
            .Concat(frameworks.SelectMany(
                static type => Files(Path.GetDirectoryName(type.Assembly.Location)!, "*.dll")))
            .ToLookup(static file => Path.GetFileNameWithoutExtension(file));

        AssemblyName[] needed = Read(
            AssembliesOf(folder),
            static reader =>
                reader.AssemblyReferences.Select(each => reader.GetAssemblyReference(each).GetAssemblyName()));
        Assert.That(needed, Is.Not.Empty);
        Assert.That(
            needed.Where(name =>
                !provided[name.Name!].Any(file => MetadataReader.GetAssemblyName(file).Version >= name.Version)),
            Is.Empty);
    }

    // One file that fits every framework makes NuGet accept the package for .NET 8, where it has no assembly.
    [TestCaseSource(nameof(Ids))]
    public void Package_has_no_file_that_lets_an_older_framework_restore_it(string id) => Assert.That(
        Files($"{Unpacked}/{id}", "*").Select(file => Path.GetRelativePath($"{Unpacked}/{id}", file)),
        Has.None.Match(@"^(lib|ref|build\w*|content\w*)/(?!net11\.0/)"));

    [Test]
    public void Static_linker_is_given_each_native_function_that_the_libraries_import()
    {
        string[] imported = Read(
            Ids.Select(static id => $"{Unpacked}/{id}/lib").Where(Directory.Exists).SelectMany(AssembliesOf),
            static reader =>
                from method in reader.MethodDefinitions
                let import = reader.GetMethodDefinition(method).GetImport()
                where !import.Name.IsNil
                let library = reader.GetModuleReference(import.Module)
                select $"{reader.GetString(library.Name)}!{reader.GetString(import.Name)}");
        IEnumerable<string> named = XDocument
            .Load($"{Unpacked}/Quorum.Managed.Ipc/buildTransitive/net11.0/Quorum.Managed.Ipc.targets")
            .Descendants("_QuorumManagedLibc")
            .SelectMany(static item => item.Attribute("Include")!.Value.Split(';'), static (_, name) => "libc!" + name);

        // A name is bound for the whole program, so a user's own import can rely on one that we no longer call.
        string[] kept = ["libc!getegid"];
        Assert.That(named, Is.EquivalentTo(imported.Union(kept)), "src/Quorum.Managed.Ipc/StaticExecutable.targets");
    }

    private static string[] Files(string folder, string pattern) =>
        Directory.GetFiles(folder, pattern, SearchOption.AllDirectories);

    // Without analyzers, which get their references from the compiler.
    private static IEnumerable<string> AssembliesOf(string package) => OfNearestFramework(
        Files(package, "*.dll"), static (file, name) => file.Contains($"/{name}/", StringComparison.Ordinal));

    private static T[] OfNearestFramework<T>(IEnumerable<T> all, Func<T, string, bool> isFor) =>
        Frameworks.Select(name => all.Where(each => isFor(each, name)).ToArray())
            .FirstOrDefault(static found => found.Length > 0, []);

    // The folders of a package and of those that it asks for, as far as this build has restored them.
    private static IEnumerable<string> WithDependencies(string package) =>
        OfNearestFramework(
                XDocument.Load(Files(package, "*.nuspec").Single()).Descendants(),
                static (group, name) => (string?)group.Attribute("targetFramework") == name)
            .Elements().Where(static each => each.Name.LocalName == "dependency")
            .Select(static each => FolderOf(each.Attribute("id")!.Value, each.Attribute("version")!.Value))
            .Where(Directory.Exists).SelectMany(WithDependencies).Append(package);

    private static string FolderOf(string id, string version) =>
        Ids.Contains(id) ? $"{Unpacked}/{id}" : $"{PackageFeed.Restored}/{id.ToLowerInvariant()}/{version}";

    private static T[] Read<T>(IEnumerable<string> assemblies, Func<MetadataReader, IEnumerable<T>> select)
    {
        List<T> found = [];
        foreach (string path in assemblies)
        {
            using PEReader assembly = new(File.OpenRead(path));
            found.AddRange(select(assembly.GetMetadataReader()));
        }

        return [.. found];
    }
}
