namespace Quorum.Managed.Tests;

public sealed class NodeNamesTests
{
    // "quorum links" prints an IPv6 address with its zone, and corosync.conf usually has none.
    [TestCase("fd00:1::2", "fd00:1::2%2", true)]
    [TestCase("fd00:1:0::2%2", "fd00:1::2", true)]
    [TestCase("fe80::2%2", "fe80:0::2%2", true)]
    [TestCase("fe80::2%2", "fe80::2%3", false)]
    [TestCase("fe80::2", "fe80::2%3", false)]
    [TestCase("fd00:1::2", "fd00:1::3%2", false)]
    public void Zone_counts_only_for_a_link_local_address(string one, string other, bool areSame) =>
        Assert.That(NodeNames.AreSame(one, other), Is.EqualTo(areSame));
}
