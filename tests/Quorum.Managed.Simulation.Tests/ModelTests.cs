using System.Diagnostics;

namespace Quorum.Managed.Simulation.Tests;

// Holds the model against real corosync: both go through the same faults, and must show the same on each node.
public sealed class ModelTests
{
    // In milliseconds. The recorder looks every 20 ms, and the timers of a real daemon are some milliseconds late.
    private const int Tolerance = 100;

    private static readonly Dictionary<string, List<Recording>> Played = [];

    private static IEnumerable<TestCaseData> Faults =>
        from file in new[] { "3-nodes-knet.txt", "5-nodes-knet.txt", "3-nodes-udpu.txt" }
        from recording in Recording.Parse(File.ReadLines(PathOf(file)))
        select new TestCaseData(file, recording.Fault);

    [TestCaseSource(nameof(Faults))]
    public void Model_shows_the_counters_and_rings_of_real_daemons(string file, string fault)
    {
        List<Change> real = ChangesOf(Recording.Parse(File.ReadLines(PathOf(file))), fault);
        List<Change> model = ChangesOf(Play(file), fault);

        string both = $"real:  {string.Join("; ", real)}\nmodel: {string.Join("; ", model)}";
        TestContext.Out.WriteLine(both);
        Assert.That(real, Is.Not.Empty);
        Assert.That(model.Select(static one => one.What), Is.EqualTo(real.Select(static one => one.What)), both);
        Assert.That(
            model.Select(static one => one.At), Is.EqualTo(real.Select(static one => one.At)).Within(Tolerance), both);
    }

    [Test]
    public void Model_shows_what_real_daemons_do_while_their_node_lists_change()
    {
        string file = PathOf("node-lists.txt");
        using Process program = Worker.StartProgram(ListStory.Argument, file);

        Assert.That(program.StandardOutput.ReadToEnd().TrimEnd().Split('\n'), Is.EqualTo(File.ReadAllLines(file)));
    }

    private static string PathOf(string file) => Path.Combine(AppContext.BaseDirectory, "Recordings", file);

    private static List<Recording> Play(string file)
    {
        if (!Played.TryGetValue(file, out List<Recording>? played))
        {
            using Process program = Worker.StartProgram(Recording.Argument, PathOf(file));
            Played[file] = played = Recording.Parse(program.StandardOutput.ReadToEnd().TrimEnd().Split('\n'));
        }

        return played;
    }

    // What each node shows from the last round of the token before the fault: each token or copy that it counts, when
    // it leaves the ring, its next ring, and the distance of the tokens in that ring.
    private static List<Change> ChangesOf(List<Recording> recordings, string fault)
    {
        Reading[][] nodes =
        [
            .. recordings.Single(one => one.Fault == fault).Readings
                .GroupBy(static one => one.Node).OrderBy(static one => one.Key).Select(static one => one.ToArray()),
        ];
        bool isClean = fault.StartsWith("stop", StringComparison.Ordinal);
        int zero = nodes.Min(node => isClean
            ? Array.Find(node, one => one.Gathers > node[0].Gathers)?.At ?? int.MaxValue
            : node.Last(one => one.Gathers == node[0].Gathers).At);
        return [.. nodes.SelectMany(node => ChangesOf(node, zero))];
    }

    private static IEnumerable<Change> ChangesOf(Reading[] node, int zero)
    {
        Reading first = node[0];
        foreach (Reading token in node.Where(one => one.Gathers == first.Gathers && one.At > zero + Tolerance))
        {
            yield return new Change($"node {first.Node} counts a token", token.At - zero);
        }

        if (Array.Find(node, one => one.Gathers > first.Gathers) is { } left)
        {
            yield return new Change($"node {first.Node} leaves the ring", left.At - zero);
        }

        if (Array.Find(node, one => one.Rings > first.Rings) is { } next)
        {
            yield return new Change($"node {first.Node} is in a ring of {next.Members}", next.At - zero);
            Reading[] idle = Array.FindAll(node, one => one.Gathers == next.Gathers && one.At > next.At + 300);
            if (idle is [var one, var two, ..])
            {
                yield return new Change($"node {first.Node} gets tokens at a distance of", two.At - one.At);
            }
        }
    }

    private sealed record Change(string What, int At)
    {
        public override string ToString() => $"{What} {At}";
    }
}
