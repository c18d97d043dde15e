using System.CommandLine;
using System.Globalization;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;

namespace Quorum.Managed.Cli;

// Serves a simulated cluster until it is told to stop.
internal static class SimulateCommand
{
    public static Command Create(CommandHost host)
    {
        Command command = new(
            "simulate",
            "Run a simulated cluster that clients can connect to in place of corosync. Programs that use the native " +
            "libquorum can connect too. To change the cluster, type commands on standard input. Type help to list " +
            "them.");
        SimulateArguments arguments = new(command);
        command.SetAction((result, cancellationToken) =>
        {
            QuorumSimulatorOptions options = arguments.Options(result);
            SimulationScript? script = arguments.Script(result);
            double speed = arguments.Speed(result);
            return StopSignals.RunAsync(
                signals => RunAsync(host, options, script, speed, signals.Token), cancellationToken);
        });
        return command;
    }

    private static async Task<int> RunAsync(
        CommandHost host,
        QuorumSimulatorOptions options,
        SimulationScript? script,
        double speed,
        CancellationToken cancellationToken)
    {
        try
        {
            if (options.Node == 0)
            {
                await using SimulatorGroup group = SimulatorGroup.Start(options.Cluster!, options with { Node = 1 });
                if (options.Address is { IsPath: true } && group.Simulators.Count > 1)
                {
                    // Clients look for the other services of a node in the directory of its quorum service.
                    host.WriteError(
                        "warning: at a path, only the quorum service differs by node. Votes, names, links and groups "
                        + "are those of node 1, so leases and elections are wrong on the other nodes. For those, use "
                        + "--endpoint abstract:NAME.");
                }

                await new SimulateConsole(host, [.. group.Simulators]).RunAsync(script, speed, cancellationToken);
            }
            else
            {
                await using QuorumSimulator simulator = QuorumSimulator.Start(options);
                await new SimulateConsole(host, [simulator]).RunAsync(script, speed, cancellationToken);
            }

            return ExitCodes.Done;
        }
        catch (Exception e) when (e is InvalidOperationException or IOException && !CommandHost.IsBrokenPipe(e))
        {
            host.WriteError(UsageException.WithoutParameter(e.Message));
            return ExitCodes.Unknown;
        }
    }
}

// The options of simulate.
internal sealed class SimulateArguments
{
    private const string DefaultName = "quorum-simulator";
    private const double MaxSpeed = 1000;
    private const int MaxScriptMebibytes = 16;

    private readonly Option<IpcAddress?> _endpoint = ParsedOption.Create<IpcAddress?>(
        "--endpoint",
        "ENDPOINT",
        "Where the simulator listens: abstract:NAME for an abstract socket, or unix:/PATH for a socket file. " +
        $"Programs that use the native libquorum connect to abstract:quorum. Default: abstract:{DefaultName}.",
        ParseAddress);

    private readonly Option<int?> _nodes = ParsedOption.Number(
        "--nodes", "N", "The number of nodes in the simulated cluster. Default: 3.", 1, WireLimits.MaxNodes);

    private readonly Option<int[]> _votes = ParsedOption.Create(
        "--votes",
        "LIST",
        "The votes of each node, beginning with node 1, for example --votes 2,1,1. The list also sets the number of " +
        "nodes, and overrides --nodes. Default: one vote for each node.",
        ParseVotes);

    private readonly Option<SimulatedQuorum?> _quorum = ParsedOption.Create<SimulatedQuorum?>(
        "--quorum",
        "LINES",
        "The quorum settings of the simulated cluster, written as in corosync.conf. Pass the whole quorum section, " +
        "or only its options, for example --quorum \"two_node: 1\". Separate several options with semicolons or line " +
        "breaks.",
        ParseQuorum);

    private readonly Option<int?> _node = ParsedOption.Number(
        "--node",
        "K",
        "The id of the simulated node that clients connect to. Default: 1. Use 0 to serve all nodes at once. Each " +
        $"node then listens at the endpoint with its id appended, for example abstract:{DefaultName}-2.",
        0,
        WireLimits.MaxNodes);

    private readonly Option<IpcConnectionType?> _transport = ParsedOption.Choice(
        "--transport",
        "How clients exchange messages with the simulator: through shared memory (shm) or through sockets (socket). " +
        "Default: shm.",
        ("shm", IpcConnectionType.SharedMemory),
        ("socket", IpcConnectionType.Socket));

    private readonly Option<SimulationScript?> _script = ParsedOption.Create<SimulationScript?>(
        "--script",
        "FILE",
        "A file of commands that change the cluster at given times. Write one command per line, for example \"at 2s " +
        $"leave 3\". The file can have at most {MaxScriptMebibytes} MiB.",
        ReadScript);

    private readonly Option<double> _speed = Speed(
        "With --script: how many times faster than normal the script runs. Must be above 0 and at most 1000.");

