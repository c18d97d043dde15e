using Quorum.Managed.Protocol.Cmap;

namespace Quorum.Managed.Protocol;

/// <summary>
/// An event that reports that a key of corosync's cmap service was added, modified or deleted. It corresponds to the
/// callback of cmap_track_add(3).
/// </summary>
/// <param name="Tag">
/// The number that the client chose in its <see cref="CmapTrackAddRequest"/> to identify the subscription.
/// </param>
/// <param name="Key">The name of the key that changed.</param>
/// <param name="Change">Whether the key was added, modified or deleted.</param>
/// <param name="NewValue">
/// The value after the change. If a key was deleted from corosync's configuration, the value's type is
/// <see cref="CmapValueType.None"/>.
/// </param>
/// <param name="OldValue">
/// The value before the change. If a key was added to corosync's configuration, the value's type is
/// <see cref="CmapValueType.None"/>.
/// </param>
/// <remarks>
/// <para>
/// If a key of corosync's statistics is added or deleted, both <see cref="NewValue"/> and <see cref="OldValue"/>
/// contain its value.
/// </para>
/// <para>Source: cmap_track_add(3), protocol-docs/cmap.md, "NOTIFY".</para>
/// </remarks>
public readonly record struct CmapChangedEvent(
    ulong Tag, string Key, CmapChanges Change, CmapValue NewValue, CmapValue OldValue) : IWireEvent<CmapChangedEvent>
{
    /// <inheritdoc/>
    public static int Id => 9;

    /// <summary>The size of the message in bytes, including the old and the new value.</summary>
    public int Size => CmapLayout.Notify.Values + LengthOf(NewValue) + LengthOf(OldValue);

    /// <inheritdoc/>
    public static CmapChangedEvent Read(ReadOnlySpan<byte> source)
    {
        WireReader reader = WireReader.ForEvent(source, "cmap notification", Id, CmapLayout.Notify.Values);
        ulong newLength = reader.UInt64(CmapLayout.Notify.NewLength);
        ulong oldLength = reader.UInt64(CmapLayout.Notify.OldLength);
        CmapValue newValue = CmapValues.Read(
            reader, reader.Byte(CmapLayout.Notify.NewType), CmapLayout.Notify.Values, newLength);
        CmapValue oldValue = CmapValues.Read(
            reader, reader.Byte(CmapLayout.Notify.OldType), CmapLayout.Notify.Values + (int)newLength, oldLength);
        return new CmapChangedEvent(
            reader.UInt64(CmapLayout.Notify.Tag),
            CmapKeys.Read(reader, CmapLayout.Notify.Key),
            (CmapChanges)reader.Int32(CmapLayout.Notify.Change),
            newValue,
            oldValue);
    }

    /// <inheritdoc cref="StatusResponse.WriteTo"/>
    public int WriteTo(Span<byte> destination)
    {
        WireWriter writer = WireWriter.ForResponse(destination, Id, Size, CorosyncError.Ok);
        writer.UInt64(CmapLayout.Notify.Tag, Tag);
        CmapKeys.Write(writer, CmapLayout.Notify.Key, CmapKeys.Checked(Key, nameof(Key)));
        writer.Int32(CmapLayout.Notify.Change, (int)Change);
        writer.Byte(CmapLayout.Notify.NewType, (byte)NewValue.Type);
        writer.Byte(CmapLayout.Notify.OldType, (byte)OldValue.Type);
        int newLength = LengthOf(NewValue);
        int oldLength = LengthOf(OldValue);
        writer.UInt64(CmapLayout.Notify.NewLength, (ulong)newLength);
        writer.UInt64(CmapLayout.Notify.OldLength, (ulong)oldLength);
        NewValue.WriteTo(destination.Slice(CmapLayout.Notify.Values, newLength));
        OldValue.WriteTo(destination.Slice(CmapLayout.Notify.Values + newLength, oldLength));
        return writer.Length;
    }

    private static int LengthOf(CmapValue value) => value.Type == CmapValueType.None ? 0 : value.WireLength;
}

/// <summary>
/// The kinds of changes to a key of corosync's cmap service. A subscription combines the kinds that it wants reported.
/// A notification has the one kind that occurred.
/// </summary>
/// <remarks>Source: cmap_track_add(3), protocol-docs/cmap.md, "TRACK_ADD".</remarks>
[Flags]
public enum CmapChanges
{
    /// <summary>No kind of change is selected.</summary>
    None = 0,

    /// <summary>A key was deleted (CMAP_TRACK_DELETE).</summary>
    Deleted = 1,

    /// <summary>The value of a key changed (CMAP_TRACK_MODIFY).</summary>
    Modified = 2,

    /// <summary>A key was added (CMAP_TRACK_ADD).</summary>
    Added = 4,

    /// <summary>All kinds of changes, which are deletions, modifications and additions.</summary>
    All = Deleted | Modified | Added,
}
