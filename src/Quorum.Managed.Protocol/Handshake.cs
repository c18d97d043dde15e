namespace Quorum.Managed.Protocol;

/// <summary>The first message that a client sends to open a connection to a libqb server, such as corosync.</summary>
/// <param name="MaxMessageSize">
/// The size in bytes of the largest message that the connection should carry. It determines the size of the ring
/// buffers. Ask for at least <see cref="WireLimits.MinMaxMessageSize"/>. The server may grant more than you ask for.
/// </param>
/// <remarks>
/// <para>After this handshake request, the client sends nothing but wake-up bytes on the same socket.</para>
/// <para>Source: protocol-docs/handshake.md, "Request".</para>
/// </remarks>
public readonly record struct ConnectRequest(uint MaxMessageSize)
{
    /// <summary>The size of the message in bytes.</summary>
    public const int Size = WireLimits.ConnectRequestSize;

    /// <summary>
    /// Reads a handshake request from a buffer. Like the server, this method ignores the size field in the header.
    /// </summary>
    /// <param name="source">The buffer that starts with the message. More bytes may follow the message.</param>
    /// <returns>The request.</returns>
    /// <exception cref="WireFormatException">
    /// <paramref name="source"/> is too short, or its header does not have the id of a handshake message.
    /// </exception>
    public static ConnectRequest Read(ReadOnlySpan<byte> source)
    {
        WireReader reader = new(source, "connect request", Size);
        reader.ExpectId(HandshakeLayout.AuthenticateId);
        return new ConnectRequest(reader.UInt32(HandshakeLayout.WantedMaxMessageSize));
    }

    /// <summary>Writes the handshake request to a buffer. Padding bytes are set to zero.</summary>
    /// <param name="destination">The buffer to write to. It must have at least <see cref="Size"/> bytes.</param>
    /// <returns>The number of bytes written, which is <see cref="Size"/>.</returns>
    /// <exception cref="ArgumentException"><paramref name="destination"/> is too small.</exception>
    public int WriteTo(Span<byte> destination)
    {
        WireWriter writer = WireWriter.ForRequest(destination, HandshakeLayout.AuthenticateId, Size);
        writer.UInt32(HandshakeLayout.WantedMaxMessageSize, MaxMessageSize);
        return writer.Length;
    }
}

/// <summary>
/// The server's response to a <see cref="ConnectRequest"/>. It either refuses the connection, or tells the client where
/// to find the connection's ring buffers or sockets.
/// </summary>
/// <remarks>
/// <para>This type is immutable.</para>
/// <para>Source: protocol-docs/handshake.md, "Response".</para>
/// </remarks>
public sealed record ConnectResponse
{
    /// <summary>The size of the message in bytes, whether the server accepts or refuses the connection.</summary>
    public const int Size = WireLimits.ConnectResponseSize;

    private const string Message = "connect response";

    /// <summary>
    /// The error code exactly as the server sent it. It is 0 if the connection was accepted, and otherwise usually a
    /// negated errno.
    /// </summary>
    /// <remarks>
    /// Some builds of libqb send the errno without negating it. <see cref="Errno"/> is positive in both cases.
    /// </remarks>
    public int Error { get; init; }

    /// <summary>
    /// The transport that the server chose for the connection. A value that has no name in the enum is passed on
    /// unchanged.
    /// </summary>
    public IpcConnectionType ConnectionType { get; init; }

    /// <summary>
    /// The size in bytes of the largest message that the connection can carry. It is at least the size that the client
    /// asked for.
    /// </summary>
    public uint MaxMessageSize { get; init; }

    /// <summary>An opaque value by which the server identifies the connection.</summary>
    public long ConnectionId { get; init; }

    /// <summary>
    /// With shared memory, the path prefix of the files that hold the ring buffer for requests. With the socket
    /// transport, the path of the connection's control file. It is empty if the connection was refused.
    /// </summary>
    public string RequestName { get; init; } = string.Empty;

    /// <summary>
    /// With shared memory, the path prefix of the files that hold the ring buffer for responses. With the socket
    /// transport, the prefix of the datagram sockets' addresses. It is empty if the connection was refused.
    /// </summary>
    public string ResponseName { get; init; } = string.Empty;

    /// <summary>
    /// The path prefix of the files that hold the ring buffer for events. It is empty if the connection uses the socket
    /// transport or was refused.
    /// </summary>
    public string EventName { get; init; } = string.Empty;

    /// <summary>
    /// The reason why the server refused the connection, as a positive errno. It is 0 if the connection was accepted.
    /// </summary>
    /// <remarks>
    /// This is the absolute value of <see cref="Error"/>. If <see cref="Error"/> is <see cref="int.MinValue"/>, whose
    /// absolute value does not fit into an <c>int</c>, the result is <see cref="int.MaxValue"/>.
    /// </remarks>
    public int Errno => Error == int.MinValue ? int.MaxValue : Math.Abs(Error);

