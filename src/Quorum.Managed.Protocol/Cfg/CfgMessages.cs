using System.Net;
using System.Text;

namespace Quorum.Managed.Protocol.Cfg;

/// <summary>
/// A request that asks corosync's cfg service for the id of the local node. It corresponds to
/// corosync_cfg_local_get(3).
/// </summary>
/// <remarks>Source: protocol-docs/cfg.md, "LOCAL_GET".</remarks>
public readonly record struct LocalGetRequest : IWireRequest<LocalGetResponse>
{
    /// <inheritdoc/>
    public static string Name => "cfg local_get";
    /// <inheritdoc/>
    public static int Id => 6;
    /// <inheritdoc/>
    public static int Size => WireLimits.RequestHeaderSize;
    /// <inheritdoc/>
    public static int ResponseId => 12;

    /// <inheritdoc cref="TrackStartRequest.Read"/>
    public static LocalGetRequest Read(ReadOnlySpan<byte> source) =>
        WireReader.BareRequest<LocalGetRequest>(source, "LOCAL_GET request", Id, Size);

    /// <inheritdoc/>
    public int WriteTo(Span<byte> destination) => WireWriter.ForRequest(destination, Id, Size).Length;
}

/// <summary>The response to a <see cref="LocalGetRequest"/>, with the id of the local node.</summary>
/// <param name="Error">The result of the request, which is <see cref="CorosyncError.Ok"/> if it succeeded.</param>
/// <param name="NodeId">The id of the local node, or 0 if the request failed.</param>
/// <remarks>Source: protocol-docs/cfg.md, "LOCAL_GET".</remarks>
public readonly record struct LocalGetResponse(CorosyncError Error, NodeId NodeId = default)
    : IWireResponse<LocalGetResponse>
{
    /// <summary>The size of the message in bytes.</summary>
    public static int Size => WireLayout.NumberResponseSize;

    static int IWireResponse<LocalGetResponse>.MaxSize => Size;

    /// <inheritdoc/>
    public static LocalGetResponse Read(ReadOnlySpan<byte> source, int id) =>
        new(WireReader.NumberResponse(source, "LOCAL_GET response", id, out NodeId number), number);

    /// <inheritdoc cref="StatusResponse.WriteTo"/>
    public int WriteTo(Span<byte> destination) =>
        WireWriter.NumberResponse(destination, LocalGetRequest.ResponseId, Error, NodeId);
}

/// <summary>
/// A request that asks corosync's cfg service for a node's IP addresses. It corresponds to
/// corosync_cfg_get_node_addrs(3).
/// </summary>
/// <param name="NodeId">The id of the node to ask about, or 0 for the local node.</param>
/// <remarks>Source: protocol-docs/cfg.md, "GET_NODE_ADDRS".</remarks>
public readonly record struct GetNodeAddressesRequest(NodeId NodeId) : IWireRequest<GetNodeAddressesResponse>
{
    /// <inheritdoc/>
    public static string Name => "cfg get_node_addrs";
    /// <inheritdoc/>
    public static int Id => 5;
    /// <inheritdoc/>
    public static int Size => WireLayout.NumberRequestSize;
    /// <inheritdoc/>
    public static int ResponseId => 11;

    /// <summary>
    /// Determines whether an error code is a normal outcome of this request rather than a failure. That is the case for
    /// <see cref="CorosyncError.Ok"/>, and for <see cref="CorosyncError.NotExist"/>, which means that corosync does not
    /// know the node.
    /// </summary>
    public static bool IsAnswer(CorosyncError error) => error is CorosyncError.Ok or CorosyncError.NotExist;

    /// <inheritdoc cref="TrackStartRequest.Read"/>
    public static GetNodeAddressesRequest Read(ReadOnlySpan<byte> source) =>
        new(WireReader.NumberRequest<NodeId>(source, "GET_NODE_ADDRS request", Id));

    /// <inheritdoc/>
    public int WriteTo(Span<byte> destination) => WireWriter.NumberRequest(destination, Id, NodeId);
}

