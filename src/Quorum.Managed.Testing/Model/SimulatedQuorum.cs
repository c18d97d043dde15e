using System.Globalization;
using Quorum.Managed.Ipc;

namespace Quorum.Managed.Testing;

/// <summary>
/// The options that decide which nodes of a <see cref="SimulatedCluster"/> are quorate, as in the <c>quorum</c> section
/// of corosync.conf. A new instance has corosync's defaults.
/// </summary>
/// <remarks>
/// This type is immutable. Its properties are named after the options in votequorum(5). Like corosync, the simulator
/// turns off an option that conflicts with the nodes' votes or with another option.
/// </remarks>
public sealed record SimulatedQuorum
{
    private const StringSplitOptions Trimmed =
        StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries;

    /// <summary>
    /// Whether a single vote is enough for quorum, so that either of two nodes keeps running without the other. After a
    /// network partition, <b>both</b> nodes are then quorate. Defaults to <see langword="false"/>.
    /// </summary>
    /// <remarks>
    /// The cluster must have exactly two nodes. If <see cref="AutoTieBreaker"/> is in effect, a single vote is enough
    /// only for the tie breaker node.
    /// </remarks>
    public bool TwoNode { get; init; }

    /// <summary>
    /// Whether a node must see all other nodes at the same time before it becomes quorate. Defaults to
    /// <see langword="null"/>, which turns this option on only if <see cref="TwoNode"/> is set.
    /// </summary>
    /// <remarks>
    /// A node waits in this way after it starts, and again after it has lost quorum. A node that joins nodes that are
    /// already quorate does not have to wait.
    /// </remarks>
    public bool? WaitForAll { get; init; }

    /// <summary>
    /// Whether a tie breaker node decides which side is quorate when a network partition splits the votes evenly. The
    /// side that has that node wins. <see cref="AutoTieBreakerNode"/> selects the node. Defaults to
    /// <see langword="false"/>. This option is ignored if the number of expected votes is odd.
    /// </summary>
    public bool AutoTieBreaker { get; init; }

    /// <summary>
    /// Selects the tie breaker node for <see cref="AutoTieBreaker"/>. If a network partition splits the votes evenly,
    /// the side with that node stays quorate. Use <c>lowest</c>, <c>highest</c>, or a list of node ids separated by
    /// spaces. Defaults to <see langword="null"/>, which means <c>lowest</c>.
    /// </summary>
    /// <remarks>
    /// <para>
    /// With <c>lowest</c> or <c>highest</c>, each node chooses the lowest or highest node id in the last membership in
    /// which it was quorate.
    /// </para>
    /// <para>
    /// With a list, each node chooses the first listed node that is in its current or previous membership. That
    /// membership need not have been quorate. As in corosync, the two sides of a partition can therefore choose
    /// different nodes, and <b>both</b> can be quorate.
    /// </para>
    /// </remarks>
    public string? AutoTieBreakerNode { get; init; }

    /// <summary>
    /// Whether the cluster lowers its expected votes after it has lost nodes, so that nodes can fail one after another
    /// while the rest stay quorate. Defaults to <see langword="false"/>.
    /// </summary>
    /// <remarks>
    /// The remaining nodes must stay quorate for <see cref="LastManStandingWindow"/>, without another membership
    /// change. Their votes then become the expected votes. This option works only if every node has exactly one vote.
    /// </remarks>
    public bool LastManStanding { get; init; }

