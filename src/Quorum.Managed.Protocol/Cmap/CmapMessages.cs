namespace Quorum.Managed.Protocol.Cmap;

/// <summary>A request that asks corosync's cmap service for the value of a key, whatever its type.</summary>
/// <remarks>
/// <para>
/// The request always specifies a buffer size that fits the longest possible value. A smaller size can corrupt
/// corosync's memory or crash it. With a larger size, the response may not fit into the ring buffer, and corosync then
/// drops it.
/// </para>
/// <para>Source: cmap_get(3), protocol-docs/cmap.md, "CMAP_GET request", "Buffer sizes that harm the daemon".</para>
/// </remarks>
public readonly record struct CmapGetRequest : IWireRequest<CmapGetResponse>
{
    /// <summary>Creates a request for the value of the specified key.</summary>
    /// <param name="key">
    /// The name of the key. It must be 1 to 255 bytes long in UTF-8, and must not contain a NUL character.
    /// </param>
    /// <exception cref="ArgumentException">
    /// <paramref name="key"/> is null, empty or too long, or contains a NUL character.
    /// </exception>
    public CmapGetRequest(string key) => Key = CmapKeys.Checked(key, nameof(key));

    /// <inheritdoc/>
    public static string Name => "cmap get";
    /// <inheritdoc/>
    public static int Id => 2;
    /// <inheritdoc/>
    public static int Size => CmapLayout.Get.RequestSize;
    /// <inheritdoc/>
    public static int ResponseId => 2;

    /// <summary>
    /// The name of the key to read. It is null if the request was created with <c>default</c> instead of a constructor.
    /// Such a request cannot be sent.
    /// </summary>
    public string Key { get; }

    /// <summary>
    /// Determines whether an error code is a normal outcome of this request rather than a failure. That is the case for
    /// <see cref="CorosyncError.Ok"/>, and for <see cref="CorosyncError.NotExist"/>, which means that the key does not
    /// exist.
    /// </summary>
    public static bool IsAnswer(CorosyncError error) => error is CorosyncError.Ok or CorosyncError.NotExist;

    /// <inheritdoc/>
    public int WriteTo(Span<byte> destination) => CmapKeys.WriteGet(destination, Key, CmapLayout.Get.ValueBufferSize);
}

/// <summary>The response to a <see cref="CmapGetRequest"/>, with the value of a key.</summary>
/// <param name="Error">
/// The result of the request. It is <see cref="CorosyncError.Ok"/> if the key exists, and
/// <see cref="CorosyncError.NotExist"/> if it does not.
/// </param>
/// <param name="Value">
/// The value of the key. If the request failed, the value's type is <see cref="CmapValueType.None"/>.
/// </param>
/// <remarks>Source: cmap_get(3), protocol-docs/cmap.md, "CMAP_GET response".</remarks>
public readonly record struct CmapGetResponse(CorosyncError Error, CmapValue Value = default)
    : IWireResponse<CmapGetResponse>
{
    static int IWireResponse<CmapGetResponse>.MaxSize => CmapLayout.Get.Value + CmapLayout.Get.ValueBufferSize;

    /// <inheritdoc/>
    public static CmapGetResponse Read(ReadOnlySpan<byte> source, int id)
    {
        WireReader reader = CmapValues.ReadGet(source, id, CmapLayout.Get.ValueBufferSize, out CorosyncError error);
        return error == CorosyncError.Ok ? new(error, CmapValues.Read(reader)) : new(error);
    }

    /// <summary>
    /// Returns the size of this response, which depends on the buffer size that the request specified for the value.
    /// </summary>
    /// <param name="room">The buffer size in bytes that the request specified for the value.</param>
    /// <returns>The size of the message in bytes.</returns>
    public int SizeFor(int room) => CmapLayout.Get.Value + (Error == CorosyncError.Ok ? room : 0);

    /// <summary>
    /// Writes the response to a buffer, in the format in which corosync sends it. Padding bytes are set to zero.
    /// </summary>
    /// <param name="destination">
    /// The buffer to write to. It must have at least as many bytes as <see cref="SizeFor"/> returns.
    /// </param>
    /// <param name="room">
    /// The buffer size in bytes that the request specified for the value. If it is 0, only the value's type and length
    /// are written.
    /// </param>
    /// <returns>The number of bytes written.</returns>
    /// <exception cref="ArgumentException">
    /// <paramref name="destination"/> is too small, or <paramref name="room"/> is greater than 0 but too small for the
    /// value.
    /// </exception>
    public int WriteTo(Span<byte> destination, int room)
    {
        int length = Value.WireLength;
        if (Error == CorosyncError.Ok && room > 0 && room < length)
        {
            throw new ArgumentException($"The value has {length} bytes.", nameof(room));
        }

        WireWriter writer = WireWriter.ForResponse(destination, CmapGetRequest.Id, SizeFor(room), Error);
        if (Error == CorosyncError.Ok)
        {
            writer.UInt64(CmapLayout.Get.ValueLength, (ulong)length);
            destination[CmapLayout.Get.ValueType] = (byte)Value.Type;
            if (room > 0)
            {
                Value.WriteTo(destination.Slice(CmapLayout.Get.Value, length));
            }
        }

        return writer.Length;
    }
}

