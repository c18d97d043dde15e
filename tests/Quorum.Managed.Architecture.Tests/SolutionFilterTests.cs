using System.Text.Json.Nodes;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>The solution filters load on Windows too.</summary>
public sealed class SolutionFilterTests
{
    private static IEnumerable<string> Filters => Directory.GetDirectories(Repository.Root).Append(Repository.Root)
        .SelectMany(static folder => Directory.GetFiles(folder, "*.slnf"))
        .Select(static path => Path.GetRelativePath(Repository.Root, path));

    // MSBuild on Linux accepts both separators. On Windows it compares the text, and fails with MSB5028.
    [TestCaseSource(nameof(Filters))]
    public void Filter_spells_each_project_as_the_solution_does(string filter)
    {
        string[] quoted = PackageFeed.Read("Quorum.Managed.sln").Split('"');
        string[] projects =
            [.. JsonNode.Parse(PackageFeed.Read(filter))!["solution"]!["projects"]!.AsArray().GetValues<string>()];
        Assert.That(projects, Is.Not.Empty);
        Assert.That(projects.Except(quoted), Is.Empty, "write backslashes, as the solution does");
    }
}
