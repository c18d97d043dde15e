using System.Globalization;
using System.Text;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Benchmarks.Paired;

// The measured tables of the two pages on benchmarks. Each row has the words of the page, and the title of its series.
internal sealed class Page(PairedContext context)
{
    public const string Location = "docs/benchmarks.md";
    private const string Appendix = "benchmarks/README.md";
    private const string ThreadsTable = "callers";
    private const string SlowestTable = "slowest";

    // What a user of the client cares about. The report begins with these rows too.
    public static IReadOnlyList<(string Label, string Title)> First =>
        [.. Loop, .. Client, .. FirstAnswerMeasure.Titles, .. Threads(CallersTable.Throughput), .. TasksMeasure.Titles];

    private static (string Label, string Title)[] Loop =>
    [
        ("`GetQuorate`, back to back", "getquorate back to back, shared memory, p50"),
        ("the same, while another process keeps one of two processors busy", "one of two processors is busy, p50"),
        ("the same, on an idle machine where corosync has real-time priority", "real-time daemon, p50"),
        ("`GetQuorate` over sockets", "getquorate back to back, socket, p50"),
        ("`GetQuorateAsync`, back to back", "getquorate asynchronous (native: synchronous), shared memory, p50"),
    ];

    private static (string Label, string Title)[] Client =>
    [
        ("`GetQuorate` after a pause of 5 ms", "cold call, shared memory, p50"),
        ("allocated by a call", "allocated per GetQuorate"),
        ("connect, in a warm process", "connect and initialize, shared memory, p50"),
        ("/dev/shm for a connection", "/dev/shm per connection"),
        ("from a change to its callback", "event latency, paced, p50"),
        ("waiting events read a second", "event drain, all in the ring"),
    ];

    private static (string Label, string Title)[] More =>
    [
        ("`GetQuorate` back to back, 99th percentile", "getquorate back to back, shared memory, p99"),
        ("client and daemon on one processor", "both ends on one processor, shared memory, p50"),
        ("processor time of 100,000 calls: client", "client CPU per 100 k calls, shared memory"),
        ("the same: daemon", "daemon CPU per 100 k calls, shared memory"),
        ("the same over sockets: client", "client CPU per 100 k calls, socket"),
        ("the same over sockets: client with `WaitStrategy.Blocking`",
            "client CPU per 100 k calls with WaitStrategy.Blocking, socket"),
        ("the same over sockets: daemon", "daemon CPU per 100 k calls, socket"),
        ("connect, sockets", "connect and initialize, socket, p50"),
        ("time until an `await` ends after a slow answer (1 to 20 ms) has come", "late return, asynchronous, p50"),
        ("the same, 99th percentile", "late return, asynchronous, p99"),
        ("votequorum's getinfo", "getinfo back to back, shared memory, p50"),
        ("cmap's get", "cmap get back to back, shared memory, p50"),
        ("100 B to a group and back", "message of 100 B and back, shared memory, p50"),
        ("time per message in a stream of these", "many messages of 100 B and back, shared memory, each"),
        ("the daemon's processor time for each", "many messages of 100 B, shared memory, daemon CPU each"),
        ("rounds of the totem token for each", "many messages of 100 B, shared memory, totem tokens each"),
        ("time per message with `SendAll`", "messages of 100 B, 100 in a call of ours, shared memory, each"),
        ("`quorum check`, beside `corosync-quorumtool -s`",
            "static quorum check (native: corosync-quorumtool -s), wall time"),
    ];

    private static (string Label, string Title)[] Libquorum =>
    [
        ("`quorum_getquorate`, back to back", "libquorum.so.5: call, shared memory"),
        ("the same, sockets", "libquorum.so.5: call, socket"),
        ("after a pause of 5 ms", "libquorum.so.5: call after a pause"),
        ("calls a second, 8 threads with a handle each", "libquorum.so.5: 8 threads, a handle each"),
        ("connect", "libquorum.so.5: connect"),
        ("`corosync-quorumtool -s` as a whole", "libquorum.so.5: corosync-quorumtool -s"),
        ("memory after the first connection", "libquorum.so.5: resident memory"),
    ];

    // The titles of the rows that this run has not measured.
    public IEnumerable<string> Missing =>
        Tables.SelectMany(table => table.Rows).Select(row => row.Title).Where(title => Find(title) is null);

