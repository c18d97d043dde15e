using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json.Serialization;

namespace Quorum.Managed.Protocol;

/// <summary>
/// The value of a key of corosync's cmap service, together with its type. It can be a number, a string or binary data.
/// </summary>
/// <remarks>
/// <para>
/// This struct is immutable. A number is stored without an allocation. A string or binary data is stored as a private
/// copy of its bytes.
/// </para>
/// <para>Source: cmap_get(3), protocol-docs/cmap.md, "CMAP_GET response".</para>
/// </remarks>
public readonly struct CmapValue : IEquatable<CmapValue>
{
    // A number's own bytes, in native order; the bytes behind them are zero.
    private readonly long _number;

    // The value's bytes. Text is kept without its NUL. Null for a number.
    private readonly byte[]? _bytes;

    /// <summary>
    /// Creates a value from its <see cref="Type"/> and its <see cref="Text"/>, as a JSON serializer does.
    /// </summary>
    /// <param name="type">The type of the value.</param>
    /// <param name="text">A number in decimal, a string unchanged, or binary data in hexadecimal.</param>
    /// <exception cref="ArgumentNullException"><paramref name="text"/> is null.</exception>
    /// <exception cref="ArgumentException"><paramref name="text"/> is not a value of that type.</exception>
    [JsonConstructor]
    public CmapValue(CmapValueType type, string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        try
        {
            this = type switch
            {
                CmapValueType.I8 => Parse<sbyte>(type, text),
                CmapValueType.U8 => Parse<byte>(type, text),
                CmapValueType.I16 => Parse<short>(type, text),
                CmapValueType.U16 => Parse<ushort>(type, text),
                CmapValueType.I32 => Parse<int>(type, text),
                CmapValueType.U32 => Parse<uint>(type, text),
                CmapValueType.I64 => Parse<long>(type, text),
                CmapValueType.U64 => Parse<ulong>(type, text),
                CmapValueType.F32 => Parse<float>(type, text),
                CmapValueType.F64 => Parse<double>(type, text),
                CmapValueType.Text => Of(text),
                _ => FromBytes(type, Convert.FromHexString(text)),
            };
        }
        catch (Exception e) when (e is FormatException or OverflowException)
        {
            throw new ArgumentException($"The text is not a value of the type {type}.", nameof(text), e);
        }
    }

    private CmapValue(CmapValueType type, long number, byte[]? bytes)
    {
        Type = type;
        _number = number;
        _bytes = bytes;
    }

    /// <summary>
    /// The type of the value. If corosync sends a type that has no name in the enum, the type is passed on unchanged
    /// and the value is treated as binary data.
    /// </summary>
    public CmapValueType Type { get; }

    /// <summary>
    /// The value as text: a number in decimal, a string unchanged, or binary data in hexadecimal. In a string, bytes
    /// that are not valid UTF-8 are replaced with U+FFFD.
    /// </summary>
    public string Text => ToString();

    private ReadOnlySpan<byte> Stored => _bytes;

    /// <inheritdoc cref="IEqualityOperators{TSelf, TOther, TResult}.op_Equality"/>
    public static bool operator ==(CmapValue left, CmapValue right) => left.Equals(right);

    /// <inheritdoc cref="IEqualityOperators{TSelf, TOther, TResult}.op_Inequality"/>
    public static bool operator !=(CmapValue left, CmapValue right) => !left.Equals(right);

    /// <summary>Creates a value of type <see cref="CmapValueType.U32"/>.</summary>
    /// <param name="value">The number to store.</param>
    /// <returns>The new value.</returns>
    public static CmapValue Of(uint value) =>
        FromBytes(CmapValueType.U32, MemoryMarshal.AsBytes(new ReadOnlySpan<uint>(in value)));

    /// <summary>Creates a value of type <see cref="CmapValueType.U64"/>.</summary>
    /// <param name="value">The number to store.</param>
    /// <returns>The new value.</returns>
    public static CmapValue Of(ulong value) =>
        FromBytes(CmapValueType.U64, MemoryMarshal.AsBytes(new ReadOnlySpan<ulong>(in value)));

    /// <summary>Creates a value of type <see cref="CmapValueType.Text"/>.</summary>
    /// <param name="value">The string to store. It must not contain a NUL character.</param>
    /// <returns>The new value.</returns>
    /// <exception cref="ArgumentNullException"><paramref name="value"/> is null.</exception>
    /// <exception cref="ArgumentException"><paramref name="value"/> contains a NUL character.</exception>
    public static CmapValue Of(string value)
    {
        ArgumentNullException.ThrowIfNull(value);
        return value.Contains('\0', StringComparison.Ordinal)
            ? throw new ArgumentException("A text cannot contain a NUL.", nameof(value))
            : new CmapValue(CmapValueType.Text, 0, Encoding.UTF8.GetBytes(value));
    }

    /// <summary>Creates a value of the specified type from its raw bytes.</summary>
    /// <param name="type">The type of the value.</param>
    /// <param name="bytes">
    /// The bytes to copy. A number must be in native byte order, and have exactly the size of its type. A string is in
    /// UTF-8, and ends at the first NUL byte if there is one. For other types, any bytes are allowed.
    /// </param>
    /// <returns>The new value.</returns>
    /// <exception cref="ArgumentException">
    /// <paramref name="type"/> is a numeric type, and <paramref name="bytes"/> does not have its size.
    /// </exception>
    public static CmapValue FromBytes(CmapValueType type, ReadOnlySpan<byte> bytes)
    {
        int size = SizeOf(type);
        if (size > 0)
        {
            long number = 0;
            return bytes.Length == size && bytes.TryCopyTo(MemoryMarshal.AsBytes(new Span<long>(ref number)))
                ? new CmapValue(type, number, bytes: null)
                : throw new ArgumentException($"{type} has {size} bytes, not {bytes.Length}.", nameof(bytes));
        }

        int nul = type == CmapValueType.Text ? bytes.IndexOf((byte)0) : -1;
        return new CmapValue(type, 0, (nul < 0 ? bytes : bytes[..nul]).ToArray());
    }

    /// <summary>Tries to get the value as an unsigned 64-bit integer.</summary>
    /// <param name="value">Receives the number. Use it only if the method returns <see langword="true"/>.</param>
    /// <returns>
    /// <see langword="true"/> if the value is an integer of any size and is not negative. <see langword="false"/> for a
    /// negative integer, and for any other type, including floating-point numbers.
    /// </returns>
    public bool TryGetUInt64(out ulong value)
    {
        long number = Integer();
        value = unchecked((ulong)number);
        return IsInteger(Type) && (number >= 0 || Type == CmapValueType.U64);
    }

    /// <summary>Tries to get the value as a signed 64-bit integer.</summary>
    /// <param name="value">Receives the number. Use it only if the method returns <see langword="true"/>.</param>
    /// <returns>
    /// <see langword="true"/> if the value is an integer of any size that does not exceed <see cref="long.MaxValue"/>.
    /// <see langword="false"/> for a larger integer, and for any other type, including floating-point numbers.
    /// </returns>
    public bool TryGetInt64(out long value)
    {
        value = Integer();
        return IsInteger(Type) && (value >= 0 || Type != CmapValueType.U64);
    }

    /// <summary>Tries to get the value as a floating-point number.</summary>
    /// <param name="value">Receives the number. Use it only if the method returns <see langword="true"/>.</param>
    /// <returns>
    /// <see langword="true"/> if the value is a 32-bit or 64-bit floating-point number. <see langword="false"/> for any
    /// other type, including integers.
    /// </returns>
    public bool TryGetDouble(out double value)
    {
        value = Type == CmapValueType.F32 ? Number<float>() : Number<double>();
        return Type is CmapValueType.F32 or CmapValueType.F64;
    }

    /// <summary>Tries to get the value as a string.</summary>
    /// <param name="value">
    /// Receives the string, without its terminating NUL. Bytes that are not valid UTF-8 are replaced with U+FFFD. Use
    /// <see cref="ToBytes"/> to get the original bytes.
    /// </param>
    /// <returns>
    /// <see langword="true"/> if the value's type is <see cref="CmapValueType.Text"/>, and otherwise
    /// <see langword="false"/>.
    /// </returns>
    public bool TryGetText([NotNullWhen(true)] out string? value)
    {
        value = Type == CmapValueType.Text ? Encoding.UTF8.GetString(Stored) : null;
        return value is not null;
    }

    /// <summary>Copies the raw bytes of the value to a new array, whatever the value's type.</summary>
    /// <returns>
    /// The bytes of the value. A number is in native byte order, and a string does not include its terminating NUL.
    /// </returns>
    public byte[] ToBytes()
    {
        byte[] bytes = new byte[_bytes?.Length ?? SizeOf(Type)];
        WriteTo(bytes);
        return bytes;
    }

    /// <inheritdoc/>
    public bool Equals(CmapValue other) =>
        Type == other.Type && _number == other._number && Stored.SequenceEqual(other.Stored);

    /// <inheritdoc/>
    public override bool Equals([NotNullWhen(true)] object? obj) => obj is CmapValue other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode()
    {
        HashCode hash = default;
        hash.Add(Type);
        hash.Add(_number);
        hash.AddBytes(Stored);
        return hash.ToHashCode();
    }

    /// <summary>Formats the value for display.</summary>
    /// <returns>A number in decimal, a string unchanged, or binary data in hexadecimal.</returns>
    public override string ToString() => Type switch
    {
        CmapValueType.U64 => Number<ulong>().ToString(WireText.Numbers),
        CmapValueType.F32 => Number<float>().ToString(WireText.Numbers),
        CmapValueType.F64 => Number<double>().ToString(WireText.Numbers),
        CmapValueType.Text => Encoding.UTF8.GetString(Stored),
        _ when IsInteger(Type) => Integer().ToString(WireText.Numbers),
        _ => Convert.ToHexString(Stored),
    };

    /// <summary>Bytes of the value in a message; the NUL of a text is one of them.</summary>
    internal int WireLength => (_bytes?.Length ?? SizeOf(Type)) + (Type == CmapValueType.Text ? 1 : 0);

    internal static bool IsInteger(CmapValueType type) => type is >= CmapValueType.I8 and <= CmapValueType.U64;

    /// <summary>The size of a number of this type in bytes; 0 if the type is not a number.</summary>
    internal static int SizeOf(CmapValueType type) => type switch
    {
        CmapValueType.I8 or CmapValueType.U8 => sizeof(byte),
        CmapValueType.I16 or CmapValueType.U16 => sizeof(short),
        CmapValueType.I32 or CmapValueType.U32 or CmapValueType.F32 => sizeof(int),
        CmapValueType.I64 or CmapValueType.U64 or CmapValueType.F64 => sizeof(long),
        _ => 0,
    };

    /// <summary>Writes the value's bytes. The NUL of a text is there already.</summary>
    internal void WriteTo(Span<byte> destination)
    {
        long number = _number;
        ReadOnlySpan<byte> bytes = _bytes ?? MemoryMarshal.AsBytes(new ReadOnlySpan<long>(in number))[..SizeOf(Type)];
        bytes.CopyTo(destination);
    }

    private static CmapValue Parse<T>(CmapValueType type, string text)
        where T : struct, IParsable<T>
    {
        T number = T.Parse(text, WireText.Numbers);
        return FromBytes(type, MemoryMarshal.AsBytes(new ReadOnlySpan<T>(in number)));
    }

    private T Number<T>()
        where T : struct
    {
        long number = _number;
        return MemoryMarshal.Read<T>(MemoryMarshal.AsBytes(new ReadOnlySpan<long>(in number)));
    }

    // An integer of any size, with its sign.
    private long Integer() => Type switch
    {
        CmapValueType.I8 => Number<sbyte>(),
        CmapValueType.U8 => Number<byte>(),
        CmapValueType.I16 => Number<short>(),
        CmapValueType.U16 => Number<ushort>(),
        CmapValueType.I32 => Number<int>(),
        CmapValueType.U32 => Number<uint>(),
        _ => _number,
    };
}

