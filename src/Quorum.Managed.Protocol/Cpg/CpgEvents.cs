using Quorum.Managed.Protocol.Cpg;

namespace Quorum.Managed.Protocol;

/// <summary>
/// An event that reports that processes have joined or left the connection's group. It corresponds to the configuration
/// change callback of corosync's cpg service.
/// </summary>
/// <remarks>
/// <para>
/// Rely on <see cref="Members"/> to know who is in the group. <see cref="Joined"/> and <see cref="Left"/> only explain
/// why that list changed.
/// </para>
/// <para>
/// This struct does not copy its data, but points into the buffer that it was read or created from. Use the struct only
/// while that buffer is unchanged.
/// </para>
/// <para>Source: cpg_initialize(3), protocol-docs/cpg.md, "CONFCHG".</para>
/// </remarks>
public readonly ref struct CpgChangedEvent : IWireEvent<CpgChangedEvent>
{
    private const int Most = WireLimits.LargestCpgEventSize / CpgLayout.Member.Size;

    /// <summary>Creates an event that you can serialize with <see cref="WriteTo"/>.</summary>
    /// <param name="group">The group's name, at most 128 bytes. The span is not copied.</param>
    /// <param name="members">The group's members after the change. The span is not copied.</param>
    /// <param name="left">The processes that left, each with its reason. The span is not copied.</param>
    /// <param name="joined">The processes that joined, each with its reason. The span is not copied.</param>
    /// <exception cref="ArgumentException"><paramref name="group"/> is longer than 128 bytes.</exception>
    public CpgChangedEvent(
        ReadOnlySpan<byte> group,
        ReadOnlySpan<CpgMember> members,
        ReadOnlySpan<CpgMember> left,
        ReadOnlySpan<CpgMember> joined)
    {
        Group = CpgGroups.Checked(group);
        Members = members;
        Left = left;
        Joined = joined;
    }

    /// <inheritdoc/>
    public static int Id => 4;

    /// <summary>The group's name as raw bytes. By convention, it is encoded in UTF-8.</summary>
    public ReadOnlySpan<byte> Group { get; }

    /// <summary>The group's members after the change, ordered by node id and then by process id.</summary>
    public ReadOnlySpan<CpgMember> Members { get; }

    /// <summary>The processes that left the group, in no particular order.</summary>
    public ReadOnlySpan<CpgMember> Left { get; }

    /// <summary>
    /// The processes that joined the group, in no particular order. In the first such event that a process receives
    /// after joining, this list includes the process itself.
    /// </summary>
    public ReadOnlySpan<CpgMember> Joined { get; }

    /// <summary>Returns the size in bytes of an event whose three lists have the given numbers of processes.</summary>
    public static int SizeOf(int memberCount, int leftCount, int joinedCount) =>
        CpgLayout.Changed.Lists + (CpgLayout.Member.Size * (memberCount + leftCount + joinedCount));

    /// <inheritdoc/>
    public static CpgChangedEvent Read(ReadOnlySpan<byte> source)
    {
        WireReader reader = WireReader.ForEvent(source, "CONFCHG event", Id, CpgLayout.Changed.Lists);
        int members = CpgMembers.Count(reader, CpgLayout.Changed.MemberCount, Most);
        int left = CpgMembers.Count(reader, CpgLayout.Changed.LeftCount, Most);
        int joined = CpgMembers.Count(reader, CpgLayout.Changed.JoinedCount, Most);
        ReadOnlySpan<CpgMember> all = CpgMembers.Read(reader, CpgLayout.Changed.Lists, members + left + joined);
        return new CpgChangedEvent(
            CpgGroups.Bytes(reader, CpgLayout.Group.InMessage),
            all[..members],
            all.Slice(members, left),
            all.Slice(members + left, joined));
    }

    /// <inheritdoc cref="StatusResponse.WriteTo"/>
    public int WriteTo(Span<byte> destination)
    {
        int size = SizeOf(Members.Length, Left.Length, Joined.Length);
        WireWriter writer = WireWriter.ForResponse(destination, Id, size, CorosyncError.Ok);
        CpgGroups.Write(writer, CpgLayout.Group.InMessage, Group);
        writer.UInt32(CpgLayout.Changed.MemberCount, (uint)Members.Length);
        writer.UInt32(CpgLayout.Changed.LeftCount, (uint)Left.Length);
        writer.UInt32(CpgLayout.Changed.JoinedCount, (uint)Joined.Length);
        int offset = CpgMembers.Write(writer, CpgLayout.Changed.Lists, Members);
        offset = CpgMembers.Write(writer, offset, Left);
        CpgMembers.Write(writer, offset, Joined);
        return writer.Length;
    }
}

