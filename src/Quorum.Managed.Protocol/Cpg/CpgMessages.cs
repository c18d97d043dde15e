using System.Runtime.InteropServices;
using System.Text;
using System.Text.Unicode;

namespace Quorum.Managed.Protocol.Cpg;

/// <summary>A request to join a group of corosync's cpg service. It corresponds to cpg_join(3).</summary>
/// <remarks>
/// <para>
/// The response arrives immediately, but the process is not a member until a <see cref="CpgChangedEvent"/> lists it
/// among the processes that joined.
/// </para>
/// <para>A connection can join only once. After it has left its group, it cannot join any group again.</para>
/// <para>Source: protocol-docs/cpg.md, "JOIN".</para>
/// </remarks>
public readonly record struct CpgJoinRequest : IWireRequest<StatusResponse>
{
    /// <summary>Creates a request to join the specified group.</summary>
    /// <param name="group">
    /// The group's name. It must be 1 to 127 bytes long in UTF-8, and must not contain a NUL character. One extra NUL
    /// at the end is allowed, because Pacemaker's group names have one. The names with and without that NUL are
    /// different groups, and you must not use both in one cluster.
    /// </param>
    /// <param name="processId">
    /// An id that no other member of the group has on this node. By convention, it is the pid. In a container, use a
    /// random number, because processes in different containers can have the same pid.
    /// </param>
    /// <param name="tellRing">
    /// Whether corosync should send a <see cref="CpgRingEvent"/> with the cluster's current membership after the join.
    /// </param>
    /// <exception cref="ArgumentException">
    /// <paramref name="group"/> is null, empty or too long, or has a NUL character anywhere but after the name.
    /// </exception>
    public CpgJoinRequest(string group, uint processId, bool tellRing = false)
    {
        Group = CpgGroups.Checked(group, nameof(group));
        ProcessId = processId;
        TellRing = tellRing;
    }

    /// <inheritdoc/>
    public static string Name => "cpg join";
    /// <inheritdoc/>
    public static int Id => 0;
    /// <inheritdoc/>
    public static int Size => CpgLayout.Join.Size;
    /// <inheritdoc/>
    public static int ResponseId => 0;

    /// <summary>
    /// The name of the group. It is null if the request was created with <c>default</c> instead of a constructor. Such
    /// a request cannot be sent.
    /// </summary>
    public string Group { get; }

    /// <summary>The id that distinguishes this process from other members of the group on the same node.</summary>
    public uint ProcessId { get; }

    /// <summary>
    /// Whether corosync should send a <see cref="CpgRingEvent"/> with the cluster's current membership after the join.
    /// </summary>
    public bool TellRing { get; }

    /// <inheritdoc cref="TrackStartRequest.Read"/>
    public static CpgJoinRequest Read(ReadOnlySpan<byte> source)
    {
        WireReader reader = WireReader.ForRequest(source, "JOIN request", Id, Size);
        return new CpgJoinRequest(
            CpgGroups.Name(reader, CpgLayout.Group.InRequest),
            reader.UInt32(CpgLayout.Join.Process),
            (reader.UInt32(CpgLayout.Join.Flags) & CpgLayout.Join.RingEventsFlag) != 0);
    }

    /// <inheritdoc/>
    public int WriteTo(Span<byte> destination)
    {
        WireWriter writer = CpgGroups.ForRequest(destination, Id, Size, Group);
        writer.UInt32(CpgLayout.Join.Process, ProcessId);
        writer.UInt32(CpgLayout.Join.Flags, TellRing ? CpgLayout.Join.RingEventsFlag : 0);
        return writer.Length;
    }
}