    /// <summary>
    /// How long the remaining nodes must stay quorate after losing a node before <see cref="LastManStanding"/> lowers
    /// the expected votes. Defaults to 10 s. Must be greater than zero.
    /// </summary>
    public TimeSpan LastManStandingWindow { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Whether a node's votes are subtracted from the expected votes when the node shuts down cleanly. As in corosync
    /// 3.1.7, this does not lower the number of votes needed for quorum. Defaults to <see langword="false"/>.
    /// </summary>
    public bool AllowDownscale { get; init; }

    /// <summary>
    /// The cluster's quorum device, an outside arbiter that gives extra votes to one side of a network partition.
    /// Defaults to <see cref="SimulatedQuorumDevice.None"/>. A device cannot be combined with <see cref="TwoNode"/>,
    /// <see cref="AutoTieBreaker"/> or <see cref="LastManStanding"/>.
    /// </summary>
    /// <remarks>
    /// Every node can reach the simulated device. The device votes for the side with the most running nodes. If two
    /// sides are equally large, it chooses the side with the lowest node id. A device with a single vote does not vote
    /// for a side that has fewer than half of all nodes. See <c>algorithm</c> in corosync-qdevice(8).
    /// </remarks>
    public SimulatedQuorumDevice Device { get; init; }

    /// <summary>
    /// The clock that measures <see cref="LastManStandingWindow"/>. Defaults to <see cref="TimeProvider.System"/>.
    /// </summary>
    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;

    /// <summary>
    /// The total number of votes that the cluster expects from its nodes. Defaults to <see langword="null"/>, which
    /// means the sum of the nodes' votes. Must be between 1 and one billion.
    /// </summary>
    /// <remarks>
    /// If the members together have more votes than this number, they raise their expected votes to match.
    /// </remarks>
    public int? ExpectedVotes { get; init; }

    /// <summary>
    /// Whether the cluster remembers the highest number of votes that it has ever expected. An operator then cannot set
    /// a lower number with <c>corosync-quorumtool -e</c>. Defaults to <see langword="false"/>.
    /// <see cref="AllowDownscale"/> also turns this tracking on.
    /// </summary>
    public bool ExpectedVotesTracking { get; init; }

    /// <summary>Parses options that are written like the <c>quorum</c> section of corosync.conf.</summary>
    /// <param name="text">
    /// The whole section or some of its lines, as in a real file. You can use semicolons instead of line breaks, for
    /// example <c>auto_tie_breaker: 1; auto_tie_breaker_node: highest</c>.
    /// </param>
    /// <returns>
    /// The options. They include a quorum device if the text has a <c>device</c> section or an <c>algorithm</c> line.
    /// </returns>
    /// <exception cref="ArgumentNullException"><paramref name="text"/> is null.</exception>
    /// <exception cref="FormatException">
    /// The text has an option that the simulator does not support, or a value that is not valid. The message says what
    /// is expected.
    /// </exception>
    public static SimulatedQuorum Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        SimulatedQuorum quorum = new();
        int device = 0;
        foreach (string line in Lines(text))
        {
            string[] parts = line.Split(':', 2, StringSplitOptions.TrimEntries);
            string value = parts.Length == 2 ? parts[1] : "";
            if (line is [.., '{'])
            {
                // A section inside the device's section also belongs to the device.
                device = device > 0 || line.StartsWith("device", StringComparison.Ordinal) ? device + 1 : 0;
                quorum = device == 1 ? quorum with { Device = SimulatedQuorumDevice.FiftyFiftySplit } : quorum;
            }
            else if (line is "}")
            {
                device = Math.Max(0, device - 1);
            }
            else if (device == 0 || parts[0] is "algorithm" or "tie_breaker")
            {
                quorum = quorum.With(line, parts[0], value);
            }
        }

        return quorum;
    }

    // Returns the lines without comments, with each brace at the end of its line.
    private static IEnumerable<string> Lines(string text) => text
        .ReplaceLineEndings("\n")
        .Split('\n', Trimmed)
        .Where(static line => line[0] != '#')
        .SelectMany(static line => line
            .Replace("{", "{;", StringComparison.Ordinal)
            .Replace("}", ";};", StringComparison.Ordinal)
            .Split(';', Trimmed));

    private SimulatedQuorum With(string line, string name, string value) => name switch
    {
        "provider" when value is "corosync_votequorum" => this,
        "expected_votes" => this with { ExpectedVotes = Number(line, value) },
        "two_node" => this with { TwoNode = IsOn(line, value) },
        "wait_for_all" => this with { WaitForAll = IsOn(line, value) },
        "auto_tie_breaker" => this with { AutoTieBreaker = IsOn(line, value) },
        "auto_tie_breaker_node" when value.Length > 0 => this with { AutoTieBreakerNode = value },
        "last_man_standing" => this with { LastManStanding = IsOn(line, value) },
        "last_man_standing_window" => this with
        {
            LastManStandingWindow = TimeSpan.FromMilliseconds(Number(line, value)),
        },
        "algorithm" when value is "ffsplit" => this with { Device = SimulatedQuorumDevice.FiftyFiftySplit },
        "algorithm" when value is "lms" => this with { Device = SimulatedQuorumDevice.LastManStanding },
        "tie_breaker" when value is "lowest" => this,
        "tie_breaker" => throw new FormatException(
            $"'{Excerpt.Of(line)}': the simulator's quorum device has tie_breaker: lowest."),
        "allow_downscale" => this with { AllowDownscale = IsOn(line, value) },
        "expected_votes_tracking" => this with { ExpectedVotesTracking = IsOn(line, value) },
        _ => throw new FormatException(
            $"'{Excerpt.Of(line)}' is not an option; write two_node: 1, or expected_votes, wait_for_all, "
            + "auto_tie_breaker, auto_tie_breaker_node, last_man_standing, last_man_standing_window, allow_downscale, "
            + "and for a quorum device algorithm: ffsplit or lms."),
    };

    private static int Number(string line, string value) =>
        int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number > 0
            ? number
            : throw new FormatException($"'{Excerpt.Of(line)}': the value must be a number above 0.");

    private static bool IsOn(string line, string value) => value switch
    {
        "1" => true,
        "0" => false,
        _ => throw new FormatException($"'{Excerpt.Of(line)}': the value must be 1 or 0."),
    };
}

/// <summary>
/// The kinds of quorum device that a <see cref="SimulatedCluster"/> can have. A quorum device is an outside arbiter
/// that gives extra votes to one side of a network partition.
/// </summary>
public enum SimulatedQuorumDevice
{
    /// <summary>There is no quorum device.</summary>
    None = 0,

    /// <summary>
    /// A device with the algorithm <c>ffsplit</c>. It has one vote, which decides between two equal halves of the
    /// cluster.
    /// </summary>
    FiftyFiftySplit = 1,

    /// <summary>
    /// A device with the algorithm <c>lms</c>. Its number of votes is the number of nodes minus one, so that a single
    /// node can stay quorate.
    /// </summary>
    LastManStanding = 2,
}
