using System.Net;
using System.Net.Sockets;

namespace Quorum.Managed;

// The one place that decides whether a name means a node. People leave out the domain, or type an address where
// corosync.conf has no names. A name that is taken for another node's can give permission to stop the wrong machine.
internal static class NodeNames
{
    // The case does not count, and one of the two names may lack its domain: db2 is db2.example.com, and
    // db2.staging.example.com is not db2.example.com. Addresses have no domain, and match as a whole.
    public static bool AreSame(string name, string other)
    {
        name = WithoutRoot(name);
        other = WithoutRoot(other);
        return string.Equals(name, other, StringComparison.OrdinalIgnoreCase)
            || AreSameAddress(name, other)
            || (HasDomain(name) != HasDomain(other) && !IsAddress(name) && !IsAddress(other)
                && string.Equals(Host(name), Host(other), StringComparison.OrdinalIgnoreCase));
    }

    // The nodes that a word can mean: a number, a name or an address. Several if it is not clear which one is meant. An
    // exact match goes before one in another case, and that before one without a domain.
    // takesHostNames: if nothing else fits, the word can be a host name that corosync.conf has as an address.
    public static ClusterNode[] Find(IReadOnlyList<ClusterNode> nodes, string word, bool takesHostNames = true)
    {
        Func<ClusterNode, bool>[] ways =
        [
            node => string.Equals(node.Id.ToString(), word, StringComparison.Ordinal)
                || string.Equals(node.Name, word, StringComparison.Ordinal)
                || node.Addresses.Concat(node.ConfiguredAddresses.Where(IsAddress))
                    .Any(address => AreSameAddress(address, word)),
            node => string.Equals(node.Name, word, StringComparison.OrdinalIgnoreCase),
            node => node.Name is { } name && AreSame(name, word),
            node => takesHostNames && node.ConfiguredAddresses.Contains(word, StringComparer.OrdinalIgnoreCase),
            node => takesHostNames && node.ConfiguredAddresses.Any(host => AreSame(host, word)),
        ];
        return ways.Select(way => nodes.Where(way).ToArray()).FirstOrDefault(static found => found.Length > 0) ?? [];
    }

    // An IPv6 address can be written in several ways. Of IPv4 only the usual one counts: IPAddress takes 10 for
    // 0.0.0.10, and 010.0.0.1 for 8.0.0.1. A zone, as in fe80::2%3, counts only for a link-local address.
    private static bool AreSameAddress(string address, string other) =>
        string.Equals(address, other, StringComparison.OrdinalIgnoreCase)
        || (IPAddress.TryParse(address, out IPAddress? one) && one.AddressFamily == AddressFamily.InterNetworkV6
            && IPAddress.TryParse(other, out IPAddress? two) && two.AddressFamily == AddressFamily.InterNetworkV6
            && one.GetAddressBytes().SequenceEqual(two.GetAddressBytes())
            && (one.ScopeId == two.ScopeId || !one.IsIPv6LinkLocal));

    private static bool IsAddress(string name) => IPAddress.TryParse(name, out _);

    private static bool HasDomain(string name) => name.Contains('.', StringComparison.Ordinal);

    private static string Host(string name) => name.Split('.')[0];

    // DNS writes a whole name with a dot at its end.
    private static string WithoutRoot(string name) => name is [.., not '.', '.'] ? name[..^1] : name;
}