/// <summary>A request to leave the group that the connection has joined. It corresponds to cpg_leave(3).</summary>
/// <remarks>
/// <para>
/// You create this request from the <see cref="CpgJoinRequest"/>, so that both have the same group name and process id.
/// If they differed, corosync would report success but keep the process as a member forever.
/// </para>
/// <para>Source: protocol-docs/cpg.md, "LEAVE".</para>
/// </remarks>
public readonly record struct CpgLeaveRequest : IWireRequest<StatusResponse>
{
    /// <summary>Creates a request to leave the group that was joined with the specified request.</summary>
    /// <param name="join">The request with which this connection joined the group.</param>
    public CpgLeaveRequest(CpgJoinRequest join)
        : this(join.Group, join.ProcessId)
    {
    }

    private CpgLeaveRequest(string group, uint processId)
    {
        Group = group;
        ProcessId = processId;
    }

    /// <inheritdoc/>
    public static string Name => "cpg leave";
    /// <inheritdoc/>
    public static int Id => 1;
    /// <inheritdoc/>
    public static int Size => CpgLayout.Leave.Size;
    /// <inheritdoc/>
    public static int ResponseId => 1;

    /// <inheritdoc cref="CpgJoinRequest.Group"/>
    public string Group { get; }

    /// <inheritdoc cref="CpgJoinRequest.ProcessId"/>
    public uint ProcessId { get; }

    /// <inheritdoc cref="TrackStartRequest.Read"/>
    public static CpgLeaveRequest Read(ReadOnlySpan<byte> source)
    {
        WireReader reader = WireReader.ForRequest(source, "LEAVE request", Id, Size);
        return new CpgLeaveRequest(
            CpgGroups.Name(reader, CpgLayout.Group.InRequest), reader.UInt32(CpgLayout.Leave.Process));
    }

    /// <inheritdoc/>
    public int WriteTo(Span<byte> destination)
    {
        WireWriter writer = CpgGroups.ForRequest(destination, Id, Size, Group);
        writer.UInt32(CpgLayout.Leave.Process, ProcessId);
        return writer.Length;
    }
}

/// <summary>
/// A request that sends a message to the group that the connection has joined. It corresponds to cpg_mcast_joined(3),
/// and has no response. corosync silently drops the message if the connection is not in a group or corosync's send
/// queue is full.
/// </summary>
/// <remarks>
/// <para>
/// This struct does not copy its data, but points into the buffer that it was read or created from. Use the struct only
/// while that buffer is unchanged.
/// </para>
/// <para>Source: protocol-docs/cpg.md, "MCAST", "When a client may send".</para>
/// </remarks>
public readonly ref struct CpgMulticastRequest
{
    /// <summary>Creates a request that sends the specified message to the group.</summary>
    /// <param name="message">
    /// The content of the message. It may be empty, and can have at most <see cref="WireLimits.LargestCpgMessageSize"/>
    /// bytes. The span is not copied.
    /// </param>
    /// <exception cref="ArgumentException">
    /// <paramref name="message"/> is too long. Send it in fragments with <see cref="CpgFragmentRequest"/> instead.
    /// </exception>
    public CpgMulticastRequest(ReadOnlySpan<byte> message)
    {
        CpgMessages.Check(message, nameof(message));
        Message = message;
    }

    /// <inheritdoc cref="IWireRequest{TResponse}.Name"/>
    public static string Name => "cpg mcast_joined";

    /// <inheritdoc cref="IWireRequest{TResponse}.Id"/>
    public static int Id => 2;

    /// <summary>The content of the group message. It may be empty.</summary>
    public ReadOnlySpan<byte> Message { get; }

    /// <summary>
    /// Returns the size in bytes of a request that carries a group message of the given length in bytes.
    /// </summary>
    public static int SizeOf(int length) => CpgLayout.Multicast.Message + length;

    /// <inheritdoc cref="TrackStartRequest.Read"/>
    public static CpgMulticastRequest Read(ReadOnlySpan<byte> source)
    {
        WireReader reader = WireReader.ForEvent(source, "MCAST request", Id, CpgLayout.Multicast.Message);
        return new CpgMulticastRequest(
            CpgMessages.Read(reader, CpgLayout.Multicast.Length, CpgLayout.Multicast.Message));
    }

    /// <summary>Writes the request to a buffer. Padding bytes are set to zero.</summary>
    /// <param name="destination">
    /// The buffer to write to. It must have at least as many bytes as <see cref="SizeOf"/> returns for the length of
    /// <see cref="Message"/>.
    /// </param>
    /// <returns>The number of bytes written.</returns>
    /// <exception cref="ArgumentException"><paramref name="destination"/> is too small.</exception>
    public int WriteTo(Span<byte> destination)
    {
        WireWriter writer = WireWriter.ForRequest(destination, Id, SizeOf(Message.Length));
        writer.UInt32(CpgLayout.Multicast.Guarantee, CpgLayout.Multicast.Agreed);
        writer.UInt32(CpgLayout.Multicast.Length, (uint)Message.Length);
        writer.Bytes(CpgLayout.Multicast.Message, Message);
        return writer.Length;
    }
}