    private readonly Option<uint[]?> _uids = ParsedOption.Uids(
        "--allow-uid",
        "Also allow the user with this uid to connect. By default, only root and your own user can connect. Can be " +
        "repeated.");

    public SimulateArguments(Command command)
    {
        foreach (Option option in (Option[])
            [_endpoint, _nodes, _votes, _quorum, _node, _transport, _script, _speed, _uids])
        {
            command.Add(option);
        }
    }

    // The demo has this option too.
    public static Option<double> Speed(string description)
    {
        Option<double> option = ParsedOption.Create("--speed", "N", description, static text =>
            double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double speed)
                && speed is > 0 and <= MaxSpeed
                    ? speed
                    : throw new FormatException($"'{text}' is not a number above 0 and up to {MaxSpeed}."));
        option.DefaultValueFactory = static _ => 1;
        return option;
    }

    public SimulationScript? Script(ParseResult result) => result.GetValue(_script);

    public double Speed(ParseResult result) => result.GetValue(_speed);

    public QuorumSimulatorOptions Options(ParseResult result)
    {
        int[] votes = result.GetValue(_votes) is { Length: > 0 } given
            ? given
            : [.. Enumerable.Repeat(1, result.GetValue(_nodes) ?? 3)];
        int node = result.GetValue(_node) ?? 1;
        if (node > votes.Length)
        {
            throw new UsageException($"--node: there is no node {node} of {votes.Length}. 0 serves all nodes.");
        }

        return new QuorumSimulatorOptions
        {
            Address = result.GetValue(_endpoint) ?? IpcAddress.Abstract(DefaultName),
            Cluster = Cluster(votes, result.GetValue(_quorum) ?? new SimulatedQuorum()),
            Node = (uint)node,
            Transport = result.GetValue(_transport) ?? IpcConnectionType.SharedMemory,
            AllowedUserIds = result.GetValue(_uids) ?? [],
        };
    }

    private static SimulatedCluster Cluster(int[] votes, SimulatedQuorum quorum)
    {
        SimulatedNode[] nodes = [.. votes.Select(static (count, i) => new SimulatedNode((uint)i + 1, count))];
        string option = "--votes";
        try
        {
            // Without the quorum section, what is wrong can only be the votes.
            _ = new SimulatedCluster(nodes);
            option = "--quorum";
            return new SimulatedCluster(nodes) { Quorum = quorum };
        }
        catch (ArgumentException e)
        {
            throw new UsageException($"{option}: {e.Message}");
        }
    }

    private static IpcAddress ParseAddress(string text)
    {
        IReadOnlyList<IpcAddress> addresses = QuorumEndpoint.Parse(text).Addresses;
        return addresses.Count == 1
            ? addresses[0]
            : throw new FormatException("a simulator must listen at one address: abstract:NAME or unix:/PATH.");
    }

    private static SimulatedQuorum ParseQuorum(string text)
    {
        try
        {
            return SimulatedQuorum.Parse(text);
        }
        catch (FormatException e) when (File.Exists(text) || HasOtherSection(text))
        {
            throw new FormatException(
                "give the text of the quorum section alone: "
                + "--quorum \"$(sed -n '/^quorum *{/,/^}/p' /etc/corosync/corosync.conf)\"",
                e);
        }
    }

    private static bool HasOtherSection(string text) => text.Split('\n', ';').Any(static line =>
        line.Split('{')[0].Trim() is "totem" or "nodelist" or "logging" or "system" or "uidgid" or "resources");

    private static int[] ParseVotes(string text) =>
    [
        .. WordList.Split(text).Select(part =>
            int.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out int count)
                ? count
                : throw new FormatException($"'{text}' is not a list of votes: write 2,1,1.")),
    ];

    private static SimulationScript ReadScript(string file)
    {
        try
        {
            return SimulationScript.Parse(ReadScriptText(file));
        }
        catch (FormatException e)
        {
            throw new FormatException($"{file}: {e.Message}", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new FormatException(e.Message, e);
        }
    }

    // The file can be a pipe or a device, whose length is not known.
    private static string ReadScriptText(string file)
    {
        if (Directory.Exists(file))
        {
            throw new FormatException("this is a folder. Name the file that has the steps.");
        }

        using FileStream input = File.OpenRead(file);
        using MemoryStream content = new();
        byte[] buffer = new byte[4096];
        while (input.Read(buffer) is var count and > 0)
        {
            if (content.Length + count > MaxScriptMebibytes * 1024 * 1024)
            {
                throw new FormatException($"a script can have at most {MaxScriptMebibytes} MiB.");
            }

            content.Write(buffer, 0, count);
        }

        content.Position = 0;
        using StreamReader text = new(content);
        return text.ReadToEnd();
    }
}
