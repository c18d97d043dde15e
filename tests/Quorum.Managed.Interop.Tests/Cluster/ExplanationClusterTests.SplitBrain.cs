using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Cluster;

// Files that do not fit their cluster. Each quorate side hears of another one, each remedy works, and only one side
// has a lease or a leader. DividedCluster explains the steps.
public sealed partial class ExplanationClusterTests
{
    private const string TwoNode = "two_node: 1";
    private const string Safe = "problem all: none";
    private const string ThreeVotesForFirst = "edit 1: /name: node1/{n;n;s/1/3/}";

    private static IEnumerable<TestCaseData> Misfits =>
    [
        // two_node
        Story("1 1", TwoNode, Safe, "cut 1 | 2 = 1 2"),
        Story("2 1", Join(TwoNode, "wait_for_all: 0", "expected_votes: 1"), Safe, "cut 1 | 2 = 1 2"),
        Story(
            "1 1 1", TwoNode, "problem all: two_node", "cut 1 | 2 3 = 1 2 3", "cut 1 | 2 | 3 = 1 2 3", "heal = 1 2 3",
            "edit all: /two_node/d", "reload 1 = 1 2 3", "cut 1 | 2 3 = 2 3", Safe),
        Story(
            "1 1 1", TwoNode, "cut 1 | 2 3 = 1 2 3", "edit all: /two_node/d", "reload 1 = 2 3", "heal = 1 2 3",
            "problem 1: none", "problem 2 3: two_node"),
        Story("3 1 0", TwoNode, "problem all: two_node", "cut 1 | 2 3 = 1 2 3", "cut 1 | 2 | 3 = 1 2"),
        Story("1 1 1 1", TwoNode, "cut 1 | 2 3 4 = 1 2 3 4", "cut 1 | 2 | 3 4 = 1 2 3 4"),
        Story("1 1 1 1 1", Join(TwoNode, "wait_for_all: 0"), "cut 1 2 | 3 4 5 = 1 2 3 4 5"),
        Story("1 1 1 1", Join(TwoNode, Breaker), Safe, "cut 1 | 2 3 4 = 2 3 4"),

        // expected_votes
        Story("1 1", "expected_votes: 1", "problem all: expected_votes", "cut 1 | 2 = none", "restart 1 2 = 1 2"),
        Story(
            "1 1 1", "expected_votes: 1", "problem all: expected_votes", "cut 1 | 2 3 = 2 3", "reload 1 = 1 2 3",
            "heal = 1 2 3", "edit all: /expected_votes/d", "reload 1 = 1 2 3", "cut 1 | 2 3 = 2 3", "restart 1 = 2 3",
            Safe),
        Story("1 1 1", "expected_votes: 0", Safe, "cut 1 | 2 3 = 2 3", "restart 1 = 2 3"),
        Story("1 1 1", "expected_votes: 2", Safe, "cut 1 | 2 3 = 2 3", "restart 1 = 2 3"),
        Story("1 1 1", "expected_votes: 5", Safe, "cut 1 | 2 3 = none"),
        Story("2 1 1", "expected_votes: 3", "problem all: expected_votes", "cut 1 | 2 3 = none", "reload 1 2 = 1 2 3"),
        Story("1 1 1", Join("expected_votes: 1", Wait), "cut 1 | 2 3 = 2 3", "restart 1 = 1 2 3"),
        Story("1 1 1", Join("expected_votes: 1", Tracking), Safe, "cut 1 | 2 3 = 2 3", "restart 1 = 2 3"),
        Story("1 1 1", Join("expected_votes: 1", Downscale), Safe, "cut 1 | 2 3 = 2 3", "reload 1 = 2 3"),
        Story("1 1 1 1", Join("expected_votes: 3", Breaker), "cut 1 2 | 3 4 = 1 2", "reload 3 = 1 2 3 4"),
        Story("1 1 1 1", Join("expected_votes: 5", Breaker), Safe, "cut 1 2 | 3 4 = 1 2"),

        // auto_tie_breaker
        Story("1 1 1", Breaker, Safe, "cut 1 2 | 3 = 1 2", "cut 1 | 2 3 = 2 3"),
        Story(
            "1 1 1", Join(Breaker, Wait), "problem all: odd number", "cut 1 2 | 3 = 1 2", "cut 1 | 2 | 3 = 1",
            "heal = 1 2 3", "edit all: /auto_tie/d", "restart 1 2 3 = 1 2 3", Safe, "cut 1 2 | 3 = 1 2",
            "cut 1 | 2 | 3 = none"),
        Story("1 2", Join(Breaker, Wait), "problem all: odd number", "cut 1 | 2 = 1 2"),
        Story("1 1 1 1", Breaker, Safe, "cut 1 | 2 3 4 = 2 3 4", "cut 1 | 2 3 | 4 = 2 3", "cut 1 4 | 2 3 = 1 2 3"),
        Story("1 1 1 1", Listed, "problem all: several nodes", "cut 1 | 2 | 3 | 4 = none", "cut 1 4 | 2 3 = 1 2 3 4"),
        Story(
            "1 1", Listed, "problem all: several nodes", "cut 1 | 2 = 2", "restart 1 = 1 2", "heal = 1 2",
            "edit all: s/_node: 2 1/_node: 2/", "restart 1 2 = 1 2", Safe, "cut 1 | 2 = 2", "restart 1 = 2"),
        Story("1 1", Join(Breaker, "auto_tie_breaker_node: 2, 1"), Safe, "cut 1 | 2 = 2", "restart 1 = 2"),
        Story("1 1", Join(Breaker, "auto_tie_breaker_node: 2\t1"), "problem all: several nodes", "cut 1 | 2 = 2"),
        Story(
            "1 1", Join(Breaker, "auto_tie_breaker_node: 9 2 1"), "problem all: _node: 2'", "edit all: s/9 2 1/2/",
            "restart 1 2 = 1 2", Safe, "cut 1 | 2 = 2"),
        Story("1 1", Join(Listed, Wait), Safe, "cut 1 | 2 = 2", "restart 1 = 2"),
        Story("1 1", Breaker, Add("all", "auto_tie_breaker_node: highest"), "reload 1 = 1 2", "cut 1 | 2 = 1"),

        // last_man_standing
        Story(
            "1 1 1 1 1", Lms, "problem all: last_man_standing", "cut 1 2 3 | 4 5 = 1 2 3", "cut 1 2 | 3 | 4 5 = 1 2",
            "cut 1 2 | 3 4 5 = 1 2 3 4 5"),
        Story(
            "1 1 1 1 1", Join(Lms, Wait), Safe, "cut 1 2 3 | 4 5 = 1 2 3", "cut 1 2 | 3 | 4 5 = 1 2",
            "cut 1 2 | 3 4 5 = 1 2 3"),
        Story("1 1 1 1", Lms, "edit all: /last_man/d", "restart 1 2 3 4 = 1 2 3 4", Safe),
        Story("2 1 1 1", Lms, Safe, "cut 1 2 3 | 4 = 1 2 3", "cut 1 2 | 3 4 = 1 2"),
        Story("1 1 1", Join(Lms, Breaker, Wait), "cut 1 2 | 3 = 1 2", "cut 1 | 2 | 3 = 1", "cut 1 | 2 3 = 1 2"),

        // Votes, and a device
        Story(
            "200 200 200", "", "problem all: cannot count", "cut 1 | 2 3 = 1 2 3", "heal = 1 2 3",
            "edit all: s/votes: 200/votes: 1/", "reload 1 = 1 2 3", "cut 1 | 2 3 = 2 3", Safe),
        Story("1 1 1 1", "algorithm: ffsplit", Safe, "strand 1 2", "cut 1 2 | 3 4 = 3 4", "force 1 = 1 2 3? 4?"),
        Story(
            "1 1 1 1 1", Join("algorithm: ffsplit", "expected_votes: 3"), "problem all: expected_votes",
            "cut 1 2 | 3 4 5 = 3 4 5", "reload 1 = 1 2 3 4 5"),
        Story(
            "1 1 1", "algorithm: lms", Safe, "edit all: /model:/a votes: 1", "reload 1 = 1 2 3",
            "problem all: line 'votes'", "strand 2 3", "cut 1 | 2 3 = none", "reload 1 2 = 1 2 3"),
        Story(
            "1 1 1", "algorithm: lms", "edit all: /model:/a votes: 1", Add("all", "expected_votes: 4"),
            "reload 1 = 1 2 3", "strand 2 3", "cut 1 | 2 3 = none", "reload 1 2 = none", Safe),
        Story(
            "1 1 1", "algorithm: lms", "edit all: /model:/a votes: 2", "reload 1 = 1 2 3", "strand 2 3",
            "cut 1 | 2 3 = 1", "reload 1 2 = 1", Safe),
        Story(
            "1 1 1", "algorithm: lms", "edit all: /model:/a votes: 1", Add("all", "expected_votes: 3"),
            "restart 1 2 3 = 1 2 3", "problem all: line 'votes'", @"edit all: /^votes\|expected_votes/d",
            "reload 1 = 1 2 3", "strand 2 3", "cut 1 | 2 3 = 1", "reload 1 2 = 1", Safe),

        // One node's file differs
        Story("1 1 1", "", Add("1", TwoNode), "restart 1 = 1 2 3", "problem 1: two_node", "cut 1 | 2 3 = 1 2? 3?"),
        Story(
            "1 1 1", "", Add("1", "expected_votes: 1"), "restart 1 = 1 2 3", "problem 1: expected_votes",
            "cut 1 | 2 3 = 2 3", "restart 1 = 1 2? 3?"),
        Story(
            "1 1 1", "", ThreeVotesForFirst, "restart 1 = 1 2 3", "problem 2 3: node1 has 3 votes",
            "edit 1: s/votes: 3/votes: 1/", "reload 2 = 1 2 3", "cut 1 | 2 3 = 2 3", Safe),
    ];