/// <summary>
/// A request that sends one fragment of a group message that is too long for a <see cref="CpgMulticastRequest"/>.
/// corosync answers each fragment with a <see cref="StatusResponse"/>.
/// </summary>
/// <remarks>
/// <para>
/// If the response is <see cref="CorosyncError.Interrupt"/>, the group's members have changed since the first fragment
/// was sent. In that case, send the message again from its first fragment.
/// </para>
/// <para>
/// This struct does not copy its data, but points into the buffer that it was read or created from. Use the struct only
/// while that buffer is unchanged.
/// </para>
/// <para>Source: protocol-docs/cpg.md, "PARTIAL_MCAST".</para>
/// </remarks>
public readonly ref struct CpgFragmentRequest
{
    /// <summary>Creates a request that sends one fragment of a long message to the group.</summary>
    /// <param name="total">The size of the whole message in bytes.</param>
    /// <param name="part">Whether this is the first, a middle or the last fragment.</param>
    /// <param name="bytes">
    /// The content of the fragment. Its length must not exceed <see cref="WireLimits.LargestCpgMessageSize"/> or
    /// <paramref name="total"/>. The span is not copied.
    /// </param>
    /// <exception cref="ArgumentException">
    /// <paramref name="bytes"/> is too long, or <paramref name="part"/> is not <c>First</c>, <c>Middle</c> or
    /// <c>Last</c>.
    /// </exception>
    public CpgFragmentRequest(uint total, CpgFragmentPart part, ReadOnlySpan<byte> bytes)
    {
        CpgMessages.Check(bytes, nameof(bytes));
        if (bytes.Length > total || part is < CpgFragmentPart.First or > CpgFragmentPart.Last)
        {
            throw new ArgumentException($"No part of {total} bytes: {part} with {bytes.Length} bytes.", nameof(part));
        }

        Total = total;
        Part = part;
        Bytes = bytes;
    }

    /// <inheritdoc cref="IWireRequest{TResponse}.Name"/>
    public static string Name => "cpg mcast_joined";

    /// <inheritdoc cref="IWireRequest{TResponse}.Id"/>
    public static int Id => 12;

    /// <inheritdoc cref="IWireRequest{TResponse}.ResponseId"/>
    public static int ResponseId => 18;

    /// <summary>The size in bytes of the whole message that this fragment belongs to.</summary>
    public uint Total { get; }

    /// <summary>Whether this is the first, a middle or the last fragment of the message.</summary>
    public CpgFragmentPart Part { get; }

    /// <summary>The content of this fragment of the message.</summary>
    public ReadOnlySpan<byte> Bytes { get; }

    /// <summary>Returns the size in bytes of a request that carries a fragment of the given length in bytes.</summary>
    public static int SizeOf(int length) => CpgLayout.Fragment.Bytes + length;

    /// <inheritdoc cref="TrackStartRequest.Read"/>
    public static CpgFragmentRequest Read(ReadOnlySpan<byte> source)
    {
        WireReader reader = WireReader.ForEvent(source, "PARTIAL_MCAST request", Id, CpgLayout.Fragment.Bytes);
        ReadOnlySpan<byte> bytes = CpgMessages.Read(reader, CpgLayout.Fragment.Length, CpgLayout.Fragment.Bytes);
        uint total = reader.UInt32(CpgLayout.Fragment.Total);
        uint part = reader.UInt32(CpgLayout.Fragment.Part);
        if (bytes.Length > total || part is < (uint)CpgFragmentPart.First or > (uint)CpgFragmentPart.Last)
        {
            reader.Malformed($"no part of {total} bytes: {part} with {bytes.Length} bytes.");
        }

        return new CpgFragmentRequest(total, (CpgFragmentPart)part, bytes);
    }

    /// <summary>Writes the request to a buffer. Padding bytes are set to zero.</summary>
    /// <param name="destination">
    /// The buffer to write to. It must have at least as many bytes as <see cref="SizeOf"/> returns for the length of
    /// <see cref="Bytes"/>.
    /// </param>
    /// <returns>The number of bytes written.</returns>
    /// <exception cref="ArgumentException"><paramref name="destination"/> is too small.</exception>
    public int WriteTo(Span<byte> destination)
    {
        WireWriter writer = WireWriter.ForRequest(destination, Id, SizeOf(Bytes.Length));
        writer.UInt32(CpgLayout.Fragment.Guarantee, CpgLayout.Multicast.Agreed);
        writer.UInt32(CpgLayout.Fragment.Total, Total);
        writer.UInt32(CpgLayout.Fragment.Length, (uint)Bytes.Length);
        writer.UInt32(CpgLayout.Fragment.Part, (uint)Part);
        writer.Bytes(CpgLayout.Fragment.Bytes, Bytes);
        return writer.Length;
    }
}