/// <summary>
/// A request that asks corosync's cmap service for the value of a key that holds a number. The response is small, and
/// reading it allocates nothing.
/// </summary>
/// <remarks>
/// <para>
/// The request always specifies a buffer size of 64 bytes for the value. That is far more than a number needs, because
/// a buffer that is too small can corrupt corosync's memory or crash it.
/// </para>
/// <para>Source: cmap_get(3), protocol-docs/cmap.md, "CMAP_GET request", "Buffer sizes that harm the daemon".</para>
/// </remarks>
public readonly record struct CmapGetNumberRequest : IWireRequest<CmapGetNumberResponse>
{
    /// <inheritdoc cref="CmapGetRequest(string)"/>
    public CmapGetNumberRequest(string key) => Key = CmapKeys.Checked(key, nameof(key));

    /// <inheritdoc/>
    public static string Name => "cmap get";
    /// <inheritdoc/>
    public static int Id => 2;
    /// <inheritdoc/>
    public static int Size => CmapLayout.Get.RequestSize;
    /// <inheritdoc/>
    public static int ResponseId => 2;

    /// <summary>
    /// The name of the key to read. It is null if the request was created with <c>default</c> instead of a constructor.
    /// Such a request cannot be sent.
    /// </summary>
    public string Key { get; }

    /// <summary>
    /// Determines whether an error code is a normal outcome of this request rather than a failure. Besides
    /// <see cref="CorosyncError.Ok"/>, two codes are normal. <see cref="CorosyncError.NotExist"/> means that the key
    /// does not exist, and <see cref="CorosyncError.InvalidParam"/> means that its value is longer than 64 bytes.
    /// </summary>
    public static bool IsAnswer(CorosyncError error) =>
        error is CorosyncError.Ok or CorosyncError.NotExist or CorosyncError.InvalidParam;

    /// <inheritdoc/>
    public int WriteTo(Span<byte> destination) => CmapKeys.WriteGet(destination, Key, CmapLayout.Get.NumberBufferSize);
}

/// <summary>
/// The response to a <see cref="CmapGetNumberRequest"/>, with the value of a key if that value is a number.
/// </summary>
/// <param name="Error">
/// The result of the request. It is <see cref="CorosyncError.Ok"/> for a value of up to 64 bytes, even if the value is
/// not a number. It is <see cref="CorosyncError.InvalidParam"/> for a longer value in corosync's configuration, and
/// <see cref="CorosyncError.NotExist"/> if the key does not exist.
/// </param>
/// <param name="Value">
/// The number that the key holds. If the key holds something else, or if the request failed, the value's type is
/// <see cref="CmapValueType.None"/>.
/// </param>
/// <param name="ValueType">
/// The type of the key's value, even if it is not a number. It is <see cref="CmapValueType.None"/> if the request
/// failed.
/// </param>
/// <remarks>Source: cmap_get(3), protocol-docs/cmap.md, "CMAP_GET response".</remarks>
public readonly record struct CmapGetNumberResponse(
    CorosyncError Error, CmapValueType ValueType = CmapValueType.None, CmapValue Value = default)
    : IWireResponse<CmapGetNumberResponse>
{
    static int IWireResponse<CmapGetNumberResponse>.MaxSize => CmapLayout.Get.Value + CmapLayout.Get.NumberBufferSize;

    /// <inheritdoc/>
    public static CmapGetNumberResponse Read(ReadOnlySpan<byte> source, int id)
    {
        WireReader reader = CmapValues.ReadGet(source, id, CmapLayout.Get.NumberBufferSize, out CorosyncError error);
        if (error != CorosyncError.Ok)
        {
            return new CmapGetNumberResponse(error);
        }

        CmapValueType type = (CmapValueType)reader.Byte(CmapLayout.Get.ValueType);
        return new CmapGetNumberResponse(error, type, CmapValue.SizeOf(type) > 0 ? CmapValues.Read(reader) : default);
    }
}

