// Adds the feed FOLDER/quorum-packages to FOLDER/nuget.config, and maps our package names to that feed alone. Once any
// feed has a mapping, NuGet ignores the feeds that have none. So the first mapping must also name all other feeds.
// The exit code is 1 if the feed was not added, 3 if it was added with warnings, and 64 for a wrong argument.
using System.Text;
using System.Xml;
using System.Xml.Linq;
using AddFeed;
using NuGet.Configuration;

const string Feed = "quorum-packages";
if (args is not [string given])
{
    Console.Error.WriteLine(
        "usage: dotnet run --project deploy/AddFeed -- FOLDER    (the folder of your project or solution, in quotes)");
    return 64;
}

// A program on Windows gets "my service\" with a quote in place of the backslash. No name there has a quote.
given = OperatingSystem.IsWindows() ? given.TrimEnd('"') : given;
if (!Directory.Exists(given))
{
    Console.Error.WriteLine($"add-feed: \"{given}\" is not a folder. Give the folder of your project or solution.");
    return 64;
}

string folder = Path.TrimEndingDirectorySeparator(Path.GetFullPath(given));
string packages = Path.Combine(folder, Feed);
Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);
try
{
    ProjectFeeds feeds = new(folder);
    ConfigFile file = new(folder);
    if (!feeds.HasSharedMapping)
    {
        feeds.RefuseFeedsOfProjectFiles();
        file.Append(
            file.Section("packageSourceMapping"),
            new XComment(" NuGet uses only the feeds that are named here. If you add a feed, add it here too. "));
        foreach ((string name, IEnumerable<string> patterns) in feeds.PatternsInUse())
        {
            file.Map(name, patterns);
        }
    }

    string key = feeds.NameOf(packages) ?? Feed;
    file.AddSource(key, Feed);
    file.Map(key, ["Quorum.Managed", "Quorum.Managed.*"]);

    // The folder comes first, because a restore fails if a feed is missing.
    _ = Directory.CreateDirectory(packages);
    File.WriteAllText(
        Path.Combine(packages, ".gitignore"), "# Other clones need these packages to restore.\n!*.nupkg\n");

    // The user's own file may hand the packages to Git LFS.
    string attributes = Path.Combine(packages, ".gitattributes");
    if (!File.Exists(attributes))
    {
        File.WriteAllText(attributes, "# Converting line endings would damage these packages.\n*.nupkg binary\n");
    }

    file.Save();
    string[] warnings = [.. Warnings.Find(file.Location, Feed)];
    Console.WriteLine(warnings is []
        ? $"{file.Location} takes Quorum.Managed only from {Feed}."
        : $"{file.Location} has the feed {Feed}.");
    Console.WriteLine("If you add a feed later, or another machine has more, add them to its packageSourceMapping.");
    foreach (string warning in warnings)
    {
        Console.Error.WriteLine($"add-feed: warning: {warning}");
    }

    return warnings is [] ? 0 : 3;
}
catch (Exception e)
    when (e is NuGetConfigurationException or XmlException or IOException or UnauthorizedAccessException)
{
    Console.Error.WriteLine($"add-feed: {e.Message}");
    return 1;
}
