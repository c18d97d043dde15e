using System.Numerics;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Simulation.Tests;

// Some of the nodes 1 to 9.
internal readonly record struct NodeSet(int Bits)
{
    public int Count => BitOperations.PopCount((uint)Bits);

    public int Lowest => BitOperations.TrailingZeroCount(Bits);

    public NodeId[] Ids => [.. Enumerable.Range(1, 9).Where(Has).Select(static node => new NodeId((uint)node))];

    public static NodeSet operator +(NodeSet one, NodeSet other) => new(one.Bits | other.Bits);

    public static NodeSet operator -(NodeSet one, NodeSet other) => new(one.Bits & ~other.Bits);

    public static NodeSet operator &(NodeSet one, NodeSet other) => new(one.Bits & other.Bits);

    public static NodeSet Of(int node) => new(1 << node);

    public static NodeSet UpTo(int node) => Of(Enumerable.Range(1, node));

    public static NodeSet Of(IEnumerable<int> nodes) => new(nodes.Sum(static node => 1 << node));

    public static NodeSet Of(NodeList nodes)
    {
        NodeSet set = default;
        foreach (NodeId node in nodes)
        {
            set += Of((int)node.Value);
        }

        return set;
    }

    public bool Has(int node) => (Bits & (1 << node)) != 0;

    public bool HasAll(NodeSet other) => (other - this).Bits == 0;

    // The next one in a ring of these nodes.
    public int After(int node) => new NodeSet(Bits & -(2 << node)) is { Bits: not 0 } higher ? higher.Lowest : Lowest;

    public override string ToString() => string.Concat(Ids);
}