/// <summary>
/// A request that detects corosync 2.x, by asking the cmap service for a key that exists only in that version. cmap has
/// two sets of keys, corosync's configuration and its statistics. Send this request only on a connection that reads the
/// configuration, as every new connection does.
/// </summary>
/// <remarks>
/// <para>
/// The request always asks for the key <see cref="Key"/>, and specifies a buffer size of 0 for its value. You cannot
/// choose another key, because that size crashes corosync for some keys of the statistics.
/// </para>
/// <para>Source: protocol-docs/cmap.md, "Is it corosync 2.x?".</para>
/// </remarks>
public readonly record struct OldDaemonProbeRequest : IWireRequest<OldDaemonProbeResponse>
{
    /// <summary>
    /// The name of a cmap key that exists only in corosync 2.x. If the key exists, never send a
    /// <see cref="ModelGetTypeRequest"/> or a <see cref="SetCurrentMapRequest"/>, because they can crash that version.
    /// </summary>
    public const string Key = "runtime.connections.active";

    /// <inheritdoc/>
    public static string Name => "cmap get";
    /// <inheritdoc/>
    public static int Id => 2;
    /// <inheritdoc/>
    public static int Size => CmapLayout.Get.RequestSize;
    /// <inheritdoc/>
    public static int ResponseId => 2;

    /// <inheritdoc/>
    public int WriteTo(Span<byte> destination) => CmapKeys.WriteGet(destination, Key, bufferSize: 0);
}

/// <summary>
/// The response to an <see cref="OldDaemonProbeRequest"/>, which detects corosync 2.x by asking for a key that exists
/// only in that version. The error code shows whether the key exists. The rest of the response, with the type and
/// length of the key's value, is not read.
/// </summary>
/// <param name="Error">
/// The result of the request. It is <see cref="CorosyncError.Ok"/> from corosync 2.x, and
/// <see cref="CorosyncError.NotExist"/> from newer versions. Any other code means that the version is unknown.
/// </param>
/// <remarks>Source: protocol-docs/cmap.md, "CMAP_GET response".</remarks>
public readonly record struct OldDaemonProbeResponse(CorosyncError Error) : IWireResponse<OldDaemonProbeResponse>
{
    static int IWireResponse<OldDaemonProbeResponse>.MaxSize => CmapLayout.Get.Value;

    /// <inheritdoc/>
    public static OldDaemonProbeResponse Read(ReadOnlySpan<byte> source, int id)
    {
        _ = CmapValues.ReadGet(source, id, bufferSize: 0, out CorosyncError error);
        return new OldDaemonProbeResponse(error);
    }
}

/// <summary>
/// A request for the value of a cmap key (CMAP_GET), as a server receives it. This type can only be read from a buffer.
/// To send such a request, use <see cref="CmapGetRequest"/>, <see cref="CmapGetNumberRequest"/> or
/// <see cref="OldDaemonProbeRequest"/>.
/// </summary>
/// <remarks>Source: protocol-docs/cmap.md, "CMAP_GET request".</remarks>
public readonly record struct ReceivedCmapGet
{
    /// <summary>
    /// The largest buffer size, in bytes, that this library's clients request for a value. With a larger size, the
    /// response might not fit into the client's ring buffer.
    /// </summary>
    public const int LargestRoom = CmapLayout.Get.ValueBufferSize;

    private ReceivedCmapGet(string key, ulong room)
    {
        Key = key;
        Room = room;
    }

    /// <summary>The id that identifies this type of request in the message header.</summary>
    public static int Id => 2;

    /// <summary>The name of the requested key. It may be empty.</summary>
    public string Key { get; }

    /// <summary>
    /// The buffer size in bytes that the client specified for the value. If it is 0, the client wants only the value's
    /// type and length.
    /// </summary>
    public ulong Room { get; }

    /// <inheritdoc cref="TrackStartRequest.Read"/>
    public static ReceivedCmapGet Read(ReadOnlySpan<byte> source)
    {
        WireReader reader = WireReader.ForRequest(source, "CMAP_GET request", Id, CmapLayout.Get.RequestSize);
        return new ReceivedCmapGet(
            CmapKeys.Read(reader, CmapLayout.Name.InRequest), reader.UInt64(CmapLayout.Get.BufferSize));
    }
}