/// <summary>
/// A request that asks corosync's cpg service for the members of a group. The connection does not need to have joined
/// that group. The request corresponds to cpg_membership_get(3).
/// </summary>
/// <remarks>Source: protocol-docs/cpg.md, "MEMBERSHIP".</remarks>
public readonly record struct CpgMembershipRequest : IWireRequest<CpgMembershipResponse>
{
    /// <summary>Creates a request for the members of the specified group.</summary>
    /// <param name="group">
    /// The group's name. It must be 1 to 127 bytes long in UTF-8, and must not contain a NUL character. One extra NUL
    /// at the end is allowed, and counts as part of the name.
    /// </param>
    /// <exception cref="ArgumentException">
    /// <paramref name="group"/> is null, empty or too long, or has a NUL character anywhere but after the name.
    /// </exception>
    public CpgMembershipRequest(string group) => Group = CpgGroups.Checked(group, nameof(group));

    /// <inheritdoc/>
    public static string Name => "cpg membership_get";
    /// <inheritdoc/>
    public static int Id => 3;
    /// <inheritdoc/>
    public static int Size => CpgLayout.Membership.RequestSize;
    /// <inheritdoc/>
    public static int ResponseId => 3;

    /// <inheritdoc cref="CpgJoinRequest.Group"/>
    public string Group { get; }

    /// <inheritdoc cref="TrackStartRequest.Read"/>
    public static CpgMembershipRequest Read(ReadOnlySpan<byte> source)
    {
        WireReader reader = WireReader.ForRequest(source, "MEMBERSHIP request", Id, Size);
        return new CpgMembershipRequest(CpgGroups.Name(reader, CpgLayout.Group.InRequest));
    }

    /// <inheritdoc/>
    public int WriteTo(Span<byte> destination) => CpgGroups.ForRequest(destination, Id, Size, Group).Length;
}

/// <summary>The response to a <see cref="CpgMembershipRequest"/>, with the members of a group.</summary>
/// <param name="Error">The result of the request, which is <see cref="CorosyncError.Ok"/> if it succeeded.</param>
/// <param name="Members">
/// The members of the group, or null if the request failed. The list is empty if the group does not exist.
/// </param>
/// <remarks>Source: protocol-docs/cpg.md, "MEMBERSHIP".</remarks>
public readonly record struct CpgMembershipResponse(CorosyncError Error, IReadOnlyList<CpgMember>? Members = null)
    : IWireResponse<CpgMembershipResponse>
{
    /// <summary>The size of the message in bytes.</summary>
    public static int Size => CpgLayout.Membership.Size;

    static int IWireResponse<CpgMembershipResponse>.MaxSize => Size;

    /// <inheritdoc/>
    public static CpgMembershipResponse Read(ReadOnlySpan<byte> source, int id)
    {
        WireReader reader = WireReader.ForResponse(
            source, "MEMBERSHIP response", id, Size, out ResponseHeader header);
        if (header.Error != CorosyncError.Ok)
        {
            return new CpgMembershipResponse(header.Error);
        }

        int count = CpgMembers.Count(reader, CpgLayout.Membership.Count, CpgLayout.Membership.Most);
        CpgMember[] members = CpgMembers.Read(reader, CpgLayout.Membership.Members, count).ToArray();
        for (int i = 0; i < members.Length; i++)
        {
            // The daemon does not set the reason here.
            members[i] = members[i] with { Reason = CpgReason.None };
        }

        return new CpgMembershipResponse(header.Error, members);
    }

    /// <inheritdoc cref="StatusResponse.WriteTo"/>
    public int WriteTo(Span<byte> destination)
    {
        CpgMember[] members = [.. Members ?? []];
        if (members.Length > CpgLayout.Membership.Most)
        {
            Throw.BadArgument(nameof(Members), $"There is room for {CpgLayout.Membership.Most} members.");
        }

        WireWriter writer = WireWriter.ForResponse(destination, CpgMembershipRequest.ResponseId, Size, Error);
        writer.UInt32(CpgLayout.Membership.Count, (uint)members.Length);
        CpgMembers.Write(writer, CpgLayout.Membership.Members, members);
        return writer.Length;
    }

    // For the generated ToString, which would show only the type of the list.
    private bool PrintMembers(StringBuilder builder)
    {
        _ = builder.Append(
            WireText.Numbers, $"Error = {Error}, Members = [{string.Join(", ", Members ?? [])}]");
        return true;
    }
}