    private (string File, string Name, (string Label, string Title)[] Rows)[] Tables =>
    [
        (Location, "loop", Loop),
        (Location, ThreadsTable, Threads(CallersTable.Throughput)),
        (Appendix, SlowestTable, Threads(CallersTable.Slowest)),
        (Location, "awaited", [.. TasksMeasure.Titles, .. BacklogMeasure.Titles(context.Plan)]),
        (Location, "client", Client),
        (Location, "first", [.. FirstAnswerMeasure.Titles]),
        (Appendix, "leases", [.. LeaseMeasure.Titles]),
        (Appendix, "loss", [.. LossMeasure.Titles]),
        (Appendix, "libquorum", Libquorum),
        (Appendix, "more", More),
        (Appendix, "many", Many),
    ];

    private (string Label, string Title)[] Many =>
    [
        ($"{context.Plan.Monitors:N0} monitors or handles start together, until all are quorate",
            "many monitors: until all are quorate"),
        ("their processor time a second afterwards", "many monitors: client CPU a second"),
        ("memory of each: client", "many monitors: client resident memory each"),
        ("memory of each: daemon", "many monitors: daemon resident memory each"),
        ($"corosync restarts while {context.Plan.Monitors / RestartMeasure.MonitorsEach} processes with "
            + $"{RestartMeasure.MonitorsEach} monitors each watch it, until all are quorate again",
            "restart of corosync: until all monitors are quorate"),
        ($"simulator: `SetKey` for {context.Plan.Keys:N0} keys", "simulator: SetKey for many keys"),
        ($"simulator: {context.Plan.Nodes} nodes with a monitor each, until all are quorate",
            "simulator: many nodes with a monitor each, until all are quorate"),
        ("until they all know of a cut", "simulator: until they all know of a cut"),
        ($"simulator: {context.Plan.Nodes} clusters of one node, until all are quorate",
            "simulator: as many clusters of one node, until all are quorate"),
    ];

    public Series? Find(string title) =>
        context.Series.FirstOrDefault(series => series.Title == title && series.Pairs.Count > 0);

    // Replaces what stands between <!-- measured NAME --> and the next <!-- end -->, if this run has measured all rows
    // of that table. Each table says when and where it was measured. The pages are written below the given folder.
    // Returns the names of the tables that are new.
    public List<string> Renew(Machine machine, string folder)
    {
        List<string> renewed = [];
        foreach (string file in (string[])[Location, Appendix])
        {
            string page = File.ReadAllText(Path.Combine(Repository.Root, file));
            foreach ((_, string name, (string Label, string Title)[] rows) in Tables.Where(table => table.File == file))
            {
                string start = $"<!-- measured {name} -->";
                if (page.Split(start) is not [string before, string rest]
                    || rest.Split("<!-- end -->", 2) is not [_, string after])
                {
                    throw new InvalidDataException($"{file} needs one {start} with its <!-- end -->.");
                }

                if (rows.All(row => Find(row.Title) is not null))
                {
                    string table = name switch
                    {
                        ThreadsTable => CallersTable.Text(CallersTable.Throughput, title => Find(title)!),
                        SlowestTable => CallersTable.Text(CallersTable.Slowest, title => Find(title)!),
                        _ => Table(rows),
                    };
                    page = $"{before}{start}\n\n{table}\n{machine.Sentence}\n\n<!-- end -->{after}";
                    renewed.Add(name);
                }
            }

            string target = Path.Combine(folder, file);
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.WriteAllText(target, page);
        }

        return renewed;
    }

    // CallersTable arranges these rows in columns.
    private static (string Label, string Title)[] Threads(string figure) =>
        [.. CallersTable.Titles(figure).Select(title => (title, title))];

    private string Table((string Label, string Title)[] rows)
    {
        bool compares = rows.Any(row => !double.IsNaN(Find(row.Title)!.Native));
        StringBuilder text =
            new(compares ? "| | libquorum | here | ratio |\n|---|--:|--:|--:|\n" : "| | here |\n|---|--:|\n");
        foreach ((string label, string title) in rows)
        {
            string cells = Report.FiguresWithRange(Find(title)!);
            text.Append(CultureInfo.InvariantCulture, $"| {label} | {(compares ? cells : cells.Trim(' ', '|'))} |\n");
        }

        return text.Replace("|  |", "| |").ToString();
    }
}
