using System.Globalization;
using System.IO.Pipelines;
using System.Text;

namespace Quorum.Managed.Gateway;

// Reserves descriptors and loads code early, so that the gateway keeps running when the machine runs out of either.
internal static class StartupReserve
{
    private const int Wanted = 8192;

    // The descriptors that clients cannot use. They are for the connections to corosync, the state file, the command
    // and the runtime. Without free descriptors the gateway could not connect to a restarted corosync, and would report
    // "unknown" until clients disconnect.
    private const int Reserved = 320;

    private static readonly TimeSpan WarmUpTimeout = TimeSpan.FromSeconds(30);

    private const string Events = "GET /events HTTP/1.1";

    // One request for each kind of answer, including errors.
    private static readonly string[] Requests =
    [
        "GET /livez HTTP/1.1", "GET /readyz HTTP/1.1", "GET /status HTTP/1.1", "GET /metrics HTTP/1.1",
        "GET / HTTP/1.1", Events, "GET /readyz?wrong=1 HTTP/1.1", "GET /wrong HTTP/1.1", "POST /readyz HTTP/1.1",
        "GET /readyz", "no request",
    ];

    // How many connections each address may have at the same time, given the number of addresses. Each address has its
    // own limit, so that clients that use up one address do not affect the others.
    public static int MostConnectionsOf(int addresses)
    {
        long most = OpenFileLimit() is { } limit
            ? Math.Clamp(limit - Reserved, Math.Min(limit / 5, Wanted), Wanted)
            : Wanted;
        return (int)Math.Max(1, most / addresses);
    }

    // Sends the gateway one request of each kind, before the first client is served, so that .NET loads every assembly
    // now. .NET loads an assembly only when it is first needed, and never tries again after a failure. So if there was
    // no free descriptor, or if .NET was upgraded while the process was running, the gateway would keep running but
    // answer nobody.
    public static async Task LoadAsync(BoundedTransport gateway, CancellationToken cancellationToken)
    {
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(WarmUpTimeout);
        try
        {
            await Task.WhenAll(Requests.Select(request => AskAsync(gateway.Connect(), request, limit.Token)));
        }
        catch (OperationCanceledException)
        {
            // The machine is busy. The first clients' requests load the rest.
        }
        finally
        {
            gateway.AdmitClients();
        }
    }

    private static async Task AskAsync(IDuplexPipe gateway, string request, CancellationToken cancellationToken)
    {
        await gateway.Output.WriteAsync(
            Encoding.ASCII.GetBytes(request + "\r\nHost: gateway\r\nConnection: close\r\n\r\n"), cancellationToken);
        ReadResult answer;
        do
        {
            // Read the whole answer, because its last line may need code that the first did not. A stream of events has
            // no end, so it is not read to the end.
            answer = await gateway.Input.ReadAsync(cancellationToken);
            gateway.Input.AdvanceTo(answer.Buffer.End);
        }
        while (!answer.IsCompleted && !string.Equals(request, Events, StringComparison.Ordinal));

        await gateway.Output.CompleteAsync();
        await gateway.Input.CompleteAsync();
    }

    // The soft limit. Null if there is no limit.
    private static long? OpenFileLimit()
    {
        const string field = "Max open files";
        string line = File.ReadLines("/proc/self/limits")
            .First(static line => line.StartsWith(field, StringComparison.Ordinal));
        return long.TryParse(
            line[field.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries)[0],
            CultureInfo.InvariantCulture,
            out long limit)
            ? limit
            : null;
    }
}