/// <summary>
/// The response to a <see cref="GetNodeAddressesRequest"/>, with a node's IP addresses. The message has only one
/// address family for all of the node's network links. So if the cluster has both IPv4 and IPv6 links, the addresses of
/// one of these families are read incorrectly.
/// </summary>
/// <param name="Error">
/// The result of the request. It is <see cref="CorosyncError.Ok"/> on success, and <see cref="CorosyncError.NotExist"/>
/// if corosync does not know the node.
/// </param>
/// <param name="Addresses">
/// The node's addresses, one for each network link, or null if the request failed. If the links mix IPv4 and IPv6, some
/// addresses are wrong, because corosync reports one address family for all of them. The list is empty if that family
/// is neither IPv4 nor IPv6.
/// </param>
/// <remarks>
/// <para>
/// The message has one address family, that of the first link. So an address of the other family is read wrongly.
/// </para>
/// <para>Before version 3.1.10, corosync omits addresses that begin with two zero bytes, such as ::1.</para>
/// <para>Source: protocol-docs/cfg.md, "GET_NODE_ADDRS".</para>
/// </remarks>
public readonly record struct GetNodeAddressesResponse(
    CorosyncError Error, IReadOnlyList<IPAddress>? Addresses = null) : IWireResponse<GetNodeAddressesResponse>
{
    private const int IPv4Size = 4;

    static int IWireResponse<GetNodeAddressesResponse>.MaxSize => SizeOf(CfgLayout.Addresses.Most);

    /// <summary>Returns the size in bytes of a response that contains the given number of addresses.</summary>
    public static int SizeOf(int count) => CfgLayout.Addresses.List + (CfgLayout.Addresses.AddressSize * count);

    /// <inheritdoc/>
    public static GetNodeAddressesResponse Read(ReadOnlySpan<byte> source, int id)
    {
        WireReader reader = WireReader.ForResponse(
            source, "GET_NODE_ADDRS response", id, SizeOf(0), out ResponseHeader header);
        if (header.Error != CorosyncError.Ok)
        {
            return new GetNodeAddressesResponse(header.Error);
        }

        uint family = reader.UInt32(CfgLayout.Addresses.Family);
        uint count = reader.UInt32(CfgLayout.Addresses.Count);
        if (count > CfgLayout.Addresses.Most)
        {
            reader.Malformed($"{count} addresses.");
        }

        if (family is not (CfgLayout.Addresses.IPv4 or CfgLayout.Addresses.IPv6))
        {
            return new GetNodeAddressesResponse(header.Error, []);
        }

        IPAddress[] addresses = new IPAddress[count];
        for (int i = 0; i < addresses.Length; i++)
        {
            ReadOnlySpan<byte> slot = reader.Slice(SizeOf(i), CfgLayout.Addresses.AddressSize);
            addresses[i] = new IPAddress(family == CfgLayout.Addresses.IPv4 ? slot[..IPv4Size] : slot);
        }

        return new GetNodeAddressesResponse(header.Error, addresses);
    }

    /// <inheritdoc cref="StatusResponse.WriteTo"/>
    public int WriteTo(Span<byte> destination)
    {
        int count = Addresses?.Count ?? 0;
        WireWriter writer = WireWriter.ForResponse(
            destination, GetNodeAddressesRequest.ResponseId, SizeOf(count), Error);
        uint family = count == 0 || Addresses![0].GetAddressBytes().Length == IPv4Size
            ? CfgLayout.Addresses.IPv4
            : CfgLayout.Addresses.IPv6;
        for (int i = 0; i < count; i++)
        {
            writer.Bytes(SizeOf(i), Addresses![i].GetAddressBytes());
        }

        writer.UInt32(CfgLayout.Addresses.Family, family);
        writer.UInt32(CfgLayout.Addresses.Count, (uint)count);
        return writer.Length;
    }

    // For the generated ToString, which would show only the type of the list.
    private bool PrintMembers(StringBuilder builder)
    {
        _ = builder.Append(
            WireText.Numbers, $"Error = {Error}, Addresses = [{string.Join(", ", Addresses ?? [])}]");
        return true;
    }
}