/// <summary>
/// A request that asks corosync's cpg service for the id of the local node. It corresponds to cpg_local_get(3).
/// </summary>
/// <remarks>Source: protocol-docs/cpg.md, "LOCAL_GET".</remarks>
public readonly record struct CpgLocalGetRequest : IWireRequest<CpgLocalGetResponse>
{
    /// <inheritdoc/>
    public static string Name => "cpg local_get";
    /// <inheritdoc/>
    public static int Id => 4;
    /// <inheritdoc/>
    public static int Size => WireLimits.RequestHeaderSize;
    /// <inheritdoc/>
    public static int ResponseId => 7;

    /// <inheritdoc cref="TrackStartRequest.Read"/>
    public static CpgLocalGetRequest Read(ReadOnlySpan<byte> source) =>
        WireReader.BareRequest<CpgLocalGetRequest>(source, "cpg LOCAL_GET request", Id, Size);

    /// <inheritdoc/>
    public int WriteTo(Span<byte> destination) => WireWriter.ForRequest(destination, Id, Size).Length;
}

/// <summary>The response to a <see cref="CpgLocalGetRequest"/>, with the id of the local node.</summary>
/// <param name="Error">The result of the request, which is <see cref="CorosyncError.Ok"/> if it succeeded.</param>
/// <param name="NodeId">The id of the local node, or 0 if the request failed.</param>
/// <remarks>Source: protocol-docs/cpg.md, "LOCAL_GET".</remarks>
public readonly record struct CpgLocalGetResponse(CorosyncError Error, NodeId NodeId = default)
    : IWireResponse<CpgLocalGetResponse>
{
    /// <summary>The size of the message in bytes.</summary>
    public static int Size => WireLayout.NumberResponseSize;

    static int IWireResponse<CpgLocalGetResponse>.MaxSize => Size;

    /// <inheritdoc/>
    public static CpgLocalGetResponse Read(ReadOnlySpan<byte> source, int id) =>
        new(WireReader.NumberResponse(source, "cpg LOCAL_GET response", id, out NodeId number), number);

    /// <inheritdoc cref="StatusResponse.WriteTo"/>
    public int WriteTo(Span<byte> destination) =>
        WireWriter.NumberResponse(destination, CpgLocalGetRequest.ResponseId, Error, NodeId);
}

/// <summary>
/// Specifies what an iterator over the cluster's process groups lists. The numeric values are those of the protocol.
/// </summary>
/// <remarks>Source: cpg_iteration_initialize(3), protocol-docs/cpg.md, "Listing groups".</remarks>
public enum CpgIterationType
{
    /// <summary>The value is not set. The protocol does not use this value.</summary>
    None = 0,

    /// <summary>Lists the names of all groups (CPG_ITERATION_NAME_ONLY).</summary>
    Names = 1,

    /// <summary>Lists the members of one group (CPG_ITERATION_ONE_GROUP).</summary>
    OneGroup = 2,

    /// <summary>Lists the members of all groups (CPG_ITERATION_ALL).</summary>
    All = 3,
}

/// <summary>
/// A request that creates an iterator over the cluster's process groups or their members. It corresponds to
/// cpg_iteration_initialize(3).
/// </summary>
/// <remarks>Source: protocol-docs/cpg.md, "Listing groups".</remarks>
public readonly record struct CpgIterInitRequest : IWireRequest<CpgIterInitResponse>
{
    private readonly string? _group;

    /// <summary>Creates a request for an iterator over the members of one group.</summary>
    /// <param name="group">
    /// The group's name. It must be 1 to 127 bytes long in UTF-8, and must not contain a NUL character. One extra NUL
    /// at the end is allowed, and counts as part of the name.
    /// </param>
    /// <exception cref="ArgumentException">
    /// <paramref name="group"/> is null, empty or too long, or has a NUL character anywhere but after the name.
    /// </exception>
    public CpgIterInitRequest(string group)
    {
        _group = CpgGroups.Checked(group, nameof(group));
        Type = CpgIterationType.OneGroup;
    }

    /// <summary>Creates a request for an iterator over all groups.</summary>
    /// <param name="members">
    /// <see langword="true"/> to list the members of each group, or <see langword="false"/> to list only the groups'
    /// names.
    /// </param>
    public CpgIterInitRequest(bool members) => Type = members ? CpgIterationType.All : CpgIterationType.Names;

    /// <inheritdoc/>
    public static string Name => "cpg iteration_initialize";
    /// <inheritdoc/>
    public static int Id => 5;
    /// <inheritdoc/>
    public static int Size => CpgLayout.Iteration.InitSize;
    /// <inheritdoc/>
    public static int ResponseId => 9;

    /// <summary>
    /// Specifies what the iterator lists. It is <see cref="CpgIterationType.None"/> if the request was created with
    /// <c>default</c> instead of a constructor. Such a request cannot be sent.
    /// </summary>
    public CpgIterationType Type { get; }

    /// <summary>The name of the group whose members are listed, or an empty string if all groups are listed.</summary>
    public string Group => _group ?? "";

    /// <inheritdoc cref="TrackStartRequest.Read"/>
    public static CpgIterInitRequest Read(ReadOnlySpan<byte> source)
    {
        WireReader reader = WireReader.ForRequest(source, "ITER_INIT request", Id, Size);
        return (CpgIterationType)reader.UInt32(CpgLayout.Iteration.Type) switch
        {
            CpgIterationType.Names => new CpgIterInitRequest(members: false),
            CpgIterationType.OneGroup => new CpgIterInitRequest(CpgGroups.Name(reader, CpgLayout.Group.InRequest)),
            _ => new CpgIterInitRequest(members: true),
        };
    }

    /// <inheritdoc/>
    public int WriteTo(Span<byte> destination)
    {
        if (Type == CpgIterationType.None)
        {
            Throw.BadArgument(nameof(Type), "Nothing was chosen to be listed.");
        }

        WireWriter writer = Type == CpgIterationType.OneGroup
            ? CpgGroups.ForRequest(destination, Id, Size, Group)
            : WireWriter.ForRequest(destination, Id, Size);
        writer.UInt32(CpgLayout.Iteration.Type, (uint)Type);
        return writer.Length;
    }
}

