using System.ComponentModel;
using System.Diagnostics;
using NuGet.Configuration;

namespace AddFeed;

// Finds what would still keep a project, or another clone, from taking our packages from the feed that was added.
internal static class Warnings
{
    public static IEnumerable<string> Find(string config, string feed)
    {
        string folder = Path.GetDirectoryName(config)!;
        ProjectFeeds project = new(folder);
        foreach (string file in project.FilesBelow().Where(ConfigFile.HasItsName).Where(file => !Reaches(feed, file)))
        {
            yield return file == config
                ? $"{file} or a file above it disables {feed}, or maps Quorum.Managed to another feed too. "
                    + "Remove that entry."
                : $"{file} hides {feed} from its projects. If they need Quorum.Managed, run this for that folder too.";
        }

        IEnumerable<string> solutions = project.FolderAndParents().Skip(1)
            .SelectMany(static parent => Directory.EnumerateFiles(parent, "*.sln*", new EnumerationOptions()))
            .Where(static file => Path.GetExtension(file) is ".sln" or ".slnx");
        foreach (string solution in solutions.Where(file => !Reaches(feed, file)))
        {
            yield return $"the other projects of {solution} would ask other feeds for Quorum.Managed. "
                + "Run this for the solution's folder.";
        }

        if (IsIgnored(folder, Path.GetFileName(config)))
        {
            yield return $"git ignores {config}, so other clones would ask other feeds for Quorum.Managed. "
                + "Move any password out of that file, and add it with git add -f.";
        }

        if (IsIgnored(folder, $"{feed}/Quorum.Managed.nupkg"))
        {
            yield return $"git ignores {Path.Combine(folder, feed)}, so other clones cannot restore. "
                + "Add it with git add -f.";
        }
    }

    // Whether the projects beside a file take our packages from a folder of this name, and from nowhere else.
    private static bool Reaches(string feed, string file)
    {
        try
        {
            return new ProjectFeeds(Path.GetDirectoryName(file)!).LocationsOf("Quorum.Managed")
                .Select(Path.GetFileName).Distinct().SequenceEqual([feed]);
        }
        catch (NuGetConfigurationException)
        {
            // A restore cannot read these settings either.
            return false;
        }
    }

    private static bool IsIgnored(string folder, string path)
    {
        try
        {
            // Outside a repository, git prints an error that does not concern the user.
            ProcessStartInfo start = new("git", ["-C", folder, "check-ignore", "-q", path])
            {
                RedirectStandardError = true,
            };
            using Process git = Process.Start(start)!;
            _ = git.StandardError.ReadToEnd();
            git.WaitForExit();
            return git.ExitCode == 0;
        }
        catch (Win32Exception)
        {
            // git is not installed.
            return false;
        }
    }
}