/// <summary>
/// A request that asks corosync's cfg service for the state of a node and of the network links to it. It corresponds to
/// corosync_cfg_node_status_get(3), and requires corosync 3.1.1 or newer. Never send this request to corosync 2.x,
/// which does not check request ids and can crash.
/// </summary>
/// <param name="NodeId">
/// The id of the node to ask about. Unlike in other requests, 0 does not mean the local node.
/// </param>
/// <remarks>Source: protocol-docs/cfg.md, "NODESTATUSGET".</remarks>
public readonly record struct NodeStatusRequest(NodeId NodeId) : IWireRequest<NodeStatusResponse>
{
    /// <inheritdoc/>
    public static string Name => "cfg node_status_get";
    /// <inheritdoc/>
    public static int Id => 9;
    /// <inheritdoc/>
    public static int Size => CfgLayout.NodeStatus.RequestSize;
    /// <inheritdoc/>
    public static int ResponseId => 16;

    /// <summary>
    /// Determines whether an error code is a normal outcome of this request rather than a failure. That is the case for
    /// <see cref="CorosyncError.Ok"/>, and for <see cref="CorosyncError.FailedOperation"/>, which means that corosync
    /// does not know the node.
    /// </summary>
    public static bool IsAnswer(CorosyncError error) => error is CorosyncError.Ok or CorosyncError.FailedOperation;

    /// <inheritdoc cref="TrackStartRequest.Read"/>
    public static NodeStatusRequest Read(ReadOnlySpan<byte> source)
    {
        WireReader reader = WireReader.ForRequest(source, "NODESTATUSGET request", Id, Size);
        uint version = reader.UInt32(CfgLayout.NodeStatus.RequestVersion);
        if (version != CfgLayout.NodeStatus.CurrentVersion)
        {
            reader.Malformed($"version {version}.");
        }

        return new NodeStatusRequest(reader.Node(CfgLayout.NodeStatus.RequestNode));
    }

    /// <inheritdoc/>
    public int WriteTo(Span<byte> destination)
    {
        WireWriter writer = WireWriter.ForRequest(destination, Id, Size);
        writer.UInt32(CfgLayout.NodeStatus.RequestNode, NodeId.Value);
        writer.UInt32(CfgLayout.NodeStatus.RequestVersion, CfgLayout.NodeStatus.CurrentVersion);
        return writer.Length;
    }
}