/// <summary>The response to a <see cref="CpgIterInitRequest"/>, with the handle of the new iterator.</summary>
/// <param name="Error">The result of the request, which is <see cref="CorosyncError.Ok"/> if it succeeded.</param>
/// <param name="Handle">The handle of the new iterator, or 0 if the request failed.</param>
/// <remarks>Source: protocol-docs/cpg.md, "Listing groups".</remarks>
public readonly record struct CpgIterInitResponse(CorosyncError Error, ulong Handle = 0)
    : IWireResponse<CpgIterInitResponse>
{
    /// <summary>The size of the message in bytes.</summary>
    public static int Size => WireLayout.NumberResponseSize;

    static int IWireResponse<CpgIterInitResponse>.MaxSize => Size;

    /// <inheritdoc/>
    public static CpgIterInitResponse Read(ReadOnlySpan<byte> source, int id) =>
        new(WireReader.NumberResponse(source, "cpg ITER_INIT response", id, out ulong number), number);

    /// <inheritdoc cref="StatusResponse.WriteTo"/>
    public int WriteTo(Span<byte> destination) =>
        WireWriter.NumberResponse(destination, CpgIterInitRequest.ResponseId, Error, Handle);
}

/// <summary>
/// A request for the next entry of an iterator over process groups. It corresponds to cpg_iteration_next(3). After
/// corosync has reported the end of the list, another request starts again at the first entry.
/// </summary>
/// <param name="Handle">The iterator's handle, from the response to <see cref="CpgIterInitRequest"/>.</param>
/// <remarks>Source: protocol-docs/cpg.md, "Listing groups".</remarks>
public readonly record struct CpgIterNextRequest(ulong Handle) : IWireRequest<CpgIterNextResponse>
{
    /// <inheritdoc/>
    public static string Name => "cpg iteration_next";
    /// <inheritdoc/>
    public static int Id => 6;
    /// <inheritdoc/>
    public static int Size => WireLayout.NumberRequestSize;
    /// <inheritdoc/>
    public static int ResponseId => 10;

    /// <summary>
    /// Determines whether an error code is a normal outcome of this request rather than a failure. That is the case for
    /// <see cref="CorosyncError.Ok"/>, and for <see cref="CorosyncError.NoSections"/>, which means that there are no
    /// more entries.
    /// </summary>
    public static bool IsAnswer(CorosyncError error) => error is CorosyncError.Ok or CorosyncError.NoSections;

    /// <inheritdoc cref="TrackStartRequest.Read"/>
    public static CpgIterNextRequest Read(ReadOnlySpan<byte> source) =>
        new(WireReader.NumberRequest<ulong>(source, "cpg ITER_NEXT request", Id));

    /// <inheritdoc/>
    public int WriteTo(Span<byte> destination) => WireWriter.NumberRequest(destination, Id, Handle);
}

