using System.Diagnostics;
using System.Globalization;
using Quorum.Managed.Gateway.Tests;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Jobs;

/// <summary>
/// Three nodes at corosync's own timing, with the programs and servers of one test. The servers run on node 3, so a
/// node that is cut off loses them too. Disposal ends everything, and prints what happened when.
/// </summary>
internal sealed class JobCluster : IAsyncDisposable
{
    // PostgreSQL does not take root for its user. Debian keeps its programs out of the PATH.
    private const string Postgres =
        """
        for bin in /usr/lib/postgresql/*/bin; do PATH=$bin:$PATH; done
        as='setpriv --reuid nobody --regid nogroup --clear-groups'
        cd "$0" && chmod 755 . && mkdir data && chown nobody data || exit
        $as initdb -D data -A trust -U billing --no-locale --no-sync >&2 || exit
        echo 'host all all all trust' >>data/pg_hba.conf
        exec $as postgres -D data -k '' -c listen_addresses=0.0.0.0 -c fsync=off
        """;

    private readonly long _start = Stopwatch.GetTimestamp();
    private readonly List<string> _story = [];
    private readonly List<NodeProcess> _processes = [];
    private readonly string _network;
    private NodeProcess? _database;

    private JobCluster(CorosyncCluster cluster, string network)
    {
        Cluster = cluster;
        _network = network;
    }

    /// <summary>The bound of each wait. Recipes keep their own timeouts, which add up to more than a minute.</summary>
    public static TimeSpan Bound { get; } = TimeSpan.FromMinutes(5);

    public CorosyncCluster Cluster { get; }

    public string Folder { get; } = Directory.CreateTempSubdirectory("quorum-jobs-").FullName;

    /// <summary>Whether the jobs of the programs that start from now on ignore their cancellation tokens.</summary>
    public bool JobsIgnoreCancellation { get; set; }

    /// <summary>A command that opens a session of the database, on node 3.</summary>
    public static string[] Psql => ["psql", "-XqAt", "-h", "127.0.0.1", "-U", "billing", "postgres"];

    public static async Task<JobCluster> StartAsync()
    {
        // With a /dev/shm of their own, the nodes can use the name of the page's election.
        CorosyncCluster cluster =
            await CorosyncCluster.StartAsync(new() { Nodes = 3, DefaultTiming = true, PrivateSharedMemory = true });
        string address = (await cluster.Node(1).RunAsync("ip", "-4", "-brief", "address", "show", "eth0")).Output
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)[2];
        return new JobCluster(cluster, address[..(address.LastIndexOf('.') + 1)]);
    }

    /// <summary>Replaces the page's addresses of nodes with those of this cluster.</summary>
    public string WithOwnAddresses(string text) => text.Replace("10.0.0.", _network, StringComparison.Ordinal);

    public void Note(string text)
    {
        double seconds = Stopwatch.GetElapsedTime(_start).TotalSeconds;
        lock (_story)
        {
            _story.Add(string.Create(CultureInfo.InvariantCulture, $"{seconds,6:F1} s  {text}"));
        }
    }

    /// <summary>
    /// Starts a program that may lead. Its priority keeps other tests from using up its grace. So does its own session,
    /// where the kernel shares the processors between sessions.
    /// </summary>
    public JobProcess StartProgram(int node, params string[] command) => new(
        Start(
            node,
            [
                "setsid", "nice", "-n", "-10", "env", "-C", Folder, $"WORK_LOCK={Folder}/lock",
                $"WORK_IGNORES_CANCELLATION={JobsIgnoreCancellation}", $"ConnectionStrings__Nats=nats://{_network}3",
                $"ConnectionStrings__Billing=Host={_network}3;Database=postgres;Username=billing", .. command,
            ]),
        line => Note($"node{node}: {line}"));

    public NodeProcess Start(int node, params string[] command)
    {
        _processes.Add(Cluster.Node(node).Start(command));
        return _processes[^1];
    }

    /// <summary>Starts a server on node 3, and waits for a text in its log.</summary>
    public async Task<NodeProcess> StartServerAsync(string ready, params string[] command)
    {
        NodeProcess server = Start(3, command);
        await Wait.UntilAsync(
            () => server.HasExited || server.Error.Contains(ready, StringComparison.Ordinal), ready, Bound);
        Assert.That(server.HasExited, Is.False, server.Error);
        return server;
    }

    public async Task StartDatabaseAsync() =>
        _database = await StartServerAsync("ready to accept connections", "sh", "-c", Postgres, Folder);

    /// <summary>Starts the gateway on every node, with the page's options.</summary>
    public void StartGateways()
    {
        foreach (CorosyncNode node in Cluster.Nodes)
        {
            string options =
                RecipePage.GatewayOptions.Replace("10.0.0.1", $"{_network}{node.Id}", StringComparison.Ordinal);
            Start(node.Id, [GatewayProcess.Program, .. options.Split(' ')]);
        }
    }

    public async Task<string> QueryAsync(string sql)
    {
        CommandResult result = await Cluster.Node(3).RunAsync([.. Psql, "-c", sql]);
        Assert.That(result.ExitCode, Is.Zero, result.Error);
        return result.Output.Trim();
    }

    /// <summary>Runs a command in a node until its output is as wanted, and returns that output.</summary>
    public async Task<string> AskUntilAsync(int node, string[] command, Predicate<string> isWanted)
    {
        using CancellationTokenSource limit = new(Bound);
        CommandResult result;
        do
        {
            result = await Cluster.Node(node).RunAsync(command);
            Assert.That(limit.IsCancellationRequested, Is.False, $"{string.Join(' ', command)}: {result}");
        }
        while (!isWanted(result.Output.Trim()) && await Wait.BeforeAskingAgainAsync());
        Note($"node{node} is told: {result.Output.Trim()}");
        return result.Output.Trim();
    }

    public async Task CutOffAsync(int node)
    {
        await Cluster.PartitionAsync(node.ToString(CultureInfo.InvariantCulture));
        Note($"node{node} is cut off");
    }

    public async Task HealAsync()
    {
        await Cluster.HealAsync();
        await Cluster.WaitMembersAsync([1, 2, 3], quorate: true);
        Note("all nodes are members");
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            // If PostgreSQL were killed, it would leave its shared memory behind.
            _database?.Signal(NodeProcess.Interrupt);
            await (_database?.WaitAsync(Bound) ?? Task.CompletedTask);
        }
        finally
        {
            foreach (NodeProcess process in _processes)
            {
                process.KillWithDescendants();
                await process.DisposeAsync();
            }

            await Cluster.DisposeAsync();
            Directory.Delete(Folder, recursive: true);
            lock (_story)
            {
                TestContext.Out.WriteLine(string.Join('\n', _story));
            }
        }
    }
}
