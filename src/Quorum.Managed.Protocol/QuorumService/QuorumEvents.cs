namespace Quorum.Managed.Protocol;

/// <summary>The message ids of the events that corosync's quorum service sends.</summary>
/// <remarks>Source: protocol-docs/quorum-messages.md, "Events".</remarks>
public static class QuorumEventIds
{
    /// <summary>
    /// The id of <see cref="QuorumChangedV0Event"/>, which is sent to connections that use
    /// <see cref="QuorumModel.V0"/>.
    /// </summary>
    public const int QuorumChangedV0 = 3;

    /// <summary>
    /// The id of <see cref="QuorumChangedEvent"/>, which is sent to connections that use <see cref="QuorumModel.V1"/>.
    /// </summary>
    public const int QuorumChanged = 6;

    /// <summary>
    /// The id of <see cref="NodeListChangedEvent"/>, which is sent to connections that use
    /// <see cref="QuorumModel.V1"/>.
    /// </summary>
    public const int NodeListChanged = 7;
}

/// <summary>
/// An event that reports whether the local node is quorate. It is sent to connections that use
/// <see cref="QuorumModel.V1"/>, and corresponds to the quorum callback of quorum_model_initialize(3).
/// </summary>
/// <remarks>
/// <para>
/// This struct does not copy its data, but points into the buffer that it was read or created from. Use the struct only
/// while that buffer is unchanged.
/// </para>
/// <para>Source: protocol-docs/quorum-messages.md, "V1 quorum notification".</para>
/// </remarks>
public readonly ref struct QuorumChangedEvent : IWireEvent<QuorumChangedEvent>
{
    /// <inheritdoc/>
    public static int Id => QuorumEventIds.QuorumChanged;

    /// <summary>Creates an event that you can serialize with <see cref="WriteTo"/>.</summary>
    /// <param name="quorate">Whether the local node is quorate.</param>
    /// <param name="ringId">The id of the membership, which is the set of nodes that can reach each other.</param>
    /// <param name="members">The nodes in the membership. The span is not copied.</param>
    /// <exception cref="ArgumentException">
    /// <paramref name="members"/> has more than <see cref="WireLimits.MaxNodes"/> nodes.
    /// </exception>
    public QuorumChangedEvent(bool quorate, RingId ringId, ReadOnlySpan<NodeId> members)
    {
        Throw.IfTooLong(members.Length, nameof(members));
        Quorate = quorate;
        RingId = ringId;
        Members = members;
    }

    /// <summary>Whether the local node is quorate.</summary>
    public bool Quorate { get; }

    /// <summary>The id of the membership, which is the set of nodes that can reach each other.</summary>
    public RingId RingId { get; }

    /// <summary>The nodes in the membership.</summary>
    public ReadOnlySpan<NodeId> Members { get; }

    /// <summary>Returns the size in bytes of an event that lists the given number of nodes.</summary>
    public static int SizeOf(int memberCount) => QuorumLayout.V1.EmptySize + (NodeId.Size * memberCount);

    /// <inheritdoc/>
    public static QuorumChangedEvent Read(ReadOnlySpan<byte> source)
    {
        WireReader reader = WireReader.ForEvent(source, "V1 quorum notification", Id, QuorumLayout.V1.Members);
        int count = reader.NodeCount(QuorumLayout.V1.MemberCount);
        return new QuorumChangedEvent(
            reader.Quorate(QuorumLayout.V1.Quorate),
            reader.Ring(QuorumLayout.V1.Ring),
            reader.Nodes(QuorumLayout.V1.Members, count));
    }

    /// <inheritdoc cref="StatusResponse.WriteTo"/>
    public int WriteTo(Span<byte> destination)
    {
        WireWriter writer = WireWriter.ForResponse(destination, Id, SizeOf(Members.Length), CorosyncError.Ok);
        writer.Quorate(QuorumLayout.V1.Quorate, Quorate);
        writer.Ring(QuorumLayout.V1.Ring, RingId);
        writer.UInt32(QuorumLayout.V1.MemberCount, (uint)Members.Length);
        writer.Nodes(QuorumLayout.V1.Members, Members);
        return writer.Length;
    }
}

