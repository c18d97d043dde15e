using System.Runtime.InteropServices;
using Quorum.Managed.Protocol.VoteQuorum;

namespace Quorum.Managed.Protocol;

/// <summary>
/// An event that reports whether the local node is quorate, and the state of every known node. It corresponds to the
/// quorum callback of corosync's votequorum service.
/// </summary>
/// <remarks>
/// <para>The event has no ring id. Take that from the most recent <see cref="VoteQuorumNodeListEvent"/>.</para>
/// <para>
/// This struct does not copy its data, but points into the buffer that it was read or created from. Use the struct only
/// while that buffer is unchanged.
/// </para>
/// <para>Source: votequorum_trackstart(3), protocol-docs/votequorum.md, "Quorum notification".</para>
/// </remarks>
public readonly ref struct VoteQuorumChangedEvent : IWireEvent<VoteQuorumChangedEvent>
{
    private const int MostNodes = WireLimits.MaxNodes + 1;  // and the quorum device

    /// <summary>Creates an event that you can serialize with <see cref="WriteTo"/>.</summary>
    /// <param name="quorate">Whether the local node is quorate.</param>
    /// <param name="context">
    /// The number that the client chose as the context in its <see cref="VoteQuorumTrackStartRequest"/>.
    /// </param>
    /// <param name="nodes">All known nodes, and the quorum device if there is one. The span is not copied.</param>
    /// <exception cref="ArgumentException">
    /// <paramref name="nodes"/> has more entries than <see cref="WireLimits.MaxNodes"/> nodes plus one quorum device.
    /// </exception>
    public VoteQuorumChangedEvent(bool quorate, ulong context, ReadOnlySpan<VoteQuorumNode> nodes)
    {
        Throw.IfTooLong(nodes.Length, nameof(nodes), MostNodes);
        Quorate = quorate;
        Context = context;
        Nodes = nodes;
    }

    /// <inheritdoc/>
    public static int Id => 3;

    /// <summary>Whether the local node is quorate.</summary>
    public bool Quorate { get; }

    /// <summary>
    /// The number that the client chose as the context in its <see cref="VoteQuorumTrackStartRequest"/>.
    /// </summary>
    public ulong Context { get; }

    /// <summary>
    /// All nodes that corosync knows, including dead ones, in no particular order. If a quorum device is registered on
    /// the local node, it is the last entry.
    /// </summary>
    public ReadOnlySpan<VoteQuorumNode> Nodes { get; }

    /// <summary>
    /// Returns the size in bytes of an event that has the given number of entries in <see cref="Nodes"/>.
    /// </summary>
    public static int SizeOf(int count) => VoteQuorumLayout.Quorum.Nodes + (VoteQuorumLayout.Quorum.NodeSize * count);

    /// <inheritdoc/>
    public static VoteQuorumChangedEvent Read(ReadOnlySpan<byte> source)
    {
        WireReader reader = WireReader.ForEvent(
            source, "votequorum quorum notification", Id, VoteQuorumLayout.Quorum.Nodes);
        int count = reader.NodeCount(VoteQuorumLayout.Quorum.Count, MostNodes);
        ReadOnlySpan<byte> nodes = reader.Slice(
            VoteQuorumLayout.Quorum.Nodes, count * VoteQuorumLayout.Quorum.NodeSize);
        return new VoteQuorumChangedEvent(
            reader.Quorate(VoteQuorumLayout.Quorum.Quorate),
            reader.UInt64(VoteQuorumLayout.Quorum.Context),
            MemoryMarshal.Cast<byte, VoteQuorumNode>(nodes));
    }

    /// <inheritdoc cref="StatusResponse.WriteTo"/>
    public int WriteTo(Span<byte> destination)
    {
        WireWriter writer = WireWriter.ForResponse(destination, Id, SizeOf(Nodes.Length), CorosyncError.Ok);
        writer.Quorate(VoteQuorumLayout.Quorum.Quorate, Quorate);
        writer.UInt64(VoteQuorumLayout.Quorum.Context, Context);
        writer.UInt32(VoteQuorumLayout.Quorum.Count, (uint)Nodes.Length);
        writer.Bytes(VoteQuorumLayout.Quorum.Nodes, MemoryMarshal.AsBytes(Nodes));
        return writer.Length;
    }
}

/// <summary>A node and its state, as listed in a notification of corosync's votequorum service.</summary>
/// <param name="Id">The id of the node, or 0 for the quorum device that is registered on the local node.</param>
/// <param name="State">
/// The state of the node. It is <see cref="VoteQuorumNodeState.None"/> for the quorum device.
/// </param>
/// <remarks>
/// <para>In memory, this struct has the same layout as in a message, which is two 32-bit numbers.</para>
/// <para>Source: votequorum_trackstart(3), protocol-docs/votequorum.md, "Quorum notification".</para>
/// </remarks>
public readonly record struct VoteQuorumNode(NodeId Id, VoteQuorumNodeState State)
{
    /// <summary>Whether this entry describes the quorum device rather than a node.</summary>
    public bool IsDevice => Id.Value == 0;
}