/// <summary>The type of a value of corosync's cmap service. The numeric values are those of corosync/cmap.h.</summary>
/// <remarks>
/// <para>If corosync sends a type number that has no name in this enum, the number is passed on unchanged.</para>
/// <para>Source: cmap_get(3), protocol-docs/cmap.md, "CMAP_GET response".</para>
/// </remarks>
public enum CmapValueType
{
    /// <summary>There is no value, so there is no type.</summary>
    None = 0,

    /// <summary>A signed 8-bit integer.</summary>
    I8 = 1,

    /// <summary>An unsigned 8-bit integer.</summary>
    U8 = 2,

    /// <summary>A signed 16-bit integer.</summary>
    I16 = 3,

    /// <summary>An unsigned 16-bit integer.</summary>
    U16 = 4,

    /// <summary>A signed 32-bit integer.</summary>
    I32 = 5,

    /// <summary>An unsigned 32-bit integer.</summary>
    U32 = 6,

    /// <summary>A signed 64-bit integer.</summary>
    I64 = 7,

    /// <summary>An unsigned 64-bit integer.</summary>
    U64 = 8,

    /// <summary>A 32-bit floating-point number.</summary>
    F32 = 9,

    /// <summary>A 64-bit floating-point number.</summary>
    F64 = 10,