/// <summary>
/// An event that reports which nodes are members of the cluster, and which have joined or left. It is sent to
/// connections that use <see cref="QuorumModel.V1"/>, and corresponds to the node list callback of
/// quorum_model_initialize(3).
/// </summary>
/// <remarks>
/// <para>
/// This struct does not copy its data, but points into the buffer that it was read or created from. Use the struct only
/// while that buffer is unchanged.
/// </para>
/// <para>
/// If a node restarted before the others noticed that it was gone, it appears in both <see cref="Joined"/> and
/// <see cref="Left"/>.
/// </para>
/// <para>Source: protocol-docs/quorum-messages.md, "V1 node list notification".</para>
/// </remarks>
public readonly ref struct NodeListChangedEvent : IWireEvent<NodeListChangedEvent>
{
    /// <inheritdoc/>
    public static int Id => QuorumEventIds.NodeListChanged;

    /// <summary>Creates an event that you can serialize with <see cref="WriteTo"/>.</summary>
    /// <param name="ringId">The id of the membership, which is the set of nodes that can reach each other.</param>
    /// <param name="members">The nodes in the membership. The span is not copied.</param>
    /// <param name="joined">The nodes that joined since the previous membership. The span is not copied.</param>
    /// <param name="left">The nodes that left since the previous membership. The span is not copied.</param>
    /// <exception cref="ArgumentException">
    /// One of the lists has more than <see cref="WireLimits.MaxNodes"/> nodes.
    /// </exception>
    public NodeListChangedEvent(
        RingId ringId, ReadOnlySpan<NodeId> members, ReadOnlySpan<NodeId> joined, ReadOnlySpan<NodeId> left)
    {
        Throw.IfTooLong(members.Length, nameof(members));
        Throw.IfTooLong(joined.Length, nameof(joined));
        Throw.IfTooLong(left.Length, nameof(left));
        RingId = ringId;
        Members = members;
        Joined = joined;
        Left = left;
    }

    /// <summary>The id of the membership, which is the set of nodes that can reach each other.</summary>
    public RingId RingId { get; }

    /// <summary>The nodes in the membership.</summary>
    public ReadOnlySpan<NodeId> Members { get; }

    /// <summary>
    /// The nodes that joined since the previous membership. The list is empty in the event that reports the current
    /// state when a client subscribes.
    /// </summary>
    public ReadOnlySpan<NodeId> Joined { get; }

    /// <summary>
    /// The nodes that left since the previous membership. The list is empty in the event that reports the current state
    /// when a client subscribes.
    /// </summary>
    public ReadOnlySpan<NodeId> Left { get; }

    /// <summary>Returns the size in bytes of an event whose three lists have the given numbers of nodes.</summary>
    public static int SizeOf(int memberCount, int joinedCount, int leftCount) =>
        QuorumLayout.NodeList.EmptySize + (NodeId.Size * (memberCount + joinedCount + leftCount));

    /// <inheritdoc/>
    public static NodeListChangedEvent Read(ReadOnlySpan<byte> source)
    {
        WireReader reader = WireReader.ForEvent(source, "V1 node list notification", Id, QuorumLayout.NodeList.Lists);
        int members = reader.NodeCount(QuorumLayout.NodeList.MemberCount);
        int joined = reader.NodeCount(QuorumLayout.NodeList.JoinedCount);
        int left = reader.NodeCount(QuorumLayout.NodeList.LeftCount);
        ReadOnlySpan<NodeId> all = reader.Nodes(QuorumLayout.NodeList.Lists, members + joined + left);
        return new NodeListChangedEvent(
            reader.Ring(QuorumLayout.NodeList.Ring),
            all[..members],
            all.Slice(members, joined),
            all.Slice(members + joined, left));
    }

    /// <inheritdoc cref="StatusResponse.WriteTo"/>
    public int WriteTo(Span<byte> destination)
    {
        int size = SizeOf(Members.Length, Joined.Length, Left.Length);
        WireWriter writer = WireWriter.ForResponse(destination, Id, size, CorosyncError.Ok);
        writer.Ring(QuorumLayout.NodeList.Ring, RingId);
        writer.UInt32(QuorumLayout.NodeList.MemberCount, (uint)Members.Length);
        writer.UInt32(QuorumLayout.NodeList.JoinedCount, (uint)Joined.Length);
        writer.UInt32(QuorumLayout.NodeList.LeftCount, (uint)Left.Length);
        int offset = writer.Nodes(QuorumLayout.NodeList.Lists, Members);
        offset = writer.Nodes(offset, Joined);
        writer.Nodes(offset, Left);
        return writer.Length;
    }
}

