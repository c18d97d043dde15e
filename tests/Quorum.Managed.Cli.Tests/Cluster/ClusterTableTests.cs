using System.Globalization;

namespace Quorum.Managed.Cli.Tests;

// The table on a terminal that is lower than the table.
public sealed class ClusterTableTests
{
    private const int Height = 24;

    [Test]
    public void Low_terminal_shows_the_bad_rows_first_and_says_how_many_are_hidden()
    {
        ClusterRow[] rows =
        [
            .. Enumerable.Range(1, 40).Select(static number => new ClusterRow(
                number.ToString(CultureInfo.InvariantCulture),
                [$"row {number}"],
                IsBad: number == 40,
                "{}")),
        ];
        string[] lines = Render(new ClusterTable(["NAME"], rows, "not known: all", IsWhole: true));
        Assert.That(lines, Has.Length.LessThan(Height));
        Assert.That(lines, Has.Some.Contains("row 40"));
        Assert.That(lines, Has.Some.Contains("not known: all"));
        int shown = lines.Count(static line => line.Contains("row ", StringComparison.Ordinal));
        Assert.That(lines[^1], Does.Contain($"{40 - shown} more rows").And.Contain("Ctrl-C ends"));
    }

    [Test]
    public void Table_that_fits_keeps_its_order_and_hides_nothing()
    {
        ClusterRow[] rows =
        [
            new("1", ["first"], IsBad: false, "{}"),
            new("2", ["second"], IsBad: true, "{}"),
        ];
        string[] lines = Render(new ClusterTable(["NAME"], rows, null, IsWhole: true));
        Assert.That(
            Array.FindIndex(lines, static line => line.Contains("first", StringComparison.Ordinal)),
            Is.LessThan(Array.FindIndex(lines, static line => line.Contains("second", StringComparison.Ordinal))));
        Assert.That(lines[^1], Does.Not.Contain("more rows"));
    }

    [TestCase(80, "10.0.0.1 -> 10.0.0.2", true)]
    [TestCase(50, "10.0.0.1", true)]
    [TestCase(20, "node1", false)]
    public void Narrow_terminal_cuts_texts_and_no_number(int width, string address, bool hasNumber)
    {
        ClusterRow row = new("1", ["node1", "10.0.0.1 -> 10.0.0.2", "connected", "1446"], IsBad: false, "{}");
        string[] lines = Render(new ClusterTable(["NODE", "ADDRESSES", "STATE", "MTU"], [row], null, IsWhole: true), width);
        Assert.That(lines, Has.All.Length.LessThanOrEqualTo(width));
        Assert.That(lines.Count(static line => line.Contains("node1", StringComparison.Ordinal)), Is.EqualTo(1));
        Assert.That(string.Join('\n', lines), Does.Contain(address));
        Assert.That(
            lines.Any(static line => line.Contains(" 1446 ", StringComparison.Ordinal)), Is.EqualTo(hasNumber));
    }

    [Test]
    public void Escape_in_a_heading_does_not_reach_the_terminal() =>
        Assert.That(Render(new ClusterTable(["a\u001b]0;x"], [], null, IsWhole: true)), Has.Some.Contains("a?]0;x"));

    private static string[] Render(ClusterTable table, int width = 80) => TerminalText
        .Render(table.Build(width, Height), width, Height, isPlain: true)
        .TrimEnd('\n').Split('\n');
}