/// <summary>
/// A request that selects whether later requests on a cmap connection read corosync's configuration or its statistics.
/// Never send this request to corosync 2.x, which does not check request ids and can crash. Use
/// <see cref="OldDaemonProbeRequest"/> to detect that version.
/// </summary>
/// <remarks>Source: cmap_initialize_map(3), protocol-docs/cmap.md, "SET_CURRENT_MAP".</remarks>
public readonly record struct SetCurrentMapRequest : IWireRequest<StatusResponse>
{
    /// <summary>Creates a request that selects corosync's configuration or its statistics.</summary>
    /// <param name="map">The set of keys that later requests should read.</param>
    /// <exception cref="ArgumentOutOfRangeException">
    /// <paramref name="map"/> is neither <see cref="CmapMap.Configuration"/> nor <see cref="CmapMap.Statistics"/>.
    /// </exception>
    public SetCurrentMapRequest(CmapMap map)
    {
        if (map is not (CmapMap.Configuration or CmapMap.Statistics))
        {
            throw new ArgumentOutOfRangeException(nameof(map), map, "The map must be Configuration or Statistics.");
        }

        Map = map;
    }

    /// <inheritdoc/>
    public static string Name => "cmap set_current_map";
    /// <inheritdoc/>
    public static int Id => 9;
    /// <inheritdoc/>
    public static int Size => WireLayout.NumberRequestSize;
    /// <inheritdoc/>
    public static int ResponseId => 10;

    /// <summary>
    /// Whether to select corosync's configuration or its statistics. It is <see cref="CmapMap.None"/> if the request
    /// was created with <c>default</c> instead of a constructor. Such a request cannot be sent.
    /// </summary>
    public CmapMap Map { get; }

    /// <inheritdoc cref="TrackStartRequest.Read"/>
    public static SetCurrentMapRequest Read(ReadOnlySpan<byte> source)
    {
        int map = WireReader.NumberRequest<int>(source, "SET_CURRENT_MAP request", Id);
        if (map is not (0 or 1))
        {
            Throw.Malformed("SET_CURRENT_MAP request", $"there is no map {map}.");
        }

        return new SetCurrentMapRequest((CmapMap)(map + 1));
    }

    /// <inheritdoc/>
    public int WriteTo(Span<byte> destination)
    {
        if (Map == CmapMap.None)
        {
            Throw.BadArgument(nameof(Map), "No map was chosen.");
        }

        return WireWriter.NumberRequest(destination, Id, (int)Map - 1);
    }
}

/// <summary>
/// A request that creates an iterator over the cmap keys that begin with a prefix. It corresponds to cmap_iter_init(3).
/// corosync keeps the iterator until the client sends a <see cref="CmapIterFinalizeRequest"/> or closes the connection.
/// </summary>
/// <remarks>Source: protocol-docs/cmap.md, "ITER_INIT".</remarks>
public readonly record struct CmapIterInitRequest : IWireRequest<CmapHandleResponse>
{
    /// <summary>Creates a request for an iterator over the keys that begin with the specified prefix.</summary>
    /// <param name="prefix">
    /// The prefix of the keys to list. It must be at most 255 bytes long in UTF-8, and must not contain a NUL
    /// character. An empty prefix matches all keys.
    /// </param>
    /// <exception cref="ArgumentException">
    /// <paramref name="prefix"/> is null or too long, or contains a NUL character.
    /// </exception>
    public CmapIterInitRequest(string prefix) => Prefix = CmapKeys.CheckedPrefix(prefix, nameof(prefix));

    /// <inheritdoc/>
    public static string Name => "cmap iter_init";
    /// <inheritdoc/>
    public static int Id => 4;
    /// <inheritdoc/>
    public static int Size => CmapLayout.Iteration.InitSize;
    /// <inheritdoc/>
    public static int ResponseId => 4;

    /// <summary>
    /// The prefix of the keys to list. It is null if the request was created with <c>default</c> instead of a
    /// constructor. Such a request cannot be sent.
    /// </summary>
    public string Prefix { get; }

    /// <inheritdoc cref="TrackStartRequest.Read"/>
    public static CmapIterInitRequest Read(ReadOnlySpan<byte> source)
    {
        WireReader reader = WireReader.ForRequest(source, "ITER_INIT request", Id, Size);
        return new CmapIterInitRequest(CmapKeys.Read(reader, CmapLayout.Name.InRequest));
    }

    /// <inheritdoc/>
    public int WriteTo(Span<byte> destination) => CmapKeys.ForRequest(destination, Id, Size, Prefix).Length;
}