/// <summary>
/// An event that reports whether the local node is quorate. It is sent to connections that use
/// <see cref="QuorumModel.V0"/>, and corresponds to the callback of quorum_initialize(3).
/// </summary>
/// <remarks>
/// <para>
/// This struct does not copy its data, but points into the buffer that it was read or created from. Use the struct only
/// while that buffer is unchanged.
/// </para>
/// <para>Source: protocol-docs/quorum-messages.md, "V0 notification".</para>
/// </remarks>
public readonly ref struct QuorumChangedV0Event : IWireEvent<QuorumChangedV0Event>
{
    /// <inheritdoc/>
    public static int Id => QuorumEventIds.QuorumChangedV0;

    /// <summary>Creates an event that you can serialize with <see cref="WriteTo"/>.</summary>
    /// <param name="quorate">Whether the local node is quorate.</param>
    /// <param name="ringSequence">The sequence number from the membership's ring id.</param>
    /// <param name="members">The nodes in the membership. The span is not copied.</param>
    /// <exception cref="ArgumentException">
    /// <paramref name="members"/> has more than <see cref="WireLimits.MaxNodes"/> nodes.
    /// </exception>
    public QuorumChangedV0Event(bool quorate, ulong ringSequence, ReadOnlySpan<NodeId> members)
    {
        Throw.IfTooLong(members.Length, nameof(members));
        Quorate = quorate;
        RingSequence = ringSequence;
        Members = members;
    }

    /// <summary>Whether the local node is quorate.</summary>
    public bool Quorate { get; }

    /// <summary>
    /// The sequence number from the membership's ring id. This event does not contain the other part of the ring id,
    /// which is a node id.
    /// </summary>
    public ulong RingSequence { get; }

    /// <summary>The nodes in the membership.</summary>
    public ReadOnlySpan<NodeId> Members { get; }

    /// <summary>Returns the size in bytes of an event that lists the given number of nodes.</summary>
    public static int SizeOf(int memberCount) => QuorumLayout.V0.EmptySize + (NodeId.Size * memberCount);

    /// <inheritdoc/>
    public static QuorumChangedV0Event Read(ReadOnlySpan<byte> source)
    {
        WireReader reader = WireReader.ForEvent(source, "V0 notification", Id, QuorumLayout.V0.Members);
        int count = reader.NodeCount(QuorumLayout.V0.MemberCount);
        return new QuorumChangedV0Event(
            reader.Quorate(QuorumLayout.V0.Quorate),
            reader.UInt64(QuorumLayout.V0.RingSequence),
            reader.Nodes(QuorumLayout.V0.Members, count));
    }

    /// <inheritdoc cref="StatusResponse.WriteTo"/>
    public int WriteTo(Span<byte> destination)
    {
        WireWriter writer = WireWriter.ForResponse(destination, Id, SizeOf(Members.Length), CorosyncError.Ok);
        writer.Quorate(QuorumLayout.V0.Quorate, Quorate);
        writer.UInt64(QuorumLayout.V0.RingSequence, RingSequence);
        writer.UInt32(QuorumLayout.V0.MemberCount, (uint)Members.Length);
        writer.Nodes(QuorumLayout.V0.Members, Members);
        return writer.Length;
    }
}