    /// <summary>
    /// Reads a handshake response from a buffer. If the server refused the connection, <see cref="RequestName"/>,
    /// <see cref="ResponseName"/> and <see cref="EventName"/> are left empty, because their bytes can be garbage.
    /// </summary>
    /// <param name="source">The buffer that starts with the message. More bytes may follow the message.</param>
    /// <returns>The response.</returns>
    /// <exception cref="WireFormatException">
    /// <paramref name="source"/> is too short, or its header has a wrong id or size. It is also thrown if a name is not
    /// NUL-terminated UTF-8, or if the response comes from a 32-bit server.
    /// </exception>
    public static ConnectResponse Read(ReadOnlySpan<byte> source)
    {
        WireReader reader = new(source, Message, Size);
        reader.ExpectId(HandshakeLayout.AuthenticateId);
        int error = reader.Int32(WireLayout.Error);
        ConnectResponse response = new()
        {
            Error = error,
            ConnectionType = (IpcConnectionType)reader.Int32(HandshakeLayout.ConnectionType),
            MaxMessageSize = reader.UInt32(HandshakeLayout.GrantedMaxMessageSize),
            ConnectionId = reader.Int64(HandshakeLayout.ConnectionId),
        };
        if (error != 0)
        {
            return response;
        }

        int size = reader.Int32(WireLayout.Size);
        if (size != Size)
        {
            Throw.WrongSize(Message, Size, size);
        }

        if (IsFrom32BitDaemon(reader))
        {
            reader.Malformed(
                "it has the layout of a 32-bit daemon, which this library does not speak. "
                + "Use a 64-bit build of corosync.");
        }

        return response with
        {
            RequestName = reader.Name(HandshakeLayout.RequestName, HandshakeLayout.NameCapacity),
            ResponseName = reader.Name(HandshakeLayout.ResponseName, HandshakeLayout.NameCapacity),
            EventName = reader.Name(HandshakeLayout.EventName, HandshakeLayout.NameCapacity),
        };
    }

    /// <inheritdoc cref="StatusResponse.WriteTo"/>
    public int WriteTo(Span<byte> destination)
    {
        WireWriter writer = WireWriter.ForResponse(
            destination, HandshakeLayout.AuthenticateId, Size, (CorosyncError)Error);
        writer.Int32(HandshakeLayout.ConnectionType, (int)ConnectionType);
        writer.UInt32(HandshakeLayout.GrantedMaxMessageSize, MaxMessageSize);
        writer.Int64(HandshakeLayout.ConnectionId, ConnectionId);
        writer.Name(HandshakeLayout.RequestName, HandshakeLayout.NameCapacity, RequestName, nameof(RequestName));
        writer.Name(HandshakeLayout.ResponseName, HandshakeLayout.NameCapacity, ResponseName, nameof(ResponseName));
        writer.Name(HandshakeLayout.EventName, HandshakeLayout.NameCapacity, EventName, nameof(EventName));
        return writer.Length;
    }

    /// <summary>
    /// Whether two names begin where a 32-bit daemon puts them. The first place is half of a 64-bit daemon's connection
    /// id, which can be any four bytes, so it is not enough. The second place is the end of the request name's field,
    /// past any name that fits.
    /// </summary>
    private static bool IsFrom32BitDaemon(WireReader reader) =>
        IsText(reader, HandshakeLayout.RequestName32, HandshakeLayout.RequestName)
        && IsText(reader, HandshakeLayout.ResponseName32, HandshakeLayout.ResponseName);

    private static bool IsText(WireReader reader, int start, int end)
    {
        for (int offset = start; offset < end; offset++)
        {
            if (reader.Byte(offset) is <= (byte)' ' or > (byte)'~')
            {
                return false;
            }
        }

        return true;
    }
}

/// <summary>The transport that a libqb server, such as corosync, chose for a connection.</summary>
/// <remarks>
/// <para>
/// The numeric values are those of the protocol. If the server sends a value that has no name in this enum, the value
/// is passed on unchanged.
/// </para>
/// <para>Source: qb/qbipcs.h (<c>enum qb_ipc_type</c>), protocol-docs/handshake.md, "Response".</para>
/// </remarks>
public enum IpcConnectionType
{
    /// <summary>
    /// Messages are sent over Unix datagram sockets. See protocol-docs/socket-transport.md in the repository.
    /// </summary>
    Socket = 0,

    /// <summary>
    /// Messages are sent through ring buffers in shared memory. This is corosync's default on Linux. See
    /// protocol-docs/shared-memory-rings.md in the repository.
    /// </summary>
    SharedMemory = 1,

    /// <summary>POSIX message queues. libqb declares this transport, but does not implement it.</summary>
    PosixMessageQueue = 2,

    /// <summary>System V message queues. libqb declares this transport, but does not implement it.</summary>
    SystemVMessageQueue = 3,
}

// Offsets of the handshake's two messages, behind id and size. protocol-docs/handshake.md.
internal static class HandshakeLayout
{
    public const int AuthenticateId = -1;           // the id of both messages

    // "Request"
    public const int WantedMaxMessageSize = 16;     // u32

    // "Response"
    public const int ConnectionType = 24;           // i32
    public const int GrantedMaxMessageSize = 28;    // u32
    public const int ConnectionId = 32;             // i64
    public const int RequestName = 40;              // char[4096]
    public const int ResponseName = RequestName + NameCapacity;
    public const int EventName = ResponseName + NameCapacity;
    public const int NameCapacity = 4096;

    // "32-bit daemons"
    public const int RequestName32 = 36;
    public const int ResponseName32 = RequestName32 + NameCapacity;
}