/// <summary>A request for the next key of a cmap iterator. It corresponds to cmap_iter_next(3).</summary>
/// <param name="Handle">The iterator's handle, from the response to <see cref="CmapIterInitRequest"/>.</param>
/// <remarks>Source: protocol-docs/cmap.md, "ITER_NEXT".</remarks>
public readonly record struct CmapIterNextRequest(ulong Handle) : IWireRequest<CmapIterNextResponse>
{
    /// <inheritdoc/>
    public static string Name => "cmap iter_next";
    /// <inheritdoc/>
    public static int Id => 5;
    /// <inheritdoc/>
    public static int Size => WireLayout.NumberRequestSize;
    /// <inheritdoc/>
    public static int ResponseId => 5;

    /// <summary>
    /// Determines whether an error code is a normal outcome of this request rather than a failure. That is the case for
    /// <see cref="CorosyncError.Ok"/>, and for <see cref="CorosyncError.NoSections"/>, which means that there are no
    /// more keys.
    /// </summary>
    public static bool IsAnswer(CorosyncError error) => error is CorosyncError.Ok or CorosyncError.NoSections;

    /// <inheritdoc cref="TrackStartRequest.Read"/>
    public static CmapIterNextRequest Read(ReadOnlySpan<byte> source) =>
        new(WireReader.NumberRequest<ulong>(source, "ITER_NEXT request", Id));

    /// <inheritdoc/>
    public int WriteTo(Span<byte> destination) => WireWriter.NumberRequest(destination, Id, Handle);
}

/// <summary>The response to a <see cref="CmapIterNextRequest"/>, with the iterator's next key.</summary>
/// <param name="Error">
/// The result of the request. It is <see cref="CorosyncError.Ok"/> on success, and
/// <see cref="CorosyncError.NoSections"/> if there are no more keys.
/// </param>
/// <param name="Key">The next key, or <c>default</c> if there are no more keys or the request failed.</param>
/// <remarks>Source: protocol-docs/cmap.md, "ITER_NEXT".</remarks>
public readonly record struct CmapIterNextResponse(CorosyncError Error, CmapKey Key = default)
    : IWireResponse<CmapIterNextResponse>
{
    /// <summary>The size of the message in bytes. It is the same if the request failed.</summary>
    public static int Size => CmapLayout.Iteration.NextSize;

    static int IWireResponse<CmapIterNextResponse>.MaxSize => Size;

    /// <inheritdoc/>
    public static CmapIterNextResponse Read(ReadOnlySpan<byte> source, int id)
    {
        WireReader reader = WireReader.ForResponse(
            source, "ITER_NEXT response", id, Size, out ResponseHeader header);
        if (header.Error != CorosyncError.Ok)
        {
            return new CmapIterNextResponse(header.Error);
        }

        return new CmapIterNextResponse(header.Error, new CmapKey(
            CmapKeys.Read(reader, CmapLayout.Iteration.Key),
            (CmapValueType)reader.Byte(CmapLayout.Iteration.ValueType),
            reader.UInt64(CmapLayout.Iteration.ValueLength)));
    }

    /// <inheritdoc cref="StatusResponse.WriteTo"/>
    public int WriteTo(Span<byte> destination)
    {
        WireWriter writer = WireWriter.ForResponse(destination, CmapIterNextRequest.ResponseId, Size, Error);
        if (Error == CorosyncError.Ok)
        {
            CmapKeys.Write(writer, CmapLayout.Iteration.Key, CmapKeys.Checked(Key.Name, nameof(Key)));
            writer.UInt64(CmapLayout.Iteration.ValueLength, Key.Length);
            writer.Byte(CmapLayout.Iteration.ValueType, (byte)Key.Type);
        }

        return writer.Length;
    }
}

