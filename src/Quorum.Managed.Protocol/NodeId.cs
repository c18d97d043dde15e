using System.Numerics;

namespace Quorum.Managed.Protocol;

/// <summary>The id of a cluster node, which corosync.conf calls <c>nodeid</c>.</summary>
/// <param name="Value">The id as a 32-bit number. The ids of real nodes are 1 or higher.</param>
/// <remarks>
/// <para>In memory, this struct has the same layout as in a message, which is four bytes in native byte order.</para>
/// <para>Source: protocol-docs/quorum-messages.md, "Node ids".</para>
/// </remarks>
public readonly record struct NodeId(uint Value) : IComparable<NodeId>
{
    internal const int Size = sizeof(uint);

    /// <summary>Compares this node id with another one by numeric value.</summary>
    /// <param name="other">The node id to compare with.</param>
    /// <returns>
    /// A negative number if this id is lower than <paramref name="other"/>, zero if they are equal, and a positive
    /// number if this id is higher.
    /// </returns>
    public int CompareTo(NodeId other) => Value.CompareTo(other.Value);

    /// <summary>Returns the id as a decimal number, as corosync's tools print it.</summary>
    /// <returns>The formatted id, for example <c>3</c>.</returns>
    public override string ToString() => $"{Value}";

    /// <inheritdoc cref="IComparisonOperators{TSelf, TOther, TResult}.op_LessThan"/>
    public static bool operator <(NodeId left, NodeId right) => left.Value < right.Value;

    /// <inheritdoc cref="IComparisonOperators{TSelf, TOther, TResult}.op_LessThanOrEqual"/>
    public static bool operator <=(NodeId left, NodeId right) => left.Value <= right.Value;

    /// <inheritdoc cref="IComparisonOperators{TSelf, TOther, TResult}.op_GreaterThan"/>
    public static bool operator >(NodeId left, NodeId right) => left.Value > right.Value;

    /// <inheritdoc cref="IComparisonOperators{TSelf, TOther, TResult}.op_GreaterThanOrEqual"/>
    public static bool operator >=(NodeId left, NodeId right) => left.Value >= right.Value;
}
