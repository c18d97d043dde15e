namespace Quorum.Managed.Protocol.Tests;

/// <summary>Programs choose the lowest node of a list, and all nodes must choose the same one.</summary>
[TestFixture]
internal sealed class NodeIdTests
{
    // An id that corosync derives from an address can have its highest bit set.
    [TestCase(1u, 2u)]
    [TestCase(9u, 10u)]
    [TestCase(1u, uint.MaxValue)]
    public void Node_with_the_lower_number_comes_first(uint lower, uint higher)
    {
        Assert.That(Relations(new(lower), new(higher)), Is.EqualTo("< <= !="));
        Assert.That(Relations(new(higher), new(lower)), Is.EqualTo("> >= !="));
        Assert.That(Nodes.Of(higher, lower).Order(), Is.EqualTo(Nodes.Of(lower, higher)));
    }

    [Test]
    public void Node_comes_neither_before_nor_after_itself()
    {
        Assert.That(Relations(new(7), new(7)), Is.EqualTo("<= >= =="));
        Assert.That(new NodeId(7).CompareTo(new NodeId(7)), Is.Zero);
    }

    // The operators that are true of the two nodes.
    private static string Relations(NodeId left, NodeId right)
    {
        (string Name, bool IsTrue)[] all =
        [
            ("<", left < right), ("<=", left <= right), (">", left > right), (">=", left >= right),
            ("==", left == right), ("!=", left != right),
        ];
        return string.Join(' ', all.Where(static one => one.IsTrue).Select(static one => one.Name));
    }
}
