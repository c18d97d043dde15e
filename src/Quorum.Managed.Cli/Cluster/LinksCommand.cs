using System.CommandLine;
using System.Globalization;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Cli;

// Shows the links from this node to each other node. The exit code is 1 when one of them is down.
internal static class LinksCommand
{
    private static readonly string[] Header = ["NODE", "NAME", "LINK", "ENABLED", "CONNECTED", "MTU", "ADDRESSES"];

    public static Command Create(CommandHost host)
    {
        Option<bool> all = new("--all")
        {
            Description = "Show the links of all nodes, so that you can see which nodes reach each other. This asks "
                + "quorum-gateway on each of the other nodes. The gateways have half of --timeout to answer.",
        };
        Option<int?> port = ParsedOption.Number(
            "--port",
            "PORT",
            $"With --all: the port on which the other nodes' gateways listen. Default: {LinksOfAll.GatewayPort}.",
            1,
            65535);
        Command command = ClusterTableCommand.Create(
            host,
            "links",
            "List the network links from this node to the other nodes.",
            static (view, _) => Table(view),
            usesQuorum: false,
            widenOf: (result, timeout) => (result.GetValue(all), result.GetValue(port)) switch
            {
                (true, var given) => (own, stop) =>
                    LinksOfAll.AskAsync(own.View!, own, given ?? LinksOfAll.GatewayPort, timeout / 2, stop),
                (false, null) => null,
                _ => throw new UsageException("--port is the port of the gateways that --all asks. Add --all."),
            });
        command.Add(all);
        command.Add(port);
        return command;
    }

    public static ClusterTable Table(ClusterView view)
    {
        ClusterRow[] rows = [.. ClusterLink.Of(view).Select(Row)];
        string? doubt = Doubt(view);
        return new ClusterTable(
            Header,
            rows,
            doubt,
            IsWhole: view.Parts.All(static part => part.Kind == ClusterPartKind.Votes || !part.IsMissing),
            Array.Exists(rows, static row => row.IsBad) ? ExitCodes.LinkDown
                : doubt is null ? ExitCodes.Done
                : ExitCodes.Unknown)
        {
            View = view,
        };
    }

    public static ClusterRow Row(ClusterLink known)
    {
        (ClusterNode node, CfgLink link, bool isTested) = known;
        // A transport that does not test its links calls them connected until the node is lost.
        bool? isConnected = !link.IsConnected ? false : isTested ? true : null;
        string[] cells =
        [
            node.Id.ToString(),
            node.Name ?? NodesCommand.NotKnown,
            link.Number.ToString(CultureInfo.InvariantCulture),
            YesNo(link.IsEnabled),
            isConnected is { } connected ? YesNo(connected) : "not tested",
            link.Mtu.ToString(CultureInfo.InvariantCulture),
            link.Destination.Length > 0 ? $"{link.Source} -> {link.Destination}" : link.Source,
        ];
        string json = JsonFields.Line(json =>
        {
            json.WriteNumber("node", node.Id.Value);
            json.WriteString("name", node.Name);
            json.WriteNumber("link", link.Number);
            json.WriteBoolean("enabled", link.IsEnabled);
            json.WriteBoolean("connected", isConnected);
            json.WriteNumber("mtu", link.Mtu);
            json.WriteString("source", isTested ? link.Source : null);
            json.WriteString("destination", isTested ? link.Destination : link.Source);
        });
        return new ClusterRow($"{cells[0]} {cells[2]}", cells, !known.IsUp, json);
    }

    // Why it is not certain that all links are up. Null if it is certain.
    private static string? Doubt(ClusterView view)
    {
        ClusterPart? missing = view.Parts
            .Where(static part => part.Kind != ClusterPartKind.Votes)
            .OrderByDescending(static part => part.Kind)
            .FirstOrDefault(static part => part.Error is not null);
        if (missing is not null)
        {
            return missing.Error!.Message;
        }

        if (view.LocalNode is null)
        {
            return "corosync does not report which node this is.";
        }

        if (!ClusterLink.AreTested(view))
        {
            return $"corosync does not test the links of its transport {view.Transport}, only those of knet.";
        }

        NodeId[] silent =
        [
            .. view.Nodes
                .Where(static node => !node.IsLocal && node.Links is null or { Count: 0 })
                .Select(static node => node.Id),
        ];
        return silent.Length == 0 ? null : $"corosync reports no links to {string.Join(", ", silent)}.";
    }

    private static string YesNo(bool value) => value ? "yes" : "no";
}