/// <summary>
/// An event that delivers a message that was sent to the connection's group. A process also receives its own messages.
/// The event corresponds to the deliver callback of corosync's cpg service.
/// </summary>
/// <remarks>
/// <para>
/// This struct does not copy its data, but points into the buffer that it was read or created from. Use the struct only
/// while that buffer is unchanged.
/// </para>
/// <para>Source: cpg_initialize(3), protocol-docs/cpg.md, "DELIVER".</para>
/// </remarks>
public readonly ref struct CpgMessageEvent : IWireEvent<CpgMessageEvent>
{
    /// <summary>Creates an event that you can serialize with <see cref="WriteTo"/>.</summary>
    /// <param name="group">The group's name, at most 128 bytes. The span is not copied.</param>
    /// <param name="nodeId">The id of the node on which the sender runs.</param>
    /// <param name="processId">The process id that the sender specified when it joined the group.</param>
    /// <param name="message">The content of the message. The span is not copied.</param>
    /// <exception cref="ArgumentException"><paramref name="group"/> is longer than 128 bytes.</exception>
    public CpgMessageEvent(ReadOnlySpan<byte> group, NodeId nodeId, uint processId, ReadOnlySpan<byte> message)
    {
        Group = CpgGroups.Checked(group);
        NodeId = nodeId;
        ProcessId = processId;
        Message = message;
    }

    /// <inheritdoc/>
    public static int Id => 5;

    /// <inheritdoc cref="CpgChangedEvent.Group"/>
    public ReadOnlySpan<byte> Group { get; }

    /// <summary>The id of the node on which the sender runs.</summary>
    public NodeId NodeId { get; }

    /// <summary>The process id that the sender specified when it joined the group.</summary>
    public uint ProcessId { get; }

    /// <summary>The content of the group message. It may be empty.</summary>
    public ReadOnlySpan<byte> Message { get; }

    /// <summary>
    /// Returns the size in bytes of an event that carries a group message of the given length in bytes.
    /// </summary>
    public static int SizeOf(int length) => CpgLayout.Deliver.Message + length;

    /// <inheritdoc/>
    public static CpgMessageEvent Read(ReadOnlySpan<byte> source)
    {
        WireReader reader = WireReader.ForEvent(source, "DELIVER event", Id, CpgLayout.Deliver.Message);
        return new CpgMessageEvent(
            CpgGroups.Bytes(reader, CpgLayout.Group.InMessage),
            reader.Node(CpgLayout.Deliver.Node),
            reader.UInt32(CpgLayout.Deliver.Process),
            reader.Bytes(CpgLayout.Deliver.Length, CpgLayout.Deliver.Message));
    }

    /// <inheritdoc cref="StatusResponse.WriteTo"/>
    public int WriteTo(Span<byte> destination)
    {
        WireWriter writer = WireWriter.ForResponse(destination, Id, SizeOf(Message.Length), CorosyncError.Ok);
        CpgGroups.Write(writer, CpgLayout.Group.InMessage, Group);
        writer.UInt32(CpgLayout.Deliver.Length, (uint)Message.Length);
        writer.UInt32(CpgLayout.Deliver.Node, NodeId.Value);
        writer.UInt32(CpgLayout.Deliver.Process, ProcessId);
        writer.Bytes(CpgLayout.Deliver.Message, Message);
        return writer.Length;
    }
}