    /// <summary>A string. In a message it ends with a NUL byte, which is not part of the value.</summary>
    Text = 11,

    /// <summary>Binary data.</summary>
    Binary = 12,
}

/// <summary>
/// One entry in a listing of the keys of corosync's cmap service. It has the key's name, and the type and length of its
/// value.
/// </summary>
/// <param name="Name">The name of the key.</param>
/// <param name="Type">The type of the key's value.</param>
/// <param name="Length">
/// The length of the key's value in bytes. For a string, this includes the terminating NUL if the string was stored
/// with one. In corosync's statistics, the length of a string is reported as 0.
/// </param>
/// <remarks>Source: cmap_iter_next(3), protocol-docs/cmap.md, "ITER_NEXT".</remarks>
public readonly record struct CmapKey(string Name, CmapValueType Type, ulong Length);

/// <summary>
/// Selects which set of keys a connection to corosync's cmap service reads, either the configuration or the statistics.
/// </summary>
/// <remarks>
/// <para>
/// The numeric values of this enum differ from those in the protocol, which uses 0 for the configuration and 1 for the
/// statistics.
/// </para>
/// <para>Source: cmap_initialize_map(3), protocol-docs/cmap.md, "SET_CURRENT_MAP".</para>
/// </remarks>
public enum CmapMap
{
    /// <summary>Neither the configuration nor the statistics are selected.</summary>
    None = 0,

    /// <summary>
    /// The map with corosync's configuration and runtime state (CMAP_MAP_ICMAP). Every new connection has this map
    /// selected.
    /// </summary>
    Configuration = 1,

    /// <summary>
    /// The map with corosync's counters and measurements (CMAP_MAP_STATS). It requires corosync 3.0 or newer.
    /// </summary>
    Statistics = 2,
}
