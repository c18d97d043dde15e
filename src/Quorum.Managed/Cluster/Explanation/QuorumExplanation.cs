using Quorum.Managed.Protocol;

namespace Quorum.Managed;

/// <summary>
/// Why the nodes of a <see cref="ClusterView"/> are quorate or not, what brings quorum back, and which nodes may leave.
/// Immutable.
/// </summary>
/// <remarks>
/// Use it to inform people and to plan work. Whether a workload may run now is a question for
/// <see cref="QuorumMonitor"/>. If an option of votequorum or a quorum device leaves the answer open, it is unknown
/// here too, and never a yes. Source: votequorum(5); protocol-docs/daemon-behaviour.md, "Who is quorate".
/// </remarks>
public sealed class QuorumExplanation
{
    private readonly ClusterView _view;
    private readonly VoteCount? _count;
    private readonly VoteRule? _rule;

    internal QuorumExplanation(ClusterView view)
    {
        _view = view;
        _count = VoteCount.Of(view, out string? doubt);
        if (_count is null)
        {
            Text = Summary = doubt!;
            return;
        }

        _rule = new VoteRule(_count);
        ExplanationText text = new(_count, _rule);
        IReadOnlyList<IReadOnlyList<ClusterNode>> ways = _rule.WaysBack();
        VotesToSpare = int.CreateSaturating(_count.ToSpare);
        Absent = [.. _count.Absent.Select(static node => node.Id)];
        WaysBack = [.. ways.Select(static way => NodeList.Create([.. way.Select(static node => node.Id).Order()]))];
        IsExclusive = _count.IsExclusive;
        Device = text.Device();
        string? otherSide = OtherSide.WhyQuorate(_count, _rule);
        CanBeSplit = otherSide is not null;
        Summary = _count.IsQuorate ? text.Quorate(otherSide) : text.Inquorate(ways);
        Text = string.Join(' ', [Summary, .. _count.UnsafeSettings.Select(static setting => setting.Text)]);
        Remedy = _count.IsQuorate ? null : Isolation.Of(view) ?? text.Remedy();
    }

    /// <summary>
    /// How many votes can go before quorum is lost. A negative number means that there is no quorum, and says how many
    /// votes are missing. <see langword="null"/> when the votes are not known.
    /// </summary>
    public int? VotesToSpare { get; }

    /// <summary>The configured nodes that are not members.</summary>
    public NodeList Absent { get; }

    /// <summary>
    /// Which absent nodes bring quorum back when they return. Each entry is a smallest set that is enough. The smallest
    /// sets come first, and at most 32 are listed. Empty while there is quorum, and when no return would be enough.
    /// </summary>
    public IReadOnlyList<NodeList> WaysBack { get; } = [];

    /// <summary>
    /// Whether the members have the majority of corosync.conf's votes, as <see cref="QuorumSnapshot.IsExclusive"/>.
    /// <see langword="null"/> without quorum, and when corosync.conf's votes are not known.
    /// </summary>
    /// <remarks>
    /// Only one side is exclusive, but an option such as <c>two_node</c> can keep another side quorate beside it.
    /// <see cref="Text"/> then says so.
    /// </remarks>
    public bool? IsExclusive { get; }

    /// <summary>What the quorum device does, in a sentence; <see langword="null"/> without a device.</summary>
    public string? Device { get; }

    /// <summary>
    /// All of it in a few sentences, for example <c>1 of 3 votes, 1 short. node2 and node3 are absent; either one
    /// brings quorum back.</c> It also names each setting that allows a split brain, and says how to remove it.
    /// </summary>
    public string Text { get; }

    /// <summary>
    /// The command of corosync that gives quorum to these nodes without the others, with the condition under which it
    /// is safe. <see langword="null"/> if no command helps, and beside a quorum device, whose vote the other side may
    /// have. This library never runs it.
    /// </summary>
    /// <remarks>
    /// If this node can see why it is alone, such as its own address, the absent nodes are probably running. The text
    /// then names that reason and what to check, and warns against forcing quorum.
    /// </remarks>
    public string? Remedy { get; }

    // The text without the unsafe settings, for a report that lists those as problems.
    internal string Summary { get; }

    // Whether this side is quorate, and another side can be quorate too.
    internal bool CanBeSplit { get; }

    // Whether there are votes enough, and only wait_for_all keeps this side from quorum.
    internal bool IsWaitingAlone => _count is { Waits: true } count && count.Total >= count.Needed;

    /// <summary>Whether the other members stay quorate when these nodes leave.</summary>
    /// <param name="nodes">Nodes of the view. Those that are absent already change nothing.</param>
    /// <returns>The answer, with its reason.</returns>
    /// <exception cref="ArgumentNullException"><paramref name="nodes"/> is null.</exception>
    /// <exception cref="ArgumentException">A node is not in the view.</exception>
    public QuorumForecast Without(IEnumerable<NodeId> nodes)
    {
        ArgumentNullException.ThrowIfNull(nodes);
        HashSet<NodeId> named = [.. nodes];
        NodeId[] strangers = [.. named.Where(id => _view.Nodes.All(node => node.Id != id))];
        if (strangers.Length > 0)
        {
            throw new ArgumentException($"The view has no node {strangers[0]}.", nameof(nodes));
        }

        if (_count is null || _rule is null)
        {
            return new QuorumForecast(null, Text);
        }

        ClusterNode[] leaving = [.. _count.Members.Where(node => named.Contains(node.Id))];
        bool? stays = _rule.StaysQuorate(leaving);
        return new QuorumForecast(
            stays,
            _count.IsQuorate
                ? new ExplanationText(_count, _rule).Forecast(leaving, stays)
                : "Not quorate now: " + Summary);
    }
}

/// <summary>Whether a cluster stays quorate without some of its nodes. Immutable.</summary>
public sealed class QuorumForecast
{
    internal QuorumForecast(bool? staysQuorate, string text)
    {
        StaysQuorate = staysQuorate;
        Text = text;
    }

    /// <summary>
    /// <see langword="true"/> when the other members certainly stay quorate, whether the nodes leave together or one
    /// after another; <see langword="false"/> when they lose quorum, or have none now; <see langword="null"/> when that
    /// is not known, or when only a setting that allows a split brain would keep them quorate.
    /// </summary>
    public bool? StaysQuorate { get; }

    /// <summary>The answer and its reason in a sentence.</summary>
    public string Text { get; }
}
