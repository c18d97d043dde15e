using Quorum.Managed.Protocol;

namespace Quorum.Managed;

/// <summary>
/// Explains why the members in a <see cref="ClusterView"/> are or are not quorate, what would restore quorum, and which
/// nodes can leave without a loss of quorum. Instances are immutable.
/// </summary>
/// <remarks>
/// <para>
/// Use it to inform people and to plan maintenance. To decide whether work may run now, use a
/// <see cref="QuorumMonitor"/>. If a votequorum option or a quorum device makes an outcome uncertain, the explanation
/// reports it as unknown, and never as quorate.
/// </para>
/// <para>
/// Some views cannot be explained, for example because the votes could not be read or were changing. <see cref="Text"/>
/// then gives the reason, and the other properties are <see langword="null"/> or empty.
/// </para>
/// <para>
/// The rules are those of votequorum(5). See also protocol-docs/daemon-behaviour.md, "Who is quorate", in the
/// repository.
/// </para>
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
    /// The number of votes that the members can lose and still have quorum. A negative number means that they have no
    /// quorum, and shows how many votes they lack. The value is <see langword="null"/> if the votes are not known or
    /// were changing.
    /// </summary>
    /// <remarks>
    /// A value of zero or more does not prove that the members are quorate. Use <see cref="ClusterView.Quorate"/> for
    /// that.
    /// </remarks>
    public int? VotesToSpare { get; }

    /// <summary>The nodes that are listed in corosync.conf but are not currently members.</summary>
    /// <remarks>
    /// The list is also empty if the view cannot be explained, for example because the votes could not be read.
    /// <see cref="Text"/> then gives the reason.
    /// </remarks>
    public NodeList Absent { get; }

    /// <summary>
    /// The sets of absent nodes whose return would restore quorum. Any one set is enough, and contains no node that is
    /// not needed.
    /// </summary>
    /// <remarks>
    /// The smallest sets come first, and at most 32 are listed. The list is empty if the members are quorate, if no set
    /// is certain to be enough, or if the votes are not known or were changing.
    /// </remarks>
    public IReadOnlyList<NodeList> WaysBack { get; } = [];

    /// <summary>
    /// Whether the members hold a majority of the votes configured in corosync.conf. The value is
    /// <see langword="null"/> if the members are not quorate, or if the votes are not known.
    /// </summary>
    /// <remarks>
    /// The rule is the same as for <see cref="QuorumSnapshot.IsExclusive"/>. Only one side of a network partition can
    /// hold this majority, but an option such as <c>two_node</c> can keep another side quorate as well.
    /// <see cref="Text"/> warns of that case.
    /// </remarks>
    public bool? IsExclusive { get; }

    /// <summary>
    /// A sentence that describes the state of the quorum device. The value is <see langword="null"/> if the cluster has
    /// no quorum device, or if the votes are not known.
    /// </summary>
    public string? Device { get; }

    /// <summary>
    /// The whole explanation of the cluster's quorum in a few sentences, such as "1 of 3 votes, 1 short. node2 and
    /// node3 are absent; either one brings quorum back."
    /// </summary>
    /// <remarks>
    /// If the configuration has unsafe settings that allow a split brain, the text also names each of them and says how
    /// to remove it.
    /// </remarks>
    public string Text { get; }

    /// <summary>
    /// Advice for an administrator whose nodes have lost quorum, or <see langword="null"/> if there is none. It usually
    /// gives the corosync command that makes the current members quorate without the absent nodes, and says when that
    /// is safe. This library never runs the command.
    /// </summary>
    /// <remarks>
    /// <para>No command is suggested in these cases:</para>
    /// <list type="bullet">
    /// <item><description>The members are quorate.</description></item>
    /// <item><description>No command would help.</description></item>
    /// <item><description>
    /// The cluster has a quorum device, whose vote the other side of a network partition may have.
    /// </description></item>
    /// </list>
    /// <para>
    /// Sometimes the view shows why this node cannot reach the others, such as a wrong address in its configuration. In
    /// that case, the absent nodes are probably running. The advice then names that cause, says what to check, and
    /// warns against forcing quorum.
    /// </para>
    /// </remarks>
    public string? Remedy { get; }

    // The text without the unsafe settings, for a report that lists those as problems.
    internal string Summary { get; }

    // Whether this side is quorate, and another side can be quorate too.
    internal bool CanBeSplit { get; }

    // Whether there are votes enough, and only wait_for_all keeps this side from quorum.
    internal bool IsWaitingAlone => _count is { Waits: true } count && count.Total >= count.Needed;

    /// <summary>
    /// Predicts whether the remaining members would stay quorate if the given nodes left the cluster.
    /// </summary>
    /// <param name="nodes">
    /// The ids of the nodes that would leave. Nodes that are already absent make no difference.
    /// </param>
    /// <returns>The prediction and the reason for it.</returns>
    /// <exception cref="ArgumentNullException"><paramref name="nodes"/> is <see langword="null"/>.</exception>
    /// <exception cref="ArgumentException">One of the nodes is not in <see cref="ClusterView.Nodes"/>.</exception>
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

/// <summary>An immutable prediction of whether a cluster would stay quorate without some of its nodes.</summary>
public sealed class QuorumForecast
{
    internal QuorumForecast(bool? staysQuorate, string text)
    {
        StaysQuorate = staysQuorate;
        Text = text;
    }

    /// <summary>
    /// Whether the remaining members would stay quorate after the given nodes have left, or <see langword="null"/> if
    /// that is uncertain.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The value is <see langword="true"/> only if the members stay quorate whether the nodes leave together or one
    /// after another. It is <see langword="false"/> if the members would lose quorum, or have none now.
    /// </para>
    /// <para>
    /// If only an unsafe setting that allows a split brain would keep the members quorate, the value is
    /// <see langword="null"/>. In a cluster of two nodes, <c>two_node: 1</c> does not count as unsafe.
    /// </para>
    /// <para>
    /// If the prediction depends on a quorum device's vote, it holds only for nodes that are stopped. It does not hold
    /// for a network partition.
    /// </para>
    /// </remarks>
    public bool? StaysQuorate { get; }

    /// <summary>A short text for display that says whether the cluster would stay quorate, and why.</summary>
    public string Text { get; }
}
