using NUnit.Framework.Interfaces;
using NUnit.Framework.Internal;

namespace Quorum.Managed;

/// <summary>
/// tests/runner/lanes.txt loses no test. Each test project compiles this file, and checks its own lanes.
/// </summary>
[Category(Lane.Quick)]
public sealed class LaneTests
{
    // With any other setting, a lane only repeats tests in other surroundings.
    private static readonly string[] Ordinary =
        ["-", "static", "gateway", "libquorum", "mutants", "planted", "musl", "disguised", "urgent", "alone"];

    private static readonly string Folder = Path.GetFullPath("../../../..", AppContext.BaseDirectory);

    [Test]
    public void Each_test_has_a_lane_and_each_lane_has_a_test()
    {
        Row[] table =
        [
            .. File.ReadAllText(Path.Combine(Folder, "runner/lanes.txt")).Replace("\\\n", "", StringComparison.Ordinal)
                .Split('\n').Where(static line => line is [not ('#' or '['), ..])
                .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
                .Select(static words => new Row(words[0], words[1], words[2].Split(','), words[3..])),
        ];
        Row[] own = Array.FindAll(table, static row => row.Assembly == typeof(LaneTests).Assembly.GetName().Name);

        // NUnit has loaded all tests of the assembly, including those that the filter of this run leaves out.
        ITest self = TestExecutionContext.CurrentContext.CurrentTest;
        ITest[] tests = [.. Leaves(WithParents(self).Last()).Where(test => test != self)];

        string[] problems =
        [
            .. Directory.GetDirectories(Folder, "*.Tests").Select(Path.GetFileName)
                .Where(project => !Array.Exists(table, row => row.IsInCi && row.Assembly == project))
                .Select(static project => $"{project} has no lane in the suite ci"),
            .. tests.Where(test => !Array.Exists(own, row => row.IsHomeOf(test)))
                .Select(static test => $"{test.FullName} has no lane"),
            .. own.Where(row => !Array.Exists(tests, row.Selects)).Select(static row => $"{row.Name} has no test"),
        ];
        Assert.That(
            problems, Is.Empty, "Change tests/runner/lanes.txt. The suite ci must have each test that is not Rare.");
    }

    private static IEnumerable<ITest> WithParents(ITest test) =>
        test.Parent is null ? [test] : WithParents(test.Parent).Prepend(test);

    private static IEnumerable<ITest> Leaves(ITest test) => test.IsSuite ? test.Tests.SelectMany(Leaves) : [test];

    private static bool Has(ITest test, string category) => WithParents(test).Any(
        any => any.Properties.ContainsKey("Category") && any.Properties["Category"].Contains(category));

    private sealed record Row(string Name, string Project, string[] With, string[] Words)
    {
        public string Assembly => Project == "Tests" ? "Quorum.Managed.Tests" : $"Quorum.Managed.{Project}.Tests";

        public bool IsInCi => Name.StartsWith("ci/", StringComparison.Ordinal);

        public bool Selects(ITest test) => Words.All(
            word => word.Split('|').Any(term => Has(test, term.TrimStart('!')) != term.StartsWith('!')));

        public bool IsHomeOf(ITest test) =>
            IsInCi != Has(test, Lane.Rare) && With.All(static setting => Ordinary.Contains(setting)) && Selects(test);
    }
}