/// <summary>A request that releases a cmap iterator. It corresponds to cmap_iter_finalize(3).</summary>
/// <param name="Handle">The iterator's handle, from the response to <see cref="CmapIterInitRequest"/>.</param>
/// <remarks>Source: protocol-docs/cmap.md, "ITER_FINALIZE".</remarks>
public readonly record struct CmapIterFinalizeRequest(ulong Handle) : IWireRequest<StatusResponse>
{
    /// <inheritdoc/>
    public static string Name => "cmap iter_finalize";
    /// <inheritdoc/>
    public static int Id => 6;
    /// <inheritdoc/>
    public static int Size => WireLayout.NumberRequestSize;
    /// <inheritdoc/>
    public static int ResponseId => 6;

    /// <inheritdoc cref="TrackStartRequest.Read"/>
    public static CmapIterFinalizeRequest Read(ReadOnlySpan<byte> source) =>
        new(WireReader.NumberRequest<ulong>(source, "ITER_FINALIZE request", Id));

    /// <inheritdoc/>
    public int WriteTo(Span<byte> destination) => WireWriter.NumberRequest(destination, Id, Handle);
}

/// <summary>
/// A request that subscribes to changes of the cmap keys that begin with a prefix. It corresponds to cmap_track_add(3).
/// </summary>
/// <remarks>
/// <para>
/// This type does not support subscribing to one exact key, because that crashes corosync for some keys of its
/// statistics.
/// </para>
/// <para>Source: protocol-docs/cmap.md, "TRACK_ADD", "Requests that harm the daemon".</para>
/// </remarks>
public readonly record struct CmapTrackAddRequest : IWireRequest<CmapHandleResponse>
{
    /// <summary>
    /// Creates a request that subscribes to changes of the keys that begin with the specified prefix.
    /// </summary>
    /// <param name="map">
    /// Whether the connection reads corosync's configuration or its statistics. For <see cref="CmapMap.Statistics"/>,
    /// <paramref name="changes"/> must be exactly the combination of <see cref="CmapChanges.Added"/> and
    /// <see cref="CmapChanges.Deleted"/>.
    /// </param>
    /// <param name="prefix">
    /// The prefix of the keys to watch. It must be at most 255 bytes long in UTF-8, and must not contain a NUL
    /// character. An empty prefix matches all keys.
    /// </param>
    /// <param name="changes">The kinds of changes to report. At least one is required.</param>
    /// <param name="tag">A value of your choice, which corosync includes in each event.</param>
    /// <exception cref="ArgumentException">
    /// <paramref name="prefix"/> is null or too long, or contains a NUL character. It is also thrown if
    /// <paramref name="changes"/> is empty, has unknown bits, or is not allowed for <paramref name="map"/>.
    /// </exception>
    public CmapTrackAddRequest(CmapMap map, string prefix, CmapChanges changes, ulong tag)
    {
        Prefix = CmapKeys.CheckedPrefix(prefix, nameof(prefix));
        if (changes is <= CmapChanges.None or > CmapChanges.All)
        {
            throw new ArgumentOutOfRangeException(nameof(changes), changes, "Combine Deleted, Modified and Added.");
        }

        if (map != CmapMap.Configuration && changes != (CmapChanges.Added | CmapChanges.Deleted))
        {
            throw new ArgumentException(
                "A prefix of the statistics map must be tracked for both Added and Deleted, and not for Modified.",
                nameof(changes));
        }

        Changes = changes;
        Tag = tag;
    }

    /// <inheritdoc/>
    public static string Name => "cmap track_add";
    /// <inheritdoc/>
    public static int Id => 7;
    /// <inheritdoc/>
    public static int Size => CmapLayout.Tracking.AddSize;
    /// <inheritdoc/>
    public static int ResponseId => 7;

    /// <summary>
    /// The prefix of the keys to watch. It is null if the request was created with <c>default</c> instead of a
    /// constructor. Such a request cannot be sent.
    /// </summary>
    public string Prefix { get; }

    /// <summary>The kinds of changes that the client wants reported.</summary>
    public CmapChanges Changes { get; }

    /// <summary>A value chosen by the client, which corosync includes in each event of this subscription.</summary>
    public ulong Tag { get; }

    /// <inheritdoc/>
    public int WriteTo(Span<byte> destination)
    {
        WireWriter writer = CmapKeys.ForRequest(destination, Id, Size, Prefix);
        writer.Int32(CmapLayout.Tracking.What, (int)Changes | CmapLayout.Tracking.PrefixBit);
        writer.UInt64(CmapLayout.Tracking.Tag, Tag);
        return writer.Length;
    }
}