/// <summary>
/// The response to a <see cref="CpgIterNextRequest"/>, with the iterator's next group or group member.
/// </summary>
/// <param name="Error">
/// The result of the request. It is <see cref="CorosyncError.Ok"/> on success, and
/// <see cref="CorosyncError.NoSections"/> if there are no more entries.
/// </param>
/// <param name="Group">
/// The group's name, or null if there are no more entries or the request failed. Bytes that are not valid UTF-8 are
/// replaced with U+FFFD.
/// </param>
/// <param name="Member">
/// A member of the group, or <c>default</c> if the iterator lists only the names of groups.
/// </param>
/// <remarks>Source: protocol-docs/cpg.md, "Listing groups".</remarks>
public readonly record struct CpgIterNextResponse(CorosyncError Error, string? Group = null, CpgMember Member = default)
    : IWireResponse<CpgIterNextResponse>
{
    /// <summary>The size of the message in bytes. It is the same if the request failed.</summary>
    public static int Size => CpgLayout.Iteration.NextResponseSize;

    static int IWireResponse<CpgIterNextResponse>.MaxSize => Size;

    /// <inheritdoc/>
    public static CpgIterNextResponse Read(ReadOnlySpan<byte> source, int id)
    {
        WireReader reader = WireReader.ForResponse(
            source, "cpg ITER_NEXT response", id, Size, out ResponseHeader header);
        return header.Error != CorosyncError.Ok
            ? new CpgIterNextResponse(header.Error)
            : new CpgIterNextResponse(
                header.Error,
                Encoding.UTF8.GetString(CpgGroups.Bytes(reader, CpgLayout.Group.InMessage)),
                new CpgMember(reader.Node(CpgLayout.Iteration.Node), reader.UInt32(CpgLayout.Iteration.Process)));
    }

    /// <inheritdoc cref="StatusResponse.WriteTo"/>
    public int WriteTo(Span<byte> destination)
    {
        byte[] group = Encoding.UTF8.GetBytes(Group ?? "");
        _ = CpgGroups.Checked(group);
        WireWriter writer = WireWriter.ForResponse(destination, CpgIterNextRequest.ResponseId, Size, Error);
        CpgGroups.Write(writer, CpgLayout.Group.InMessage, group);
        writer.UInt32(CpgLayout.Iteration.Node, Member.NodeId.Value);
        writer.UInt32(CpgLayout.Iteration.Process, Member.ProcessId);
        return writer.Length;
    }
}

/// <summary>
/// A request that releases an iterator over process groups. It corresponds to cpg_iteration_finalize(3).
/// </summary>
/// <param name="Handle">The iterator's handle, from the response to <see cref="CpgIterInitRequest"/>.</param>
/// <remarks>Source: protocol-docs/cpg.md, "Listing groups".</remarks>
public readonly record struct CpgIterFinalizeRequest(ulong Handle) : IWireRequest<StatusResponse>
{
    /// <inheritdoc/>
    public static string Name => "cpg iteration_finalize";
    /// <inheritdoc/>
    public static int Id => 7;
    /// <inheritdoc/>
    public static int Size => WireLayout.NumberRequestSize;
    /// <inheritdoc/>
    public static int ResponseId => 11;

    /// <inheritdoc cref="TrackStartRequest.Read"/>
    public static CpgIterFinalizeRequest Read(ReadOnlySpan<byte> source) =>
        new(WireReader.NumberRequest<ulong>(source, "cpg ITER_FINALIZE request", Id));

    /// <inheritdoc/>
    public int WriteTo(Span<byte> destination) => WireWriter.NumberRequest(destination, Id, Handle);
}

/// <summary>
/// A request that prepares a cpg connection for closing. corosync removes the process from its group, and sends no more
/// events. The request corresponds to cpg_finalize(3).
/// </summary>
/// <remarks>Source: protocol-docs/cpg.md, "FINALIZE".</remarks>
public readonly record struct CpgFinalizeRequest : IWireRequest<StatusResponse>
{
    /// <inheritdoc/>
    public static string Name => "cpg finalize";
    /// <inheritdoc/>
    public static int Id => 8;
    /// <inheritdoc/>
    public static int Size => WireLimits.RequestHeaderSize;
    /// <inheritdoc/>
    public static int ResponseId => 12;

    /// <inheritdoc cref="TrackStartRequest.Read"/>
    public static CpgFinalizeRequest Read(ReadOnlySpan<byte> source) =>
        WireReader.BareRequest<CpgFinalizeRequest>(source, "cpg FINALIZE request", Id, Size);

    /// <inheritdoc/>
    public int WriteTo(Span<byte> destination) => WireWriter.ForRequest(destination, Id, Size).Length;
}

/// <summary>Names of groups in messages, and which of them can be sent.</summary>
internal static class CpgGroups
{
    /// <summary>Throws <see cref="ArgumentException"/> if the name could harm a daemon.</summary>
    public static string Checked(string group, string parameter)
    {
        ArgumentException.ThrowIfNullOrEmpty(group, parameter);
        if (Encoding.UTF8.GetByteCount(group) > CpgLayout.Group.Capacity || !IsName(Encoding.UTF8.GetBytes(group)))
        {
            Throw.BadArgument(parameter, "A group's name must have 1 to 127 bytes, and a NUL only at its end.");
        }

        return group;
    }

