using System.Net;

namespace Quorum.Managed;

// Reasons for which this node cannot meet the absent ones, as far as it can see them itself. The others are probably
// alive then, and the advice to lower the expected votes would cause a split brain.
internal static class Isolation
{
    // The reason and a warning, or null if no reason is visible.
    public static string? Of(ClusterView view)
    {
        if (view.RenumberedMembers.Count > 0
            || view.Nodes.FirstOrDefault(static node => node.IsLocal) is not { } local)
        {
            return null;
        }

        string? reason = view.Nodes.Where(static node => node.State == ClusterNodeState.Absent)
            .Select(absent => Between(view, local, absent))
            .FirstOrDefault(static reason => reason is not null);
        return reason is null ? null : reason + " The absent nodes may be running, so do not force quorum.";
    }

    private static string? Between(ClusterView view, ClusterNode local, ClusterNode absent)
    {
        const string CheckAddress = "check its ring0_addr in corosync.conf and /etc/hosts.";
        string name = absent.Name ?? $"node {absent.Id}";
        IPAddress[] own = AddressesOf(local);
        IPAddress[] other = AddressesOf(absent);
        return own.Length == 0 || other.Length == 0 ? null
            : own.All(IPAddress.IsLoopback) && !other.Any(IPAddress.IsLoopback)
                ? $"This node's address is {own[0]}, which no other node can reach: {CheckAddress}"
            : other.All(own.Contains) || (other.All(IPAddress.IsLoopback) && !own.Any(IPAddress.IsLoopback))
                ? $"The address of {name} is {other[0]} here, which is this machine: {CheckAddress}"
            : absent.LinkFault is { } fault ? Describe(fault, name)
            : view is { Quorate: false, Transport: "knet" } && absent.IsReachable == true
                ? $"{name} answers on its link, but is no member: compare corosync.conf and the logs of both nodes."
            : null;
    }

    private static string Describe(LinkFault fault, string absent) => fault.Kind switch
    {
        LinkFaultKind.NoAddress =>
            $"This node's address is {fault.Address}, but no interface has that address: see 'ip address'.",
        LinkFaultKind.InterfaceDown =>
            $"This node's address {fault.Address} is on {fault.Interface}, which is down or has no carrier: check the "
            + "cable, and see 'ip link'.",
        _ => $"This node has no route to {absent} at {fault.Address}: see 'ip link' and 'ip route'.",
    };

    private static IPAddress[] AddressesOf(ClusterNode node) =>
    [
        .. node.Addresses.Select(static text => IPAddress.TryParse(text, out IPAddress? one) ? one : null)
            .OfType<IPAddress>(),
    ];
}