/// <summary>
/// A request to subscribe to changes of cmap keys (TRACK_ADD), as a server receives it. This type can only be read from
/// a buffer. It can also represent requests that <see cref="CmapTrackAddRequest"/> does not allow, such as a
/// subscription to one exact key.
/// </summary>
/// <remarks>Source: protocol-docs/cmap.md, "TRACK_ADD".</remarks>
public readonly record struct ReceivedCmapTrackAdd
{
    private ReceivedCmapTrackAdd(string name, int what, ulong tag)
    {
        Name = name;
        What = what;
        Tag = tag;
    }

    /// <summary>The id that identifies this type of request in the message header.</summary>
    public static int Id => 7;

    /// <summary>
    /// The key to watch, or the prefix of the keys if <see cref="IsPrefix"/> is true. It may be empty.
    /// </summary>
    public string Name { get; }

    /// <summary>
    /// The request's flags, exactly as the client sent them. <see cref="Changes"/> and <see cref="IsPrefix"/> are
    /// decoded from this value.
    /// </summary>
    public int What { get; }

    /// <summary>The kinds of changes that the client wants reported.</summary>
    public CmapChanges Changes => (CmapChanges)What & CmapChanges.All;

    /// <summary>Whether <see cref="Name"/> is a prefix of keys rather than one exact key.</summary>
    public bool IsPrefix => (What & CmapLayout.Tracking.PrefixBit) != 0;

    /// <summary>
    /// Whether the request's flags are valid, which means that at least one known bit and no unknown bit is set in
    /// <see cref="What"/>.
    /// </summary>
    public bool IsValid => What is > 0 and < 16;

    /// <summary>A value chosen by the client, which corosync includes in each event of this subscription.</summary>
    public ulong Tag { get; }

    /// <inheritdoc cref="TrackStartRequest.Read"/>
    public static ReceivedCmapTrackAdd Read(ReadOnlySpan<byte> source)
    {
        WireReader reader = WireReader.ForRequest(source, "TRACK_ADD request", Id, CmapLayout.Tracking.AddSize);
        return new ReceivedCmapTrackAdd(
            CmapKeys.Read(reader, CmapLayout.Name.InRequest),
            reader.Int32(CmapLayout.Tracking.What),
            reader.UInt64(CmapLayout.Tracking.Tag));
    }
}

/// <summary>
/// A request that cancels a subscription to changes of cmap keys. It corresponds to cmap_track_delete(3). The response
/// contains the tag that the client chose for the subscription.
/// </summary>
/// <param name="Handle">The subscription's handle, from the response to <see cref="CmapTrackAddRequest"/>.</param>
/// <remarks>Source: protocol-docs/cmap.md, "TRACK_DELETE".</remarks>
public readonly record struct CmapTrackDeleteRequest(ulong Handle) : IWireRequest<CmapHandleResponse>
{
    /// <inheritdoc/>
    public static string Name => "cmap track_delete";
    /// <inheritdoc/>
    public static int Id => 8;
    /// <inheritdoc/>
    public static int Size => WireLayout.NumberRequestSize;
    /// <inheritdoc/>
    public static int ResponseId => 8;

    /// <inheritdoc cref="TrackStartRequest.Read"/>
    public static CmapTrackDeleteRequest Read(ReadOnlySpan<byte> source) =>
        new(WireReader.NumberRequest<ulong>(source, "TRACK_DELETE request", Id));

    /// <inheritdoc/>
    public int WriteTo(Span<byte> destination) => WireWriter.NumberRequest(destination, Id, Handle);
}