/// <summary>
/// An event that reports which nodes are members of the cluster. It corresponds to the node list callback of corosync's
/// votequorum service.
/// </summary>
/// <remarks>
/// <para>
/// This struct does not copy its data, but points into the buffer that it was read or created from. Use the struct only
/// while that buffer is unchanged.
/// </para>
/// <para>Source: votequorum_trackstart(3), protocol-docs/votequorum.md, "Node list notification".</para>
/// </remarks>
public readonly ref struct VoteQuorumNodeListEvent : IWireEvent<VoteQuorumNodeListEvent>
{
    /// <summary>Creates an event that you can serialize with <see cref="WriteTo"/>.</summary>
    /// <param name="context">
    /// The number that the client chose as the context in its <see cref="VoteQuorumTrackStartRequest"/>.
    /// </param>
    /// <param name="ringId">The id of the membership, which is the set of nodes that can reach each other.</param>
    /// <param name="members">The nodes in the membership. The span is not copied.</param>
    /// <exception cref="ArgumentException">
    /// <paramref name="members"/> has more than <see cref="WireLimits.MaxNodes"/> nodes.
    /// </exception>
    public VoteQuorumNodeListEvent(ulong context, RingId ringId, ReadOnlySpan<NodeId> members)
    {
        Throw.IfTooLong(members.Length, nameof(members));
        Context = context;
        RingId = ringId;
        Members = members;
    }

    /// <inheritdoc/>
    public static int Id => 5;

    /// <summary>
    /// The number that the client chose as the context in its <see cref="VoteQuorumTrackStartRequest"/>.
    /// </summary>
    public ulong Context { get; }

    /// <summary>The id of the membership, which is the set of nodes that can reach each other.</summary>
    public RingId RingId { get; }

    /// <summary>The nodes in the membership.</summary>
    public ReadOnlySpan<NodeId> Members { get; }

    /// <summary>Returns the size in bytes of an event that lists the given number of nodes.</summary>
    public static int SizeOf(int memberCount) => VoteQuorumLayout.NodeList.Members + (NodeId.Size * memberCount);

    /// <inheritdoc/>
    public static VoteQuorumNodeListEvent Read(ReadOnlySpan<byte> source)
    {
        WireReader reader = WireReader.ForEvent(
            source, "votequorum node list notification", Id, VoteQuorumLayout.NodeList.Members);
        int count = reader.NodeCount(VoteQuorumLayout.NodeList.Count);
        return new VoteQuorumNodeListEvent(
            reader.UInt64(VoteQuorumLayout.NodeList.Context),
            reader.Ring(VoteQuorumLayout.NodeList.Ring),
            reader.Nodes(VoteQuorumLayout.NodeList.Members, count));
    }

    /// <inheritdoc cref="StatusResponse.WriteTo"/>
    public int WriteTo(Span<byte> destination)
    {
        WireWriter writer = WireWriter.ForResponse(destination, Id, SizeOf(Members.Length), CorosyncError.Ok);
        writer.UInt64(VoteQuorumLayout.NodeList.Context, Context);
        writer.Ring(VoteQuorumLayout.NodeList.Ring, RingId);
        writer.UInt32(VoteQuorumLayout.NodeList.Count, (uint)Members.Length);
        writer.Nodes(VoteQuorumLayout.NodeList.Members, Members);
        return writer.Length;
    }
}

/// <summary>
/// An event that reports that the cluster's expected number of votes was set. It corresponds to the expected votes
/// callback of corosync's votequorum service.
/// </summary>
/// <param name="Context">
/// The number that the client chose as the context in its <see cref="VoteQuorumTrackStartRequest"/>.
/// </param>
/// <param name="ExpectedVotes">The new number of expected votes. It can be the same as the previous number.</param>
/// <remarks>Source: votequorum_trackstart(3), protocol-docs/votequorum.md, "Expected votes notification".</remarks>
public readonly record struct VoteQuorumExpectedVotesEvent(ulong Context, uint ExpectedVotes)
    : IWireEvent<VoteQuorumExpectedVotesEvent>
{
    /// <inheritdoc/>
    public static int Id => 4;

    /// <summary>The size of the message in bytes.</summary>
    public static int Size => VoteQuorumLayout.ExpectedVotes.Size;

    /// <inheritdoc/>
    public static VoteQuorumExpectedVotesEvent Read(ReadOnlySpan<byte> source)
    {
        WireReader reader = WireReader.ForEvent(source, "expected votes notification", Id, Size);
        return new VoteQuorumExpectedVotesEvent(
            reader.UInt64(VoteQuorumLayout.ExpectedVotes.Context),
            reader.UInt32(VoteQuorumLayout.ExpectedVotes.Expected));
    }

    /// <inheritdoc cref="StatusResponse.WriteTo"/>
    public int WriteTo(Span<byte> destination)
    {
        WireWriter writer = WireWriter.ForResponse(destination, Id, Size, CorosyncError.Ok);
        writer.UInt64(VoteQuorumLayout.ExpectedVotes.Context, Context);
        writer.UInt32(VoteQuorumLayout.ExpectedVotes.Expected, ExpectedVotes);
        return writer.Length;
    }
}