    /// <summary>Throws <see cref="ArgumentException"/> if the name does not fit into its field.</summary>
    public static ReadOnlySpan<byte> Checked(ReadOnlySpan<byte> group)
    {
        if (group.Length > CpgLayout.Group.Capacity)
        {
            Throw.BadArgument(nameof(group), "A group's name can have at most 128 bytes.");
        }

        return group;
    }

    /// <summary>Begins a request with a name. Nothing is written if the name cannot be sent.</summary>
    public static WireWriter ForRequest(Span<byte> destination, int id, int size, string group)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(Checked(group, nameof(group)));
        WireWriter writer = WireWriter.ForRequest(destination, id, size);
        Write(writer, CpgLayout.Group.InRequest, bytes);
        return writer;
    }

    /// <summary>Writes a name that fits: its length and its bytes.</summary>
    public static void Write(WireWriter writer, int offset, ReadOnlySpan<byte> group)
    {
        writer.UInt32(offset, (uint)group.Length);
        writer.Bytes(offset + CpgLayout.Group.Text, group);
    }

    /// <summary>Reads the name of a request, which must be one that can be sent.</summary>
    public static string Name(WireReader reader, int offset)
    {
        ReadOnlySpan<byte> group = Bytes(reader, offset);
        if (!IsName(group) || !Utf8.IsValid(group))
        {
            reader.Malformed("the group has no name that can be joined.");
        }

        return Encoding.UTF8.GetString(group);
    }

    /// <summary>
    /// The bytes of a name, without a copy. Other programs may have chosen a name that this library would not send.
    /// </summary>
    public static ReadOnlySpan<byte> Bytes(WireReader reader, int offset)
    {
        uint length = reader.UInt32(offset);
        if (length > CpgLayout.Group.Capacity)
        {
            reader.Malformed($"a group's name of {length} bytes.");
        }

        return reader.Slice(offset + CpgLayout.Group.Text, (int)length);
    }

    // When members change, the daemon treats names as C strings. So a name must end with a NUL, with nothing after it.
    private static bool IsName(ReadOnlySpan<byte> group) => group.IndexOf((byte)0) switch
    {
        < 0 => group.Length is > 0 and < CpgLayout.Group.Capacity,
        int end => end > 0 && end == group.Length - 1,
    };
}

/// <summary>Lists of processes in messages.</summary>
internal static class CpgMembers
{
    /// <summary>The length of a list, small enough that the sum of three does not overflow.</summary>
    public static int Count(WireReader reader, int offset, int most)
    {
        uint count = reader.UInt32(offset);
        if (count > most)
        {
            reader.Malformed($"a list of {count} processes.");
        }

        return (int)count;
    }

    /// <summary>A list in place, at whatever alignment that has.</summary>
    public static ReadOnlySpan<CpgMember> Read(WireReader reader, int offset, int count) =>
        MemoryMarshal.Cast<byte, CpgMember>(reader.Slice(offset, count * CpgLayout.Member.Size));

    /// <summary>
    /// Writes a list without its count and without the contents of its padding. Returns the offset after the list.
    /// </summary>
    public static int Write(WireWriter writer, int offset, ReadOnlySpan<CpgMember> members)
    {
        foreach (CpgMember member in members)
        {
            writer.UInt32(offset + CpgLayout.Member.Node, member.NodeId.Value);
            writer.UInt32(offset + CpgLayout.Member.Process, member.ProcessId);
            writer.UInt32(offset + CpgLayout.Member.Reason, (uint)member.Reason);
            offset += CpgLayout.Member.Size;
        }

        return offset;
    }
}

/// <summary>
/// Checks messages to a group, because a message that is too long kills every corosync of the cluster.
/// </summary>
internal static class CpgMessages
{
    public static void Check(ReadOnlySpan<byte> message, string parameter)
    {
        if (message.Length > WireLimits.LargestCpgMessageSize)
        {
            Throw.BadArgument(parameter, $"{message.Length} bytes; cpg takes {WireLimits.LargestCpgMessageSize}.");
        }
    }

    public static ReadOnlySpan<byte> Read(WireReader reader, int lengthOffset, int offset)
    {
        ReadOnlySpan<byte> message = reader.Bytes(lengthOffset, offset);
        if (message.Length > WireLimits.LargestCpgMessageSize)
        {
            reader.Malformed($"a message of {message.Length} bytes.");
        }

        return message;
    }
}
