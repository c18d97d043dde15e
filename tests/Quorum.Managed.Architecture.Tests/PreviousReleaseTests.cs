using System.Text.RegularExpressions;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>
/// The shared election, the comparison of faults and the upgrade of the packages start from FORMER in
/// tests/runner/harness.py.
/// With an older commit there, they would pass without trying the upgrade that users make.
/// </summary>
[Category(Lane.Rare)]
[Category(Lane.Former)]
public sealed partial class PreviousReleaseTests
{
    // A line of deploy/released.txt has a version, and the git tree of its folder src. A pre-release does not count.
    [Test]
    public async Task Harness_names_the_last_release_of_the_previous_minor_version()
    {
        string minor = new Version(Build.Version).ToString(2) + ".";
        string[] previous = File.ReadLines($"{Repository.Root}/deploy/released.txt")
            .Select(static line => line.Split(' '))
            .Last(line => !line[0].StartsWith(minor, StringComparison.Ordinal)
                && !line[0].Contains('-', StringComparison.Ordinal));
        string commit = Former().Match(PackageFeed.Read("tests/runner/harness.py")).Value;
        string sources = await PackageFeed.RunAsync("git", "-C", Repository.Root, "rev-parse", $"{commit}:src");
        Assert.That(
            sources.Trim(),
            Is.EqualTo(previous[1]),
            $"set FORMER in tests/runner/harness.py to the commit of {previous[0]}");
    }

    [GeneratedRegex(@"(?<=\nFORMER = ')\w+")]
    private static partial Regex Former();
}