    // Each side has the majority by its own file, and cannot see the other file.
    private static IEnumerable<TestCaseData> FilesWithTwoMajorities =>
    [
        Story(
            "1 1 1", "", ThreeVotesForFirst, "restart 1 = 1 2 3", "cut 1 | 2 3 = 1", "reload 2 = 1? 2 3", "two leases",
            "two leaders"),
        Story(
            "1 1", Breaker, Add("2", "auto_tie_breaker_node: highest"), "restart 2 = 1 2", "cut 1 | 2 = 1? 2?",
            "two leases"),
    ];

    [TestCaseSource(nameof(Misfits))]
    public async Task Each_quorate_side_is_told_of_the_other_and_only_one_acts(
        string votes, string quorum, string steps) =>
        Assert.That(await OverlapsAsync(votes, quorum, steps), Is.Empty);

    // A limit that docs/guarantees.md names. It also shows that the test above can see two sides that act.
    [TestCaseSource(nameof(FilesWithTwoMajorities))]
    public async Task Files_with_different_votes_or_tie_breakers_let_two_sides_act(
        string votes, string quorum, string steps) =>
        Assert.That(await OverlapsAsync(votes, quorum, steps), Is.Not.Empty);

    private static TestCaseData Story(string votes, string quorum, params string[] steps) =>
        new(votes, quorum, string.Join(", ", steps));

    private static string Add(string nodes, string option) => $"edit {nodes}: /provider:/a {option}";

    private static async Task<IReadOnlyCollection<string>> OverlapsAsync(string votes, string quorum, string steps)
    {
        // A lease is about as long as the token timeout, and has to last on a busy machine.
        await using CorosyncCluster cluster =
            await CorosyncCluster.StartAsync(OptionsOf(votes, quorum) with { Token = TimeSpan.FromSeconds(1.5) });
        await using Actors actors = new(cluster);
        DividedCluster divided = new(cluster, actors);
        foreach (string step in steps.Split(", "))
        {
            await divided.PlayAsync(step);
        }

        return actors.Overlaps;
    }
}
