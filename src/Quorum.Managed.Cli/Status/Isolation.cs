using System.Net;
using System.Net.Sockets;

namespace Quorum.Managed.Cli;

// Reasons for which this node cannot meet the absent ones, as far as it can see them itself. The others are probably
// alive then, and the advice to lower the expected votes would cause a split brain.
internal static class Isolation
{
    // A sentence, or null if no reason is visible.
    public static string? Of(ClusterView view, DaemonInfo? daemon)
    {
        IPAddress[] own = [.. view.Nodes.Where(static node => node.IsLocal).SelectMany(AddressesOf)];
        bool seesNetwork = IsInOurNetwork(daemon);
        return view.Nodes.Where(node => node.State == ClusterNodeState.Absent && own.Length > 0)
            .Select(node => Of(node.Name ?? $"node {node.Id}", node, [.. AddressesOf(node)]))
            .FirstOrDefault(static reason => reason is not null) is { } first
            ? first + " The absent nodes may be running, so do not force quorum."
            : null;

        string? Of(string name, ClusterNode node, IPAddress[] other) => other.Length == 0 ? null
            : own.All(IPAddress.IsLoopback) && !other.Any(IPAddress.IsLoopback)
                ? $"This node's address is {own[0]}, which no other node can reach: check its ring0_addr in "
                    + "corosync.conf and /etc/hosts."
            : other.All(own.Contains) || (other.All(IPAddress.IsLoopback) && !own.Any(IPAddress.IsLoopback))
                ? $"The address of {name} is {other[0]} here, which is this machine: check its ring0_addr in "
                    + "corosync.conf and /etc/hosts."
            : seesNetwork && own.All(static address => Fails(address, isOwn: true))
                ? $"This node's address is {own[0]}, but no interface has that address: see 'ip address'."
            : seesNetwork && other.All(static address => Fails(address, isOwn: false))
                ? $"This node has no route to {name} at {other[0]}: see 'ip link' and 'ip route'."
            : view is { Quorate: false, Transport: "knet" } && node.IsReachable == true
                ? $"{name} answers on its link, but is no member: compare corosync.conf and the logs of both nodes."
            : null;
    }

    private static IEnumerable<IPAddress> AddressesOf(ClusterNode node) =>
        node.Addresses.Select(static text => IPAddress.TryParse(text, out IPAddress? one) ? one : null)
            .OfType<IPAddress>();

    // A simulator's addresses are invented, and only an abstract socket proves that corosync has this network.
    private static bool IsInOurNetwork(DaemonInfo? daemon)
    {
        try
        {
            return daemon?.Endpoint.StartsWith("abstract:", StringComparison.Ordinal) == true
                && File.ReadAllText($"/proc/{daemon.ProcessId}/comm") is "corosync\n";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    // Asks the kernel whether it has this address, or a route to it. No packet is sent.
    private static bool Fails(IPAddress address, bool isOwn)
    {
        try
        {
            using Socket socket = new(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            (isOwn ? socket.Bind : (Action<EndPoint>)socket.Connect)(new IPEndPoint(address, isOwn ? 0 : 1));
            return false;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode
                is SocketError.AddressNotAvailable or SocketError.NetworkUnreachable or SocketError.HostUnreachable;
        }
    }
}
