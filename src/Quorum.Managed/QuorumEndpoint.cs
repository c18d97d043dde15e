using System.ComponentModel;
using System.Globalization;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

/// <summary>
/// Specifies where to connect to corosync. An endpoint either finds corosync automatically or holds the socket address
/// of its quorum service.
/// </summary>
/// <remarks>
/// <para>
/// Each of corosync's services has its own socket, which is named after the service. The addresses of the other
/// services are therefore derived from the address of the quorum service (see <see cref="AddressesOf"/>).
/// </para>
/// <para>An endpoint is immutable. See "Finding the daemon" in protocol-docs/handshake.md in the repository.</para>
/// </remarks>
[TypeConverter(typeof(EndpointConverter))]
public sealed record QuorumEndpoint
{
    /// <summary>
    /// The name of the environment variable that <see cref="Default"/> reads, which is QUORUM_ENDPOINT.
    /// </summary>
    public const string EnvironmentVariable = "QUORUM_ENDPOINT";

    private readonly IReadOnlyList<IpcAddress>? _addresses;

    private QuorumEndpoint(string name, IReadOnlyList<IpcAddress>? addresses)
    {
        Name = name;
        _addresses = addresses;
    }

    /// <summary>
    /// The endpoint that reads the environment variable QUORUM_ENDPOINT each time a connection is made. If the variable
    /// is not set or is empty, corosync is found automatically, as with <see cref="Automatic"/>.
    /// </summary>
    /// <remarks>
    /// This is the default value of <see cref="CorosyncConnectionOptions.Endpoint"/>. If you set that option to any
    /// other endpoint, the variable is ignored. If the variable does not contain a valid endpoint, connecting fails at
    /// the stage <see cref="IpcStage.Resolve"/>.
    /// </remarks>
    public static QuorumEndpoint Default { get; } = new("default", addresses: null);

    /// <summary>
    /// The endpoint that looks for corosync at its usual addresses. It tries the abstract socket <c>quorum</c> first,
    /// and then the socket files /run/quorum, /var/run/quorum and /tmp/quorum.
    /// </summary>
    /// <remarks>
    /// <para>Which of these addresses corosync uses depends on how its communication library, libqb, was built.</para>
    /// <para>At any address, the server is trusted only if it runs as one of these users:</para>
    /// <list type="bullet">
    /// <item><description>root.</description></item>
    /// <item><description>This process's own user.</description></item>
    /// <item><description>
    /// One of the <see cref="CorosyncConnectionOptions.AdditionalTrustedUids"/>.
    /// </description></item>
    /// </list>
    /// <para>
    /// In a user namespace that does not map root, root looks like any other unmapped user. A process in such a
    /// namespace trusts an unmapped user only if that server proves that it is root, which needs the abstract socket
    /// and shared memory.
    /// </para>
    /// </remarks>
    public static QuorumEndpoint Automatic { get; } = new("automatic",
    [
        IpcAddress.Abstract(WireLimits.ServiceName),
        IpcAddress.Path("/run/quorum"),
        IpcAddress.Path("/var/run/quorum"),
        IpcAddress.Path("/tmp/quorum"),
    ]);

    /// <summary>
    /// The endpoint as text, in the format that <see cref="Parse"/> accepts, for example "automatic" or
    /// "abstract:quorum".
    /// </summary>
    public string Name { get; }

    /// <summary>
    /// The socket addresses of the quorum service, in the order in which they are tried. For the endpoint
    /// <see cref="Default"/>, they depend on the current value of the environment variable QUORUM_ENDPOINT.
    /// </summary>
    /// <exception cref="FormatException">
    /// This endpoint is <see cref="Default"/>, and QUORUM_ENDPOINT does not contain a valid endpoint.
    /// </exception>
    public IReadOnlyList<IpcAddress> Addresses => _addresses ?? FromEnvironment().Addresses;

    /// <summary>Creates an endpoint for an abstract Unix socket, which has a name but no file.</summary>
    /// <param name="name">
    /// The name of the socket, without the leading NUL character. It must be 1 to 107 bytes long.
    /// </param>
    /// <returns>The endpoint.</returns>
    /// <exception cref="ArgumentException">The name is not a valid socket name.</exception>
    public static QuorumEndpoint Abstract(string name) => At(IpcAddress.Abstract(name));

    /// <summary>Creates an endpoint for a Unix socket in the file system.</summary>
    /// <param name="path">The absolute path of the socket. It must be at most 107 bytes long.</param>
    /// <returns>The endpoint.</returns>
    /// <exception cref="ArgumentException">The path is not a valid socket path.</exception>
    public static QuorumEndpoint Path(string path) => At(IpcAddress.Path(path));

    /// <summary>Reads the endpoint from the environment variable QUORUM_ENDPOINT.</summary>
    /// <returns>
    /// The endpoint in the variable, or <see cref="Automatic"/> if the variable is not set, is empty or has the value
    /// "default". The result is never <see cref="Default"/>.
    /// </returns>
    /// <exception cref="FormatException">The variable does not contain a valid endpoint.</exception>
    public static QuorumEndpoint FromEnvironment()
    {
        string? text = Environment.GetEnvironmentVariable(EnvironmentVariable);
        if (string.IsNullOrWhiteSpace(text) || string.Equals(text.Trim(), Default.Name, StringComparison.Ordinal))
        {
            return Automatic;
        }

        try
        {
            return Parse(text);
        }
        catch (FormatException e)
        {
            throw new FormatException($"The environment variable {EnvironmentVariable}: {e.Message}", e);
        }
    }