/// <summary>
/// An event that delivers one fragment of a long message that was sent to the connection's group. Other events can
/// arrive between two fragments, including fragments from other senders.
/// </summary>
/// <remarks>
/// <para>
/// corosync does not check that the lengths of the fragments add up to <see cref="Total"/>, so check that when you
/// reassemble the message.
/// </para>
/// <para>
/// This struct does not copy its data, but points into the buffer that it was read or created from. Use the struct only
/// while that buffer is unchanged.
/// </para>
/// <para>Source: protocol-docs/cpg.md, "PARTIAL_DELIVER".</para>
/// </remarks>
public readonly ref struct CpgFragmentEvent : IWireEvent<CpgFragmentEvent>
{
    /// <summary>Creates an event that you can serialize with <see cref="WriteTo"/>.</summary>
    /// <param name="group">The group's name, at most 128 bytes. The span is not copied.</param>
    /// <param name="nodeId">The id of the node on which the sender runs.</param>
    /// <param name="processId">The process id that the sender specified when it joined the group.</param>
    /// <param name="total">The size of the whole message in bytes.</param>
    /// <param name="part">Whether this is the first, a middle or the last fragment.</param>
    /// <param name="bytes">The content of the fragment. The span is not copied.</param>
    /// <exception cref="ArgumentException"><paramref name="group"/> is longer than 128 bytes.</exception>
    public CpgFragmentEvent(
        ReadOnlySpan<byte> group,
        NodeId nodeId,
        uint processId,
        uint total,
        CpgFragmentPart part,
        ReadOnlySpan<byte> bytes)
    {
        Group = CpgGroups.Checked(group);
        NodeId = nodeId;
        ProcessId = processId;
        Total = total;
        Part = part;
        Bytes = bytes;
    }

    /// <inheritdoc/>
    public static int Id => 17;

    /// <inheritdoc cref="CpgChangedEvent.Group"/>
    public ReadOnlySpan<byte> Group { get; }

    /// <inheritdoc cref="CpgMessageEvent.NodeId"/>
    public NodeId NodeId { get; }

    /// <inheritdoc cref="CpgMessageEvent.ProcessId"/>
    public uint ProcessId { get; }

    /// <summary>
    /// The size in bytes of the whole message that this fragment belongs to, as stated by the sender.
    /// </summary>
    public uint Total { get; }

    /// <summary>
    /// Whether this is the first, a middle or the last fragment of the message. A value that has no name in the enum is
    /// passed on unchanged.
    /// </summary>
    public CpgFragmentPart Part { get; }

    /// <summary>The content of this fragment of the message.</summary>
    public ReadOnlySpan<byte> Bytes { get; }

    /// <summary>Returns the size in bytes of an event that carries a fragment of the given length in bytes.</summary>
    public static int SizeOf(int length) => CpgLayout.DeliverFragment.Bytes + length;

    /// <inheritdoc/>
    public static CpgFragmentEvent Read(ReadOnlySpan<byte> source)
    {
        WireReader reader = WireReader.ForEvent(
            source, "PARTIAL_DELIVER event", Id, CpgLayout.DeliverFragment.Bytes);
        return new CpgFragmentEvent(
            CpgGroups.Bytes(reader, CpgLayout.Group.InMessage),
            reader.Node(CpgLayout.DeliverFragment.Node),
            reader.UInt32(CpgLayout.DeliverFragment.Process),
            reader.UInt32(CpgLayout.DeliverFragment.Total),
            (CpgFragmentPart)reader.UInt32(CpgLayout.DeliverFragment.Part),
            reader.Bytes(CpgLayout.DeliverFragment.Length, CpgLayout.DeliverFragment.Bytes));
    }

    /// <inheritdoc cref="StatusResponse.WriteTo"/>
    public int WriteTo(Span<byte> destination)
    {
        WireWriter writer = WireWriter.ForResponse(destination, Id, SizeOf(Bytes.Length), CorosyncError.Ok);
        CpgGroups.Write(writer, CpgLayout.Group.InMessage, Group);
        writer.UInt32(CpgLayout.DeliverFragment.Total, Total);
        writer.UInt32(CpgLayout.DeliverFragment.Length, (uint)Bytes.Length);
        writer.UInt32(CpgLayout.DeliverFragment.Node, NodeId.Value);
        writer.UInt32(CpgLayout.DeliverFragment.Process, ProcessId);
        writer.UInt32(CpgLayout.DeliverFragment.Part, (uint)Part);
        writer.Bytes(CpgLayout.DeliverFragment.Bytes, Bytes);
        return writer.Length;
    }
}

/// <summary>
/// An event that reports which nodes are members of the cluster. It corresponds to the totem callback of corosync's cpg
/// service. Every connection to that service receives it when the membership changes, even if the connection has not
/// joined a group.
/// </summary>
/// <remarks>
/// <para>
/// This struct does not copy its data, but points into the buffer that it was read or created from. Use the struct only
/// while that buffer is unchanged.
/// </para>
/// <para>Source: cpg_model_initialize(3), protocol-docs/cpg.md, "TOTEM_CONFCHG".</para>
/// </remarks>
public readonly ref struct CpgRingEvent : IWireEvent<CpgRingEvent>
{
    /// <summary>Creates an event that you can serialize with <see cref="WriteTo"/>.</summary>
    /// <param name="ringId">The id of the membership, which is the set of nodes that can reach each other.</param>
    /// <param name="members">The nodes in the membership. The span is not copied.</param>
    /// <exception cref="ArgumentException">
    /// <paramref name="members"/> has more than <see cref="WireLimits.MaxNodes"/> nodes.
    /// </exception>
    public CpgRingEvent(RingId ringId, ReadOnlySpan<NodeId> members)
    {
        Throw.IfTooLong(members.Length, nameof(members));
        RingId = ringId;
        Members = members;
    }

    /// <inheritdoc/>
    public static int Id => 13;

    /// <summary>The id of the membership, which is the set of nodes that can reach each other.</summary>
    public RingId RingId { get; }

    /// <summary>The nodes in the membership.</summary>
    public ReadOnlySpan<NodeId> Members { get; }

    /// <summary>Returns the size in bytes of an event that lists the given number of nodes.</summary>
    public static int SizeOf(int memberCount) => CpgLayout.Ring.EmptySize + (NodeId.Size * memberCount);

    /// <inheritdoc/>
    public static CpgRingEvent Read(ReadOnlySpan<byte> source)
    {
        WireReader reader = WireReader.ForEvent(source, "TOTEM_CONFCHG event", Id, CpgLayout.Ring.Members);
        int count = reader.NodeCount(CpgLayout.Ring.Count);
        return new CpgRingEvent(reader.Ring(CpgLayout.Ring.RingId), reader.Nodes(CpgLayout.Ring.Members, count));
    }

    /// <inheritdoc cref="StatusResponse.WriteTo"/>
    public int WriteTo(Span<byte> destination)
    {
        WireWriter writer = WireWriter.ForResponse(destination, Id, SizeOf(Members.Length), CorosyncError.Ok);
        writer.Ring(CpgLayout.Ring.RingId, RingId);
        writer.UInt32(CpgLayout.Ring.Count, (uint)Members.Length);
        writer.Nodes(CpgLayout.Ring.Members, Members);
        return writer.Length;
    }
}
