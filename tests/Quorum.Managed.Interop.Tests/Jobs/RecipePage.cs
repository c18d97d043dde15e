using System.Text.RegularExpressions;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Jobs;

/// <summary>What docs/recipes.md tells its readers to type.</summary>
internal static partial class RecipePage
{
    private static readonly string Text = File.ReadAllText(Path.Combine(Repository.Root, "docs/recipes.md"));

    /// <summary>The words of the command that stand before the user's program.</summary>
    public static string[] Exec =>
        [QuorumCli.Program, .. Between("\nquorum exec ", "dotnet ").Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Prepend("exec")];

    /// <summary>The options of the first node's gateway.</summary>
    public static string GatewayOptions => Between("GATEWAY_OPTIONS=", "\"");

    /// <summary>The variables that the recipes export, as NAME=VALUE.</summary>
    public static IEnumerable<string> Variables => Lines("export ").Distinct(StringComparer.Ordinal)
        .Select(static line => line["export ".Length..].Replace("'", "", StringComparison.Ordinal));

    /// <summary>The packages that the page adds to every project, except our own.</summary>
    public static IEnumerable<(string Name, string Version)> CommonPackages =>
        PackagesOf("Work").Where(static package => package.Version != "VERSION");

    /// <summary>The lines that begin with a text.</summary>
    public static IEnumerable<string> Lines(string start) =>
        Text.Split('\n').Where(line => line.StartsWith(start, StringComparison.Ordinal));

    /// <summary>The page's only inline code that begins with a text.</summary>
    public static string Code(string start) => start + Between($"`{start}", "`");

    /// <summary>The page's only block in a language.</summary>
    public static string Block(string language) => Between($"```{language}\n", "```");

    /// <summary>The packages that the page adds between the last heading and a program of tests/recipes.</summary>
    public static IEnumerable<(string Name, string Version)> PackagesOf(string program)
    {
        string before = Text[..Text.IndexOf($"<!-- tests/recipes/{program}.cs -->", StringComparison.Ordinal)];
        return AddedPackage().Matches(before[(before.LastIndexOf("\n#", StringComparison.Ordinal) + 1)..])
            .Select(static line => (line.Groups["name"].Value, line.Groups["version"].Value));
    }

    private static string Between(string start, string end)
    {
        string[] parts = Text.Split(start);
        Assert.That(parts, Has.Length.EqualTo(2), $"the page has this once: {start}");
        return parts[1].Split(end)[0];
    }

    [GeneratedRegex(@"dotnet add package (?<name>\S+) --version (?<version>\S+)", RegexOptions.ExplicitCapture)]
    private static partial Regex AddedPackage();
}