    /// <summary>
    /// Converts text to an endpoint. The format is the same as on the command line and in the environment variable
    /// QUORUM_ENDPOINT.
    /// </summary>
    /// <param name="text">
    /// The text to convert, which is "default", "automatic", "abstract:NAME", "unix:/PATH" or just "/PATH". Leading and
    /// trailing white space, including line breaks, is ignored.
    /// </param>
    /// <returns>The endpoint.</returns>
    /// <exception cref="FormatException">The text is not a valid endpoint.</exception>
    public static QuorumEndpoint Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);

        // Values from files often end with a line end: docker run --env-file, a Kubernetes secret.
        text = text.Trim();
        try
        {
            return text switch
            {
                "default" => Default,
                "automatic" => Automatic,
                ['/', ..] => Path(text),
                _ when text.StartsWith("abstract:", StringComparison.Ordinal) => Abstract(text["abstract:".Length..]),
                _ when text.StartsWith("unix:", StringComparison.Ordinal) => Path(text["unix:".Length..]),
                _ => throw new FormatException(
                    $"'{Excerpt.Of(text)}' is not an endpoint: write automatic, abstract:NAME or unix:/PATH."),
            };
        }
        catch (ArgumentException e)
        {
            throw new FormatException($"'{Excerpt.Of(text)}' is not an endpoint: {e.Message}", e);
        }
    }

    /// <summary>
    /// Returns the socket addresses of one of corosync's services, in the order in which they are tried.
    /// </summary>
    /// <param name="service">
    /// The name of the service, such as <c>quorum</c>, <c>votequorum</c>, <c>cmap</c>, <c>cfg</c> or <c>cpg</c>.
    /// </param>
    /// <returns>
    /// The addresses of the service. For the service "quorum", they are the same as <see cref="Addresses"/>.
    /// </returns>
    /// <remarks>
    /// <para>
    /// The address of any other service is derived from the address of the quorum service. For the service "cmap", for
    /// example:
    /// </para>
    /// <list type="bullet">
    /// <item><description>
    /// If the address ends with "quorum", the service's name replaces that ending. "/run/quorum" becomes "/run/cmap".
    /// </description></item>
    /// <item><description>
    /// In any other path, the service's name replaces the file name. "/run/test.sock" becomes "/run/cmap".
    /// </description></item>
    /// <item><description>
    /// Any other abstract name gets a hyphen and the service's name appended. "test" becomes "test-cmap".
    /// </description></item>
    /// </list>
    /// </remarks>
    /// <exception cref="ArgumentException">The service's name is empty, or an address would be too long.</exception>
    /// <exception cref="FormatException">
    /// This endpoint is <see cref="Default"/>, and QUORUM_ENDPOINT does not contain a valid endpoint.
    /// </exception>
    public IReadOnlyList<IpcAddress> AddressesOf(string service)
    {
        ArgumentException.ThrowIfNullOrEmpty(service);
        return string.Equals(service, WireLimits.ServiceName, StringComparison.Ordinal)
            ? Addresses
            : [.. Addresses.Select(address => Sibling(address, service))];
    }

    /// <summary>
    /// Determines whether this endpoint has the same <see cref="Name"/> as another one. Endpoints with the same name
    /// have the same addresses.
    /// </summary>
    /// <param name="other">The endpoint to compare with, or <see langword="null"/>.</param>
    /// <returns><see langword="true"/> if the names are equal, otherwise <see langword="false"/>.</returns>
    public bool Equals(QuorumEndpoint? other) =>
        other is not null && string.Equals(Name, other.Name, StringComparison.Ordinal);

    /// <inheritdoc/>
    public override int GetHashCode() => StringComparer.Ordinal.GetHashCode(Name);

    /// <summary>Returns the endpoint as text.</summary>
    /// <returns>The endpoint's <see cref="Name"/>, in the format that <see cref="Parse"/> accepts.</returns>
    public override string ToString() => Name;

    internal static QuorumEndpoint At(IpcAddress address) => new(address.ToString(), [address]);

    // For a connection that is made now.
    internal IReadOnlyList<IpcAddress> Resolve(string service)
    {
        try
        {
            return AddressesOf(service);
        }
        catch (FormatException e)
        {
            throw new IpcException(
                IpcStage.Resolve,
                Errno.EINVAL,
                e.Message,
                "Correct the variable, or unset it to find the daemon automatically.",
                e);
        }
        catch (ArgumentException e)
        {
            throw new IpcException(
                IpcStage.Resolve,
                Errno.EINVAL,
                $"The endpoint leaves no room for the address of the service {service}. {e.Message}",
                "Choose a shorter name.",
                e);
        }
    }

    private static IpcAddress Sibling(IpcAddress address, string service)
    {
        string value = address.Value;
        if (value.EndsWith(WireLimits.ServiceName, StringComparison.Ordinal))
        {
            value = value[..^WireLimits.ServiceName.Length] + service;
        }
        else if (address.IsPath)
        {
            // Not System.IO.Path, which follows Windows's rules on a developer's machine.
            string[] directories = value[..value.LastIndexOf('/')].Split('/', StringSplitOptions.RemoveEmptyEntries);
            value = "/" + string.Join('/', [.. directories, service]);
        }
        else
        {
            value += "-" + service;
        }

        return address.IsPath ? IpcAddress.Path(value) : IpcAddress.Abstract(value);
    }
}

// Without it, .NET's configuration binder ignores an endpoint, and the program watches another daemon.
internal sealed class EndpointConverter : TypeConverter
{
    public override bool CanConvertFrom(ITypeDescriptorContext? context, Type sourceType) =>
        sourceType == typeof(string);

    // An empty value counts as none, as in the settings of a host.
    public override object ConvertFrom(ITypeDescriptorContext? context, CultureInfo? culture, object value) =>
        string.IsNullOrWhiteSpace((string)value) ? QuorumEndpoint.Default : QuorumEndpoint.Parse((string)value);
}
