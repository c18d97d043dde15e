using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

/// <summary>
/// An immutable list of node ids. Two lists are equal if they contain the same nodes in the same order.
/// </summary>
/// <remarks>A list is safe to share between threads. It allocates one array, or nothing if it is empty.</remarks>
[CollectionBuilder(typeof(NodeList), nameof(Create))]
[SuppressMessage("Naming", "CA1710:Identifiers should have correct suffix", Justification = "corosync's term.")]
public readonly struct NodeList : IReadOnlyList<NodeId>, IEquatable<NodeList>
{
    private readonly NodeId[]? _nodes;

    private NodeList(NodeId[] nodes) => _nodes = nodes;

    /// <summary>The empty list.</summary>
    public static NodeList Empty => default;

    /// <summary>The number of nodes in the list.</summary>
    public int Count => _nodes?.Length ?? 0;

    /// <summary>Gets the node at the specified position in the list.</summary>
    /// <param name="index">The position of the node, from 0 to <see cref="Count"/> - 1.</param>
    /// <returns>The id of the node.</returns>
    /// <exception cref="ArgumentOutOfRangeException">The index is out of range.</exception>
    public NodeId this[int index]
    {
        get
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)index, (uint)Count, nameof(index));
            return _nodes![index];
        }
    }

    /// <summary>Creates a list that contains a copy of the specified nodes.</summary>
    /// <param name="nodes">The nodes to copy.</param>
    /// <returns>The new list.</returns>
    public static NodeList Create(ReadOnlySpan<NodeId> nodes) =>
        nodes.IsEmpty ? default : new NodeList(nodes.ToArray());

    /// <summary>Returns the nodes as a span, without copying them.</summary>
    /// <returns>A span of the nodes, which remains valid for as long as the list is referenced.</returns>
    public ReadOnlySpan<NodeId> AsSpan() => _nodes;

    /// <summary>Determines whether the list contains a node.</summary>
    /// <param name="node">The node to look for.</param>
    /// <returns><see langword="true"/> if the list contains the node, otherwise <see langword="false"/>.</returns>
    public bool Contains(NodeId node) => AsSpan().Contains(node);

    /// <inheritdoc/>
    public bool Equals(NodeList other) => AsSpan().SequenceEqual(other.AsSpan());

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is NodeList other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode()
    {
        HashCode hash = default;
        hash.AddBytes(MemoryMarshal.AsBytes(AsSpan()));
        return hash.ToHashCode();
    }

    /// <summary>Formats the list as node ids in square brackets.</summary>
    /// <returns>A string such as <c>[1 2 3]</c>.</returns>
    public override string ToString() => "[" + string.Join(' ', this) + "]";

    /// <inheritdoc/>
    public IEnumerator<NodeId> GetEnumerator() => ((IEnumerable<NodeId>)(_nodes ?? [])).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>Determines whether two lists contain the same nodes in the same order.</summary>
    /// <param name="left">The first list.</param>
    /// <param name="right">The second list.</param>
    /// <returns><see langword="true"/> if the lists are equal, otherwise <see langword="false"/>.</returns>
    public static bool operator ==(NodeList left, NodeList right) => left.Equals(right);

    /// <summary>Determines whether two lists differ in their nodes or in the order of their nodes.</summary>
    /// <param name="left">The first list.</param>
    /// <param name="right">The second list.</param>
    /// <returns><see langword="true"/> if the lists differ, otherwise <see langword="false"/>.</returns>
    public static bool operator !=(NodeList left, NodeList right) => !left.Equals(right);

    // Not LINQ's Except, whose sets each process would have to compile just when corosync has restarted.
    internal NodeList Without(NodeList other) => Create(Array.FindAll(_nodes ?? [], node => !other.Contains(node)));
}
