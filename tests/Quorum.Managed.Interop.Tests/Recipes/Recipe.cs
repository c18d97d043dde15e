using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Text.Json;
using Quorum.Managed.Gateway.Tests;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Recipes;

/// <summary>What a recipe's job needs to run.</summary>
internal enum Need
{
    Quorum,
    Lease,
    Lead,
}

/// <summary>
/// A program or a command line that users copy from the README, the manual, the samples or the systemd units. It is
/// read from there, and runs with its defaults.
/// </summary>
internal sealed record Recipe(string Name, Need Need, string[] Command)
{
    /// <summary>The election of the unit quorum-leader@, as the line for cron names it.</summary>
    public const string CronElection = "cron-leader";

    private const string Unit = "ExecStart=/usr/local/bin/";
    private const string StateFile = "/run/keepalived-quorum/state";
    private const string OwnedFile = "/run/owner";

    // The command of exec. It prints "overlap" if the same recipe's command still runs on another node.
    private const string Service =
        "#!/bin/sh\nexec 9>>\"$0.lock\"\nflock -n 9 || echo overlap\necho \"pid $$\"\nexec sleep infinity\n";

    /// <summary>A pattern for the lines of output that show the job at work. Null if it prints none.</summary>
    public string? WorkingLine { get; init; }

    /// <summary>A pattern for the lines of output that show that the job has stopped.</summary>
    public string? StoppedLine { get; init; }

    /// <summary>After how many updates without a working line the job counts as stopped. Null for never.</summary>
    public int? SilentUpdates { get; init; }

    /// <summary>Asks a node whether the job is at work, for jobs whose output does not show it.</summary>
    public Func<CorosyncNode, Task<bool>> Probe { get; init; } = static _ => Task.FromResult(true);

    /// <summary>Returns all recipes that keep running. The commands of exec are written into the folder.</summary>
    [SupportedOSPlatform("linux")]
    public static Recipe[] CreateAll(string folder)
    {
        Recipe Exec(string name, Need need, string line) => new(name, need, Words(line, Write(name)))
        {
            WorkingLine = "^pid ",
        };

        string Write(string name)
        {
            string path = Path.Combine(folder, name);
            File.WriteAllText(path, Service);
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserExecute);
            return path;
        }

        string[] entrypoint = JsonSerializer.Deserialize<string[]>(
            Line("samples/Container/Dockerfile", "ENTRYPOINT ")["ENTRYPOINT ".Length..])!;

        // samples/Leader has the same name for its election.
        string container = string.Join(' ', entrypoint[1..]).Replace("billing", "container", StringComparison.Ordinal);

        // systemd would make the folders.
        string[] gateway =
        [
            "sh", "-c", "mkdir -p /run/quorum-gateway /run/keepalived-quorum && exec \"$@\"", "sh",
            .. Words(UnitLine("quorum-gateway")),
        ];
        string peer = Path.Combine(AppContext.BaseDirectory, "Quorum.Managed.TestPeer.dll");
        return
        [
            Exec("exec", Need.Quorum, Line("README.md", "quorum exec ").Split('#')[0]),
            Exec("Container", Need.Lead, $"quorum {container} /usr/local/bin/service"),
            Exec("quorum-exec@", Need.Lease, UnitLine("quorum-exec@")),
            Exec("quorum-notify@", Need.Lease, UnitLine("quorum-notify@")),
            Exec("quorum-leader@", Need.Lead, UnitLine("quorum-leader@")),
            new("quorum-gateway", Need.Lease, gateway) { Probe = SaysQuorateAsync },
            new("/readyz", Need.Quorum, []) { Probe = static node => AnswersOkAsync(node, 9764, "/readyz") },
            new("Web", Need.Quorum, Sample("Web")) { Probe = static node => AnswersOkAsync(node, 5000, "/") },
            new("Monitor", Need.Quorum, Sample("Monitor"))
            {
                WorkingLine = "^step ",
                StoppedLine = "^(?i:inquorate|unknown)",
                // A handler prints that line, so a last step can follow it. Steps come once a second.
                SilentUpdates = 15,
            },
            new("Worker", Need.Lease, [.. Sample("Worker"), "--Lock=" + OwnedFile])
            {
                WorkingLine = "Owner starts",
                StoppedLine = "Owner ended",
                Probe = static node =>
                    Task.FromResult(new FileInfo(node.Root + OwnedFile) is { Exists: true, Length: > 0 }),
            },
            new("Strict", Need.Lease, ["dotnet", peer, "strict"]) { WorkingLine = "^started", StoppedLine = "^stopped" },
            new("Leader", Need.Lead, Sample("Leader")) { WorkingLine = "^A step ", StoppedLine = "Invoices ended" },
        ];
    }

    /// <summary>The command line of a sample.</summary>
    public static string[] Sample(string name)
    {
        string configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;
        return ["dotnet", Path.Combine(Repository.Root, $"samples/{name}/bin/{configuration}/net11.0/{name}.dll")];
    }

    /// <summary>The command of quorum-wait.service.</summary>
    public static string[] WaitUnit() => Words(UnitLine("quorum-wait"));

    /// <summary>The command that decides whether the cron job of docs/exec.md runs.</summary>
    public static string[] CronLine() =>
        Words(Line("docs/exec.md", "0 3 * * * root ").Split(" root ")[1].Split(" && ")[0]);

    public override string ToString() => Name;

    private static string Line(string file, string start) => File.ReadLines(Path.Combine(Repository.Root, file))
        .Single(line => line.StartsWith(start, StringComparison.Ordinal));

    // systemd would expand the variables to nothing.
    private static string UnitLine(string unit) => string.Join(
        ' ',
        Line($"deploy/systemd/{unit}.service", Unit)[Unit.Length..].Split(' ')
            .Where(static word => !word.StartsWith('$')));

    // service: what takes the place of the user's program.
    private static string[] Words(string line, string service = "") =>
    [
        .. line.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(word => word switch
        {
            "quorum" => QuorumCli.Program,
            "quorum-gateway" => GatewayProcess.Program,
            "%i" => CronElection,
            _ => word.StartsWith("/usr/local/bin/", StringComparison.Ordinal) ? service : word,
        }),
    ];

    private static async Task<bool> SaysQuorateAsync(CorosyncNode node) =>
        File.Exists(node.Root + StateFile) && await File.ReadAllTextAsync(node.Root + StateFile) == "0\n";

    // Asks the loopback interface of the node's own network namespace.
    private static async Task<bool> AnswersOkAsync(CorosyncNode node, int port, string path)
    {
        using Socket socket = await node.Network.RunAsync(
            static () => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
        try
        {
            await socket.ConnectAsync(IPAddress.Loopback, port);
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionRefused)
        {
            return false;
        }

        using SocketsHttpHandler handler = new()
        {
            UseProxy = false,
            ConnectCallback = (_, _) => ValueTask.FromResult<Stream>(new NetworkStream(socket)),
        };
        using HttpClient client = new(handler) { Timeout = Wait.Bound };
        using HttpResponseMessage response = await client.GetAsync(new Uri($"http://localhost:{port}{path}"));
        return response.StatusCode == HttpStatusCode.OK;
    }
}
