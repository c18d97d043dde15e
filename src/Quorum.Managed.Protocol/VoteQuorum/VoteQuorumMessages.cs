namespace Quorum.Managed.Protocol.VoteQuorum;

/// <summary>Asks votequorum about a node and the votes of the partition: votequorum_getinfo(3).</summary>
/// <param name="NodeId">The node; 0 stands for the local node.</param>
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

/// <summary>Answers <see cref="GetInfoRequest"/>.</summary>
/// <param name="Error">
/// <see cref="CorosyncError.Ok"/>, or <see cref="CorosyncError.NotExist"/> when the daemon has not seen the node since
/// it started.
/// </param>
/// <param name="Info">The answer; the default value with an error.</param>
/// <remarks>Source: protocol-docs/votequorum.md, "GETINFO".</remarks>
public readonly record struct GetInfoResponse(CorosyncError Error, VoteQuorumInfo Info = default)
    : IWireResponse<GetInfoResponse>
{
    /// <summary>Bytes of the message, also with an error.</summary>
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

/// <summary>Asks votequorum for events: votequorum_trackstart(3). The first events come before the answer.</summary>
/// <param name="Context">A number of the client's, which comes with each event.</param>
/// <param name="Flags">What to send, and when. The daemon accepts any bits.</param>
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
/// Ends the events of votequorum: votequorum_trackstop(3). If tracking is not on, the daemon refuses it with
/// <see cref="CorosyncError.NotExist"/>, unlike the quorum service's trackstop.
/// </summary>
/// <remarks>Source: protocol-docs/votequorum.md, "TRACKSTOP".</remarks>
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
