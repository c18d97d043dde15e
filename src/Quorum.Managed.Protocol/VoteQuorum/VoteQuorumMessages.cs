namespace Quorum.Managed.Protocol.VoteQuorum;

/// <summary>
/// A request that asks corosync's votequorum service about one node, and about the votes of the current members. It
/// corresponds to votequorum_getinfo(3).
/// </summary>
/// <param name="NodeId">The id of the node to ask about, or 0 for the local node.</param>
/// <remarks>Source: protocol-docs/votequorum.md, "GETINFO".</remarks>
public readonly record struct GetInfoRequest(NodeId NodeId) : IWireRequest<GetInfoResponse>
{
    /// <inheritdoc/>
    public static string Name => "votequorum getinfo";
    /// <inheritdoc/>
    public static int Id => 0;
    /// <inheritdoc/>
    public static int Size => WireLayout.NumberRequestSize;
    /// <inheritdoc/>
    public static int ResponseId => 1;

    /// <inheritdoc cref="Cfg.GetNodeAddressesRequest.IsAnswer"/>
    public static bool IsAnswer(CorosyncError error) => error is CorosyncError.Ok or CorosyncError.NotExist;

    /// <inheritdoc cref="TrackStartRequest.Read"/>
    public static GetInfoRequest Read(ReadOnlySpan<byte> source) =>
        new(WireReader.NumberRequest<NodeId>(source, "GETINFO request", Id));

    /// <inheritdoc/>
    public int WriteTo(Span<byte> destination) => WireWriter.NumberRequest(destination, Id, NodeId);
}

/// <summary>The response to a <see cref="GetInfoRequest"/>, with information about a node and the votes.</summary>
/// <param name="Error">
/// The result of the request. It is <see cref="CorosyncError.Ok"/> on success, and <see cref="CorosyncError.NotExist"/>
/// if corosync has not seen the node since corosync started.
/// </param>
/// <param name="Info">The information about the node and the votes, or <c>default</c> if the request failed.</param>
/// <remarks>Source: protocol-docs/votequorum.md, "GETINFO".</remarks>
public readonly record struct GetInfoResponse(CorosyncError Error, VoteQuorumInfo Info = default)
    : IWireResponse<GetInfoResponse>
{
    /// <summary>The size of the message in bytes. It is the same if the request failed.</summary>
    public static int Size => VoteQuorumLayout.Info.Size;

    static int IWireResponse<GetInfoResponse>.MaxSize => Size;

    /// <inheritdoc/>
    public static GetInfoResponse Read(ReadOnlySpan<byte> source, int id)
    {
        WireReader reader = WireReader.ForResponse(
            source, "GETINFO response", id, Size, out ResponseHeader header);
        return new GetInfoResponse(header.Error, header.Error != CorosyncError.Ok ? default : new VoteQuorumInfo
        {
            NodeId = reader.Node(VoteQuorumLayout.Info.Node),
            State = (VoteQuorumNodeState)reader.UInt32(VoteQuorumLayout.Info.State),
            Votes = reader.UInt32(VoteQuorumLayout.Info.Votes),
            ExpectedVotes = reader.UInt32(VoteQuorumLayout.Info.Expected),
            HighestExpectedVotes = reader.UInt32(VoteQuorumLayout.Info.HighestExpected),
            TotalVotes = reader.UInt32(VoteQuorumLayout.Info.Total),
            Quorum = reader.UInt32(VoteQuorumLayout.Info.Quorum),
            Flags = (VoteQuorumFlags)reader.UInt32(VoteQuorumLayout.Info.Flags),
            DeviceVotes = reader.UInt32(VoteQuorumLayout.Info.DeviceVotes),
            DeviceName = reader.Text(VoteQuorumLayout.Info.DeviceName, VoteQuorumLayout.Info.DeviceNameCapacity),
        });
    }

    /// <inheritdoc cref="StatusResponse.WriteTo"/>
    public int WriteTo(Span<byte> destination)
    {
        WireWriter writer = WireWriter.ForResponse(destination, GetInfoRequest.ResponseId, Size, Error);
        if (Error == CorosyncError.Ok)
        {
            writer.UInt32(VoteQuorumLayout.Info.Node, Info.NodeId.Value);
            writer.UInt32(VoteQuorumLayout.Info.State, (uint)Info.State);
            writer.UInt32(VoteQuorumLayout.Info.Votes, Info.Votes);
            writer.UInt32(VoteQuorumLayout.Info.Expected, Info.ExpectedVotes);
            writer.UInt32(VoteQuorumLayout.Info.HighestExpected, Info.HighestExpectedVotes);
            writer.UInt32(VoteQuorumLayout.Info.Total, Info.TotalVotes);
            writer.UInt32(VoteQuorumLayout.Info.Quorum, Info.Quorum);
            writer.UInt32(VoteQuorumLayout.Info.Flags, (uint)Info.Flags);
            writer.UInt32(VoteQuorumLayout.Info.DeviceVotes, Info.DeviceVotes);
            writer.Name(
                VoteQuorumLayout.Info.DeviceName,
                VoteQuorumLayout.Info.DeviceNameCapacity,
                Info.DeviceName ?? "",
                nameof(VoteQuorumInfo.DeviceName));
        }

        return writer.Length;
    }
}

