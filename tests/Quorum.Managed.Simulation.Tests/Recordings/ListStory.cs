using Quorum.Managed.Protocol;

namespace Quorum.Managed.Simulation.Tests;

// Plays the stories of node-lists.txt on the model, and prints what record_lists.py would.
internal static class ListStory
{
    public const string Argument = "--record-lists";

    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(14);

    public static void PlayOnModel(string file)
    {
        Cluster cluster = null!;
        (NodeSet Node, Action? Heal) cut = default;
        foreach ((int seed, string line) in File.ReadLines(file).Index())
        {
            if (line.Split(' ') is ["story", _, var nodes])
            {
                World.Begin(seed);
                (cluster, cut) = (new Cluster(FileWith(nodes)), default);
                cluster.Nodes = [.. cluster.Nodes, .. IdsOf(NodeSet.UpTo(5) - SetOf(nodes)).Select(cluster.Install)];
                Scheduler.RunUntil(Scheduler.Now + Settling);
                Console.WriteLine(line);
            }
            else if (line.Split(' ', 2) is ["step", var commands])
            {
                Array.ForEach(commands.Split("; "), command => Take(command.Split(' ')));
                Scheduler.RunUntil(Scheduler.Now + Settling);
                Console.WriteLine(line);
                Show(cluster, cut.Node);
            }
        }

        void Take(string[] command)
        {
            NodeSet nodes = command.Length > 1 ? SetOf(command[1]) : cut.Node;
            foreach (Node node in IdsOf(nodes).Select(id => cluster[id]))
            {
                NodeSet one = NodeSet.Of(node.Id);
                Action take = command[0] switch
                {
                    "file" => () => (node.File, node.RefusedFile) = (FileWith(command[2]), null),
                    "bad" => () => node.RefusedFile = FileWith(command[2]),
                    "reload" => node.Daemon!.ReloadAll,
                    "start" => node.StartDaemon,
                    "kill" => node.Daemon!.Kill,
                    "cut" => () => cut = (one, cluster.Network.Cut(one, NodeSet.UpTo(5))),
                    _ => cut.Heal + (() => cut = default),
                };
                take();
                Scheduler.RunUntil(Scheduler.Now + TimeSpan.FromSeconds(0.1));
            }
        }
    }

    private static NodeSet SetOf(string digits) => NodeSet.Of(digits.Select(static digit => digit - '0'));

    private static IEnumerable<int> IdsOf(NodeSet nodes) => nodes.Ids.Select(static id => (int)id.Value);

    private static Configuration FileWith(string nodes) =>
        new(SetOf(nodes), Timing.Of(1000 + (650 * (nodes.Length - 2))));

    private static void Show(Cluster cluster, NodeSet cut)
    {
        int[] running = [.. cluster.Daemons.Select(static daemon => daemon.Node.Id).Order()];
        bool keepsChanging = running.Any(id => IdsOf(SideOf(id)).Any(other => SideOf(other) != SideOf(id)));
        foreach (Daemon daemon in running.Select(id => cluster[id].Daemon!))
        {
            int id = daemon.Node.Id;
            string listed = string.Concat(Enumerable.Range(0, 5).Select(at => Key($"nodelist.node.{at}.nodeid")));
            (string Name, string Value)[] values =
            [
                ("hears", $"{SideOf(id) - NodeSet.Of(id)}"),
                ("listed", listed),
                ("position", Key(Configuration.OwnPosition)),
                ("status", Key("config.reload_status")),
                ("token", Key("runtime.config.totem.token")),
                ("barrier", $"{daemon.Votes.Barrier}"),
                ("members", $"{daemon.Totem.Ring.Members}"),
                ("expected", $"{daemon.Votes.Expected}"),
                ("quorate", daemon.Votes.IsQuorate ? "yes" : "no"),
            ];
            Console.WriteLine($"node {id}: " + string.Join(", ", values.SkipLast(keepsChanging ? 3 : 0)
                .Select(static one => $"{one.Name} {(one.Value.Length > 0 ? one.Value : "-")}")));

            string Key(string key) =>
                daemon.Keys.TryGetValue(key, out CmapValue value) && value.TryGetUInt64(out ulong number)
                    ? $"{number}"
                    : "";
        }

        NodeSet SideOf(int id) => NodeSet.Of(running.Where(other =>
            cut.Has(id) == cut.Has(other) && cluster.Network.ListEachOther(id, other)));
    }
}