/// <summary>
/// The response to a <see cref="NodeStatusRequest"/>, with the state of a node and of the network links to it.
/// </summary>
/// <param name="Error">
/// The result of the request. It is <see cref="CorosyncError.Ok"/> on success. With corosync's knet transport, an
/// unknown node gives <see cref="CorosyncError.FailedOperation"/>.
/// </param>
/// <param name="Status">The state of the node and its links, or null if the request failed.</param>
/// <remarks>Source: protocol-docs/cfg.md, "NODESTATUSGET".</remarks>
public readonly record struct NodeStatusResponse(CorosyncError Error, CfgNodeStatus? Status = null)
    : IWireResponse<NodeStatusResponse>
{
    /// <summary>
    /// The size of the message in bytes if the request succeeded. If it failed, the message has 32 bytes. A corosync
    /// that is too old to know the request sends only a header.
    /// </summary>
    public static int Size => CfgLayout.NodeStatus.Size;

    static int IWireResponse<NodeStatusResponse>.MaxSize => Size;

    /// <inheritdoc/>
    public static NodeStatusResponse Read(ReadOnlySpan<byte> source, int id)
    {
        WireReader reader = WireReader.ForResponse(
            source, "NODESTATUSGET response", id, Size, out ResponseHeader header);
        if (header.Error != CorosyncError.Ok)
        {
            return new NodeStatusResponse(header.Error);
        }

        uint version = reader.UInt32(CfgLayout.NodeStatus.Version);
        if (version != CfgLayout.NodeStatus.CurrentVersion)
        {
            reader.Malformed($"version {version}.");
        }

        List<CfgLink> links = [];
        for (int number = 0; number < CfgLayout.NodeStatus.LinkCount; number++)
        {
            CfgLink link = ReadLink(reader, number);
            if (link != new CfgLink(number, false, false, 0, "", ""))
            {
                links.Add(link);
            }
        }

        return new NodeStatusResponse(header.Error, new CfgNodeStatus(
            reader.Node(CfgLayout.NodeStatus.Node),
            reader.Flag(CfgLayout.NodeStatus.Reachable),
            reader.Flag(CfgLayout.NodeStatus.Remote),
            reader.Flag(CfgLayout.NodeStatus.External),
            links));
    }

    /// <inheritdoc cref="StatusResponse.WriteTo"/>
    public int WriteTo(Span<byte> destination)
    {
        int id = NodeStatusRequest.ResponseId;
        if (Status is not { } status || Error != CorosyncError.Ok)
        {
            return WireWriter.ForResponse(destination, id, CfgLayout.NodeStatus.ErrorSize, Error).Length;
        }

        WireWriter writer = WireWriter.ForResponse(destination, id, Size, Error);
        writer.UInt32(CfgLayout.NodeStatus.Version, CfgLayout.NodeStatus.CurrentVersion);
        writer.UInt32(CfgLayout.NodeStatus.Node, status.NodeId.Value);
        writer.Flag(CfgLayout.NodeStatus.Reachable, status.IsReachable);
        writer.Flag(CfgLayout.NodeStatus.Remote, status.IsRemote);
        writer.Flag(CfgLayout.NodeStatus.External, status.IsExternal);
        foreach (CfgLink link in status.Links)
        {
            WriteLink(writer, link);
        }

        return writer.Length;
    }

    private static CfgLink ReadLink(WireReader reader, int number)
    {
        int at = At(number);
        return new CfgLink(
            number,
            reader.Flag(at + CfgLayout.Link.Enabled),
            reader.Flag(at + CfgLayout.Link.Connected),
            reader.UInt32(at + CfgLayout.Link.Mtu),
            reader.Text(at + CfgLayout.Link.Source, CfgLayout.Link.AddressCapacity),
            reader.Text(at + CfgLayout.Link.Destination, CfgLayout.Link.AddressCapacity),
            reader.Flag(at + CfgLayout.Link.DynamicallyConnected));
    }

    private static void WriteLink(WireWriter writer, CfgLink link)
    {
        if (link.Number is < 0 or >= CfgLayout.NodeStatus.LinkCount)
        {
            Throw.BadArgument(nameof(link), "A link's number must be between 0 and 7.");
        }

        int at = At(link.Number);
        writer.Flag(at + CfgLayout.Link.Enabled, link.IsEnabled);
        writer.Flag(at + CfgLayout.Link.Connected, link.IsConnected);
        writer.Flag(at + CfgLayout.Link.DynamicallyConnected, link.IsDynamicallyConnected);
        writer.UInt32(at + CfgLayout.Link.Mtu, link.Mtu);
        writer.Name(at + CfgLayout.Link.Source, CfgLayout.Link.AddressCapacity, link.Source, nameof(link));
        writer.Name(at + CfgLayout.Link.Destination, CfgLayout.Link.AddressCapacity, link.Destination, nameof(link));
    }

    private static int At(int link) => CfgLayout.NodeStatus.Links + (CfgLayout.NodeStatus.LinkSize * link);
}

