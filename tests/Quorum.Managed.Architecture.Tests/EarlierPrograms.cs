using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>The programs in tests/compatibility, each of which was written for an earlier version.</summary>
internal static class EarlierPrograms
{
    /// <summary>The last output of a program whose checks have all held.</summary>
    public const string Success = "all right\n";

    private static readonly string Sources = Path.Combine(Repository.Root, "tests/compatibility");

    private static readonly string[] Packages = ["AspNetCore", "Hosting", "OpenTelemetry", "Testing"];

    /// <summary>The names of the programs' folders.</summary>
    public static IEnumerable<string> Versions =>
        Directory.GetDirectories(Sources).Where(static path => File.Exists(Path.Combine(path, "Program.cs")))
            .Select(static path => Path.GetFileName(path)!)
            .Where(static name => name != "faults")
            .Order(StringComparer.Ordinal);

    /// <summary>Builds all programs in a new folder, with the packages of a feed that have this version.</summary>
    public static async Task BuildAsync(string folder, string feed, string packageVersion)
    {
        foreach (string version in Versions)
        {
            string source = await File.ReadAllTextAsync(Path.Combine(Sources, version, "Program.cs"));
            await WriteProjectAsync(folder, version, PackageFeed.WithOwnElections(source), packageVersion);
        }

        await BuildProjectsAsync(folder, feed);
    }

    /// <summary>Writes the project of a program that has all libraries, in the packages of this version.</summary>
    public static async Task WriteProjectAsync(string folder, string name, string source, string packageVersion)
    {
        string project = Directory.CreateDirectory(Path.Combine(folder, name)).FullName;
        IEnumerable<string> references =
            Packages.Select(package => PackageFeed.Reference($"Quorum.Managed.{package}", packageVersion));
        await File.WriteAllTextAsync(Path.Combine(project, "Program.cs"), source);
        await File.WriteAllTextAsync(
            Path.Combine(project, $"Program-{name}.csproj"),
            $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net10.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
              </PropertyGroup>
              <ItemGroup>
                <FrameworkReference Include="Microsoft.AspNetCore.App" />
                <PackageReference Include="OpenTelemetry.Extensions.Hosting" Version="1.21.0" />
                {string.Concat(references)}
              </ItemGroup>
            </Project>
            """);
    }

    /// <summary>Builds the projects below a folder together, because each start of the build takes seconds.</summary>
    public static async Task BuildProjectsAsync(string folder, string feed)
    {
        await PackageFeed.WriteSourcesAsync(folder, feed);
        string solution = Path.Combine(folder, "All.slnx");
        IEnumerable<string> projects = Directory.GetFiles(folder, "*.csproj", SearchOption.AllDirectories)
            .Select(project => $"<Project Path=\"{Path.GetRelativePath(folder, project)}\" />");
        await File.WriteAllTextAsync(solution, $"<Solution>{string.Concat(projects)}</Solution>");
        await PackageFeed.RunAsync(PackageFeed.BuildOf(solution));
    }

    /// <summary>The assembly of a program that was built in this folder.</summary>
    public static string AssemblyOf(string folder, string name) =>
        Path.Combine(folder, name, $"bin/Release/net10.0/Program-{name}.dll");
}
