using System.IO.Enumeration;
using System.Text.RegularExpressions;
using NuGet.Configuration;

namespace AddFeed;

// The feeds that the projects in a folder use so far.
internal sealed partial class ProjectFeeds(string folder)
{
    private readonly ISettings _settings = Settings.LoadDefaultSettings(folder, null, new XPlatMachineWideSetting());

    // A mapping outside the repository, such as the user's own, does not count, because other clones lack it.
    public bool HasSharedMapping => MappingOf(_settings).Count > 0 && _settings.GetConfigFilePaths()
        .Where(path => FolderAndParents().Contains(Path.GetDirectoryName(path)))
        .Any(static path => MappingOf(Read(path)).Count > 0);

    public string? NameOf(string location) => SourcesOf(_settings)
        .FirstOrDefault(source => Path.TrimEndingDirectorySeparator(source.Source) == location)?.Name;

    // The feeds that the mapping names for a package. There are none without a mapping.
    public IEnumerable<string> LocationsOf(string package)
    {
        IReadOnlyList<string> names =
            PackageSourceMapping.GetPackageSourceMapping(_settings).GetConfiguredPackageSources(package);
        return SourcesOf(_settings)
            .Where(source => source.IsEnabled && names.Contains(source.Name, StringComparer.OrdinalIgnoreCase))
            .Select(static source => Path.TrimEndingDirectorySeparator(source.Source));
    }

    // The mapping that changes nothing. It has nuget.org even if this user has not, because other machines do.
    public IEnumerable<(string Feed, IEnumerable<string> Patterns)> PatternsInUse()
    {
        if (MappingOf(_settings) is { Count: > 0 } own)
        {
            return own.Select(static feed => (feed.Key, feed.Patterns.Select(static each => each.Pattern)));
        }

        return FilesBelow().Where(ConfigFile.HasItsName).Select(Read).Prepend(_settings)
            .SelectMany(SourcesOf).Select(static source => source.Name).Append("nuget.org")
            .Select(static name => (name, (IEnumerable<string>)["*"]));
    }

    // Such a feed has no name that a mapping could use in every clone.
    public void RefuseFeedsOfProjectFiles()
    {
        IEnumerable<string> imported = FolderAndParents()
            .Select(static parent => Path.Combine(parent, "Directory.Build.props"));
        foreach (string path in FilesBelow().Concat(imported).Where(IsProjectFile).Where(File.Exists))
        {
            if (FeedProperty().Match(File.ReadAllText(path)) is { Success: true } property)
            {
                throw new NuGetConfigurationException(
                    $"{path} names feeds in {property.Value}, and NuGet would no longer use them. Move them into "
                    + "nuget.config, and run this again. Nothing was changed.");
            }
        }
    }

    // Up to the root of the repository.
    public IEnumerable<string> FolderAndParents()
    {
        for (string? each = folder; each is not null; each = Path.GetDirectoryName(each))
        {
            yield return each;
            if (Directory.Exists(Path.Combine(each, ".git")))
            {
                break;
            }
        }
    }

    public FileSystemEnumerable<string> FilesBelow() =>
        new(folder, static (ref entry) => entry.ToFullPath(), new() { RecurseSubdirectories = true })
        {
            ShouldRecursePredicate = static (ref entry) => entry.FileName is not ("bin" or "obj" or "node_modules")
                && !entry.Attributes.HasFlag(FileAttributes.ReparsePoint),
        };

    private static bool IsProjectFile(string path) =>
        Path.GetExtension(path) is ".csproj" or ".fsproj" or ".vbproj" or ".props" or ".targets";

    private static ISettings Read(string path) =>
        Settings.LoadSpecificSettings(Path.GetDirectoryName(path)!, Path.GetFileName(path));

    private static IEnumerable<PackageSource> SourcesOf(ISettings settings) =>
        PackageSourceProvider.LoadPackageSources(settings);

    private static IReadOnlyList<PackageSourceMappingSourceItem> MappingOf(ISettings settings) =>
        new PackageSourceMappingProvider(settings).GetPackageSourceMappingItems();

    [GeneratedRegex(@"(?<=<)Restore(AdditionalProject)?Sources\b")]
    private static partial Regex FeedProperty();
}