/// <summary>
/// A request that asks corosync's cfg service for the state of the local node's network links, as text. It corresponds
/// to corosync_cfg_ring_status_get(3).
/// </summary>
/// <remarks>Source: protocol-docs/cfg.md, "RINGSTATUSGET".</remarks>
public readonly record struct RingStatusRequest : IWireRequest<RingStatusResponse>
{
    /// <inheritdoc/>
    public static string Name => "cfg ring_status_get";
    /// <inheritdoc/>
    public static int Id => 0;
    /// <inheritdoc/>
    public static int Size => WireLimits.RequestHeaderSize;
    /// <inheritdoc/>
    public static int ResponseId => 0;

    /// <inheritdoc cref="TrackStartRequest.Read"/>
    public static RingStatusRequest Read(ReadOnlySpan<byte> source) =>
        WireReader.BareRequest<RingStatusRequest>(source, "RINGSTATUSGET request", Id, Size);

    /// <inheritdoc/>
    public int WriteTo(Span<byte> destination) => WireWriter.ForRequest(destination, Id, Size).Length;
}

/// <summary>
/// The response to a <see cref="RingStatusRequest"/>, with the state of the local node's network links as text.
/// </summary>
/// <param name="Error">The result of the request, which is <see cref="CorosyncError.Ok"/> if it succeeded.</param>
/// <param name="Links">
/// The name and the state of each link, or null if the request failed. The name is the link's local address. corosync 3
/// puts the link's number in front of the address.
/// </param>
/// <remarks>
/// <para>
/// With corosync's udpu transport, a link's state is <c>OK</c>. With the knet transport, the state has one character
/// for each node.
/// </para>
/// <para>Source: protocol-docs/cfg.md, "RINGSTATUSGET".</para>
/// </remarks>
public readonly record struct RingStatusResponse(
    CorosyncError Error, IReadOnlyList<(string Name, string State)>? Links = null) : IWireResponse<RingStatusResponse>
{
    /// <summary>The size of the message in bytes.</summary>
    public static int Size => CfgLayout.RingStatus.Size;

    static int IWireResponse<RingStatusResponse>.MaxSize => Size;

    /// <inheritdoc/>
    public static RingStatusResponse Read(ReadOnlySpan<byte> source, int id)
    {
        WireReader reader = WireReader.ForResponse(
            source, "RINGSTATUSGET response", id, Size, out ResponseHeader header);
        if (header.Error != CorosyncError.Ok)
        {
            return new RingStatusResponse(header.Error);
        }

        uint count = reader.UInt32(CfgLayout.RingStatus.Count);
        if (count > CfgLayout.RingStatus.MostLinks)
        {
            reader.Malformed($"{count} links.");
        }

        (string, string)[] links = new (string, string)[count];
        for (int i = 0; i < links.Length; i++)
        {
            links[i] = (
                reader.Text(NameAt(i), CfgLayout.RingStatus.NameCapacity),
                reader.Text(StateAt(i), CfgLayout.RingStatus.StateCapacity));
        }

        return new RingStatusResponse(header.Error, links);
    }

    /// <inheritdoc cref="StatusResponse.WriteTo"/>
    public int WriteTo(Span<byte> destination)
    {
        int count = Links?.Count ?? 0;
        if (count > CfgLayout.RingStatus.MostLinks)
        {
            Throw.BadArgument(nameof(Links), "There can be at most 16 links.");
        }

        WireWriter writer = WireWriter.ForResponse(destination, RingStatusRequest.ResponseId, Size, Error);
        writer.UInt32(CfgLayout.RingStatus.Count, (uint)count);
        for (int i = 0; i < count; i++)
        {
            (string name, string state) = Links![i];
            writer.Name(NameAt(i), CfgLayout.RingStatus.NameCapacity, name, nameof(Links));
            writer.Name(StateAt(i), CfgLayout.RingStatus.StateCapacity, state, nameof(Links));
        }

        return writer.Length;
    }

    private static int NameAt(int link) => CfgLayout.RingStatus.Names + (CfgLayout.RingStatus.NameCapacity * link);

    private static int StateAt(int link) => CfgLayout.RingStatus.States + (CfgLayout.RingStatus.StateCapacity * link);

    // For the generated ToString, which would show only the type of the list.
    private bool PrintMembers(StringBuilder builder)
    {
        _ = builder.Append(
            WireText.Numbers, $"Error = {Error}, Links = [{string.Join(", ", Links ?? [])}]");
        return true;
    }
}

