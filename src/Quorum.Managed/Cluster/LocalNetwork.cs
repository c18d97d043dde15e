using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Quorum.Managed;

// Asks this machine's kernel whether corosync's addresses can work. No packet is sent.
internal sealed class LocalNetwork
{
    private readonly NetworkInterface[] _interfaces = ListInterfaces();

    // A simulator's addresses are invented, and only an abstract socket proves that corosync has this network.
    public static bool IsSharedWith(CorosyncConnection connection)
    {
        try
        {
            return !connection.Address.IsPath
                && File.ReadAllText($"/proc/{connection.Daemon.ProcessId}/comm") is "corosync\n";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    // Why the first link to another node cannot work, if none can. Null if one can, as far as this machine knows. Both
    // lists are in the order of the links. A link with an unknown address may work.
    public LinkFault? FaultOf(IReadOnlyList<IPAddress?> own, IReadOnlyList<IPAddress?> other)
    {
        LinkFault?[] faults = [.. own.Zip(other, (from, to) => from is null || to is null ? null : FaultOf(from, to))];
        return faults.Contains(null) ? null : faults.FirstOrDefault();
    }

    // Empty if a sandbox forbids netlink sockets.
    private static NetworkInterface[] ListInterfaces()
    {
        try
        {
            return NetworkInterface.GetAllNetworkInterfaces();
        }
        catch (Exception e) when (e is NetworkInformationException or IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    // corosync reports an address without its scope.
    private static bool Has(NetworkInterface device, IPAddress address) => device.GetIPProperties().UnicastAddresses
        .Any(one => one.Address.GetAddressBytes().AsSpan().SequenceEqual(address.GetAddressBytes()));

    // The socket is bound, as corosync's is, because a rule can choose the routes by the sender's address.
    private static SocketError Connect(IPAddress own, IPAddress other)
    {
        try
        {
            using Socket socket = new(own.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Bind(new IPEndPoint(own, 0));
            socket.Connect(new IPEndPoint(other, 1));
            return SocketError.Success;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode;
        }
    }

    // A socket alone does not show these faults: a default route hides an interface that is down, and ip_nonlocal_bind
    // hides a missing address.
    private LinkFault? FaultOf(IPAddress own, IPAddress other)
    {
        NetworkInterface[] holders = [.. _interfaces.Where(device => Has(device, own))];
        if (holders.Length == 0 && _interfaces.Length > 0 && !IPAddress.IsLoopback(own))
        {
            return new(LinkFaultKind.NoAddress, own);
        }

        if (holders.Length > 0 && Array.TrueForAll(holders, static device =>
            device.OperationalStatus is not (OperationalStatus.Up or OperationalStatus.Unknown)))
        {
            return new(LinkFaultKind.InterfaceDown, own, holders[0].Name);
        }

        return own.AddressFamily != other.AddressFamily ? null : Connect(own, other) switch
        {
            SocketError.AddressNotAvailable when holders.Length == 0 => new(LinkFaultKind.NoAddress, own),
            SocketError.NetworkUnreachable or SocketError.HostUnreachable => new(LinkFaultKind.NoRoute, other),

            // A prohibit or blackhole route. A security policy or a missing scope also fails for the own address.
            SocketError.AccessDenied or SocketError.InvalidArgument when Connect(own, own) == SocketError.Success =>
                new(LinkFaultKind.NoRoute, other),
            _ => null,
        };
    }
}

internal enum LinkFaultKind
{
    NoAddress,
    InterfaceDown,
    NoRoute,
}

// Address: the other node's with NoRoute, and otherwise this node's.
internal sealed record LinkFault(LinkFaultKind Kind, IPAddress Address, string? Interface = null);