/// <summary>
/// A response of corosync's cmap service that contains one 64-bit value. For a <see cref="CmapIterInitRequest"/> or a
/// <see cref="CmapTrackAddRequest"/>, the value is the handle of the new iterator or subscription. For a
/// <see cref="CmapTrackDeleteRequest"/>, it is the tag of the cancelled subscription.
/// </summary>
/// <param name="Id">
/// The id in the response's header. If corosync refused the request, it can be <see cref="StatusResponse.RefusalId"/>.
/// </param>
/// <param name="Error">The result of the request, which is <see cref="CorosyncError.Ok"/> if it succeeded.</param>
/// <param name="Handle">
/// The handle of the new iterator or subscription, or the tag of the cancelled subscription. It is 0 if the request
/// failed.
/// </param>
/// <remarks>Source: protocol-docs/cmap.md, "Handles".</remarks>
public readonly record struct CmapHandleResponse(int Id, CorosyncError Error, ulong Handle = 0)
    : IWireResponse<CmapHandleResponse>
{
    /// <summary>The size of the message in bytes.</summary>
    public static int Size => WireLayout.NumberResponseSize;

    static int IWireResponse<CmapHandleResponse>.MaxSize => Size;

    /// <inheritdoc/>
    public static CmapHandleResponse Read(ReadOnlySpan<byte> source, int id)
    {
        CorosyncError error = WireReader.NumberResponse(source, "cmap handle response", id, out ulong handle);
        return new CmapHandleResponse(WireMessage.ReadId(source), error, handle);
    }

    /// <inheritdoc cref="StatusResponse.WriteTo"/>
    public int WriteTo(Span<byte> destination) => WireWriter.NumberResponse(destination, Id, Error, Handle);
}

/// <summary>Keys in messages, and which of them can be sent.</summary>
internal static class CmapKeys
{
    /// <summary>Throws <see cref="ArgumentException"/> unless the key has 1 to 255 bytes and no NUL.</summary>
    public static string Checked(string key, string parameter)
    {
        ArgumentException.ThrowIfNullOrEmpty(key, parameter);
        return CheckedPrefix(key, parameter);
    }

    /// <summary>Does the same for a prefix. A prefix may be empty, and then matches every key.</summary>
    public static string CheckedPrefix(string key, string parameter)
    {
        Throw.IfNoName(key, CmapLayout.Name.Capacity, parameter);
        return key;
    }

    /// <summary>Begins a request with a name. Nothing is written if the name cannot be sent.</summary>
    public static WireWriter ForRequest(Span<byte> destination, int id, int size, string name)
    {
        _ = CheckedPrefix(name, nameof(name));
        WireWriter writer = WireWriter.ForRequest(destination, id, size);
        Write(writer, CmapLayout.Name.InRequest, name);
        return writer;
    }

    /// <summary>Writes a whole CMAP_GET request.</summary>
    public static int WriteGet(Span<byte> destination, string key, ulong bufferSize)
    {
        WireWriter writer = ForRequest(destination, CmapGetRequest.Id, CmapLayout.Get.RequestSize, key);
        writer.UInt64(CmapLayout.Get.BufferSize, bufferSize);
        return writer.Length;
    }

    /// <summary>Writes a name: its length, and its text with at least one NUL.</summary>
    public static void Write(WireWriter writer, int offset, string name)
    {
        int length = writer.Name(offset + CmapLayout.Name.Text, CmapLayout.Name.Capacity, name, nameof(name));
        writer.UInt16(offset, (ushort)length);
    }

    /// <summary>Reads a name as the daemon does: by its NUL, not by its length field.</summary>
    public static string Read(WireReader reader, int offset) =>
        reader.Name(offset + CmapLayout.Name.Text, CmapLayout.Name.Capacity);
}

/// <summary>Values in messages.</summary>
internal static class CmapValues
{
    /// <summary>
    /// Reads an answer to a CMAP_GET request that offered this room for the value. An answer with an error has no
    /// value.
    /// </summary>
    public static WireReader ReadGet(ReadOnlySpan<byte> source, int id, int bufferSize, out CorosyncError error)
    {
        error = ResponseHeader.Read(source).Error;
        int size = CmapLayout.Get.Value + (error == CorosyncError.Ok ? bufferSize : 0);
        return WireReader.ForResponse(source, "CMAP_GET response", id, size, out _);
    }

    /// <summary>The value of such an answer.</summary>
    public static CmapValue Read(WireReader reader) => Read(
        reader, reader.Byte(CmapLayout.Get.ValueType), CmapLayout.Get.Value, reader.UInt64(CmapLayout.Get.ValueLength));

    /// <summary>A value of this type and length. Only numbers allocate nothing.</summary>
    public static CmapValue Read(WireReader reader, byte type, int offset, ulong length)
    {
        int size = CmapValue.SizeOf((CmapValueType)type);
        if (length > CmapLayout.Get.ValueBufferSize || (size > 0 && length != (ulong)size))
        {
            reader.Malformed($"a value of type {type} with {length} bytes.");
        }

        return type == 0 ? default : CmapValue.FromBytes((CmapValueType)type, reader.Slice(offset, (int)length));
    }
}
