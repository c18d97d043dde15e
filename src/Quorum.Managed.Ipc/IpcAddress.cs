using System.ComponentModel;
using System.Globalization;
using System.Net.Sockets;
using System.Text;

namespace Quorum.Managed.Ipc;

/// <summary>
/// The address of a Unix socket at which corosync or another libqb server may listen. It is either an abstract socket
/// name or a path in the file system.
/// </summary>
/// <remarks>This type is immutable. See "Finding the daemon" in protocol-docs/handshake.md in the repository.</remarks>
[TypeConverter(typeof(AddressConverter))]
public sealed record IpcAddress
{
    // sun_path of struct sockaddr_un.
    private const int PathBytes = 108;

    private IpcAddress(string value, bool isPath)
    {
        Value = value;
        IsPath = isPath;
    }

    /// <summary>The socket's path, or its abstract name without the leading NUL character.</summary>
    public string Value { get; }

    /// <summary>
    /// Whether this address is a path in the file system. Otherwise it is an abstract socket name, which is visible
    /// only within one network namespace.
    /// </summary>
    public bool IsPath { get; }

    /// <summary>Creates an address from an abstract socket name.</summary>
    /// <param name="name">
    /// The name, which must be 1 to 107 bytes long in UTF-8 and must not contain a NUL. corosync's quorum service has
    /// the name <c>quorum</c>.
    /// </param>
    /// <returns>The address.</returns>
    /// <exception cref="ArgumentException">The name is empty, is too long, or contains a NUL.</exception>
    public static IpcAddress Abstract(string name)
    {
        Check(name, nameof(name));
        return new IpcAddress(name, isPath: false);
    }

    /// <summary>Creates the address of a socket in the file system.</summary>
    /// <param name="path">
    /// The socket's absolute path, which must be 2 to 107 bytes long in UTF-8 and must not contain a NUL.
    /// </param>
    /// <returns>The address.</returns>
    /// <exception cref="ArgumentException">
    /// The path is not absolute, is too short or too long, or contains a NUL.
    /// </exception>
    public static IpcAddress Path(string path)
    {
        Check(path, nameof(path));
        if (path[0] != '/' || path.Length == 1)
        {
            throw new ArgumentException(
                $"A socket path must be absolute and name a file: '{Excerpt.Of(path)}'.", nameof(path));
        }

        return new IpcAddress(path, isPath: true);
    }

    /// <summary>Returns the address in the format of the environment variable QUORUM_ENDPOINT.</summary>
    /// <returns>A text of the form <c>abstract:NAME</c> or <c>unix:PATH</c>.</returns>
    public override string ToString() => IsPath ? "unix:" + Value : "abstract:" + Value;

    // libqb's abstract addresses are a NUL, the name, and NULs up to the end of sun_path. The kernel treats the padding
    // as part of the name, so it must be there.
    internal UnixDomainSocketEndPoint ToEndPoint() =>
        IsPath ? new UnixDomainSocketEndPoint(Value) : new UnixDomainSocketEndPoint(PadAbstract(Value));

    internal static string PadAbstract(string name)
    {
        int padding = PathBytes - 1 - Encoding.UTF8.GetByteCount(name);
        return string.Concat("\0", name, new string('\0', padding));
    }

    private static void Check(string value, string parameter)
    {
        ArgumentException.ThrowIfNullOrEmpty(value, parameter);
        if (value.Contains('\0', StringComparison.Ordinal))
        {
            throw new ArgumentException("A socket address cannot contain a NUL.", parameter);
        }

        if (Encoding.UTF8.GetByteCount(value) > PathBytes - 1)
        {
            throw new ArgumentException(
                $"The socket address '{Excerpt.Of(value)}' exceeds {PathBytes - 1} bytes.", parameter);
        }
    }
}

// Lets .NET's configuration binder read an address as ToString writes it.
internal sealed class AddressConverter : TypeConverter
{
    public override bool CanConvertFrom(ITypeDescriptorContext? context, Type sourceType) =>
        sourceType == typeof(string);

    public override object? ConvertFrom(ITypeDescriptorContext? context, CultureInfo? culture, object value)
    {
        string text = ((string)value).Trim();
        return text.Split(':', 2) switch
        {
            [""] => null,
            ["abstract", var name] => IpcAddress.Abstract(name),
            ["unix", var path] => IpcAddress.Path(path),
            _ => IpcAddress.Path(text),
        };
    }
}