/// <summary>
/// A request that subscribes to the events of corosync's votequorum service. It corresponds to
/// votequorum_trackstart(3). If the flags ask for the current state, the events that report that state arrive before
/// the response.
/// </summary>
/// <param name="Context">A value of your choice, which corosync includes in each event.</param>
/// <param name="Flags">
/// Specifies whether corosync sends the current state, later changes or both. corosync accepts unknown bits.
/// </param>
/// <remarks>Source: protocol-docs/votequorum.md, "TRACKSTART".</remarks>
public readonly record struct VoteQuorumTrackStartRequest(ulong Context, TrackFlags Flags)
    : IWireRequest<StatusResponse>
{
    /// <inheritdoc/>
    public static string Name => "votequorum trackstart";
    /// <inheritdoc/>
    public static int Id => 3;
    /// <inheritdoc/>
    public static int Size => VoteQuorumLayout.Track.StartSize;
    /// <inheritdoc/>
    public static int ResponseId => 0;

    /// <inheritdoc cref="TrackStartRequest.Read"/>
    public static VoteQuorumTrackStartRequest Read(ReadOnlySpan<byte> source)
    {
        WireReader reader = WireReader.ForRequest(source, "votequorum TRACKSTART request", Id, Size);
        return new VoteQuorumTrackStartRequest(
            reader.UInt64(VoteQuorumLayout.Track.Context),
            (TrackFlags)reader.UInt32(VoteQuorumLayout.Track.Flags));
    }

    /// <inheritdoc/>
    public int WriteTo(Span<byte> destination)
    {
        WireWriter writer = WireWriter.ForRequest(destination, Id, Size);
        writer.UInt64(VoteQuorumLayout.Track.Context, Context);
        writer.UInt32(VoteQuorumLayout.Track.Flags, (uint)Flags);
        return writer.Length;
    }
}

/// <summary>
/// A request that unsubscribes from the events of corosync's votequorum service. It corresponds to
/// votequorum_trackstop(3).
/// </summary>
/// <remarks>
/// <para>
/// If the client is not subscribed, the request fails with <see cref="CorosyncError.NotExist"/>. This differs from the
/// quorum service, whose <see cref="TrackStopRequest"/> succeeds in that case.
/// </para>
/// <para>Source: protocol-docs/votequorum.md, "TRACKSTOP".</para>
/// </remarks>
public readonly record struct VoteQuorumTrackStopRequest : IWireRequest<StatusResponse>
{
    /// <inheritdoc/>
    public static string Name => "votequorum trackstop";
    /// <inheritdoc/>
    public static int Id => 4;
    /// <inheritdoc/>
    public static int Size => WireLimits.RequestHeaderSize;
    /// <inheritdoc/>
    public static int ResponseId => 0;

    /// <inheritdoc cref="TrackStartRequest.Read"/>
    public static VoteQuorumTrackStopRequest Read(ReadOnlySpan<byte> source) =>
        WireReader.BareRequest<VoteQuorumTrackStopRequest>(source, "votequorum TRACKSTOP request", Id, Size);

    /// <inheritdoc/>
    public int WriteTo(Span<byte> destination) => WireWriter.ForRequest(destination, Id, Size).Length;
}