/// <summary>
/// A request that subscribes to <see cref="TestShutdownEvent"/>, with which corosync asks its clients whether it may
/// shut down. It corresponds to corosync_cfg_trackstart(3). Never send this request to corosync 2.x, which does not
/// check request ids and can crash.
/// </summary>
/// <remarks>Source: protocol-docs/cfg.md, "TRACKSTART and TRACKSTOP".</remarks>
public readonly record struct CfgTrackStartRequest : IWireRequest<StatusResponse>
{
    /// <inheritdoc/>
    public static string Name => "cfg trackstart";
    /// <inheritdoc/>
    public static int Id => 10;
    /// <inheritdoc/>
    public static int Size => WireLayout.NumberRequestSize;
    /// <inheritdoc/>
    public static int ResponseId => 2;

    /// <inheritdoc cref="TrackStartRequest.Read"/>
    public static CfgTrackStartRequest Read(ReadOnlySpan<byte> source) =>
        WireReader.BareRequest<CfgTrackStartRequest>(source, "cfg TRACKSTART request", Id, Size);

    /// <inheritdoc/>
    public int WriteTo(Span<byte> destination) => WireWriter.ForRequest(destination, Id, Size).Length;
}

/// <summary>
/// A request that unsubscribes from <see cref="TestShutdownEvent"/>, with which corosync asks its clients whether it
/// may shut down. It corresponds to corosync_cfg_trackstop(3). Never send this request to corosync 2.x, which does not
/// check request ids and can crash.
/// </summary>
/// <remarks>
/// <para>
/// If corosync is waiting for replies to that event, it counts this request as the client's consent to the shutdown.
/// </para>
/// <para>Source: protocol-docs/cfg.md, "TRACKSTART and TRACKSTOP".</para>
/// </remarks>
public readonly record struct CfgTrackStopRequest : IWireRequest<StatusResponse>
{
    /// <inheritdoc/>
    public static string Name => "cfg trackstop";
    /// <inheritdoc/>
    public static int Id => 11;
    /// <inheritdoc/>
    public static int Size => WireLimits.RequestHeaderSize;
    /// <inheritdoc/>
    public static int ResponseId => 3;

    /// <inheritdoc cref="TrackStartRequest.Read"/>
    public static CfgTrackStopRequest Read(ReadOnlySpan<byte> source) =>
        WireReader.BareRequest<CfgTrackStopRequest>(source, "cfg TRACKSTOP request", Id, Size);

    /// <inheritdoc/>
    public int WriteTo(Span<byte> destination) => WireWriter.ForRequest(destination, Id, Size).Length;
}

/// <summary>
/// A request that tells corosync whether it may shut down. It corresponds to corosync_cfg_replyto_shutdown(3). Send it
/// exactly once for each <see cref="TestShutdownEvent"/>. corosync only counts the replies. If you reply twice, it
/// counts your second reply as another client's.
/// </summary>
/// <param name="Allow">Whether the client allows corosync to shut down.</param>
/// <remarks>Source: protocol-docs/cfg.md, "REPLYTOSHUTDOWN".</remarks>
public readonly record struct ReplyToShutdownRequest(bool Allow) : IWireRequest<StatusResponse>
{
    /// <inheritdoc/>
    public static string Name => "cfg replyto_shutdown";
    /// <inheritdoc/>
    public static int Id => 4;
    /// <inheritdoc/>
    public static int Size => WireLayout.NumberRequestSize;
    /// <inheritdoc/>
    public static int ResponseId => 13;

    /// <inheritdoc cref="TrackStartRequest.Read"/>
    public static ReplyToShutdownRequest Read(ReadOnlySpan<byte> source) =>
        new(WireReader.NumberRequest<uint>(source, "REPLYTOSHUTDOWN request", Id) != 0);

    /// <inheritdoc/>
    public int WriteTo(Span<byte> destination) => WireWriter.NumberRequest(destination, Id, Allow ? 1u : 0u);
}
