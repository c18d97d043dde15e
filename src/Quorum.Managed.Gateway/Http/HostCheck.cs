using System.Net;

namespace Quorum.Managed.Gateway;

// A web page can point its own name at 127.0.0.1 (DNS rebinding), and then read the gateway's answers through a browser
// on this node. Such a request has the page's name and the gateway's own port in its header Host. A proxy that passes
// its client's Host on has another port there. ASP.NET's host filtering cannot tell the two apart.
internal sealed class HostCheck(IEnumerable<string> ownNames)
{
    private const int HttpPort = 80;

    // Nobody can register a name below these on the Internet.
    private static readonly string[] PrivateDomains =
        [".localhost", ".localdomain", ".local", ".internal", ".home.arpa"];

    private readonly HashSet<string> _ownNames = new(ownNames, StringComparer.OrdinalIgnoreCase);

    // Debian's /etc/hosts gives the machine's full name a loopback address.
    public static HostCheck ForThisMachine() =>
        new([Dns.GetHostName(), .. ReadHostsFile().SelectMany(LoopbackNamesIn)]);

    public bool IsForeign(HttpContext context)
    {
        // Request.Host would throw for a name that only looks like Punycode.
        HostString host = new(context.Request.Headers.Host.ToString());
        return context.Connection.LocalIpAddress is { } local && IsLoopback(local)
            && (host.Port ?? HttpPort) == context.Connection.LocalPort
            && CanBelongToPage(host.Host.TrimEnd('.'));
    }

    private static bool IsLoopback(IPAddress address) =>
        IPAddress.IsLoopback(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address);

    // A line has an address and its names, and may end with a comment: hosts(5).
    private static string[] LoopbackNamesIn(string line) =>
        line.Split('#')[0].Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries) is [var first, .. var names]
        && IPAddress.TryParse(first, out IPAddress? address) && IsLoopback(address)
            ? names
            : [];

    // Without the file, fewer names pass.
    private static string[] ReadHostsFile()
    {
        try
        {
            return File.ReadAllLines("/etc/hosts");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private bool CanBelongToPage(string name) =>
        name.Contains('.', StringComparison.Ordinal)
        && !IPAddress.TryParse(name, out _)
        && !_ownNames.Contains(name)
        && !PrivateDomains.Any(domain => name.EndsWith(domain, StringComparison.OrdinalIgnoreCase));
}
