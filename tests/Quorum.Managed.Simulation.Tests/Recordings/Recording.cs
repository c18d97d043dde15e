using System.Globalization;

namespace Quorum.Managed.Simulation.Tests;

// What one node shows, this many milliseconds after the fault.
internal sealed record Reading(int At, int Node, int Tokens, int Gathers, int Commits, int Rings, string Members);

// One fault with all changes around it, in the format of record.py.
internal sealed record Recording(string Fault, List<Reading> Readings)
{
    public const string Argument = "--record";

    public static List<Recording> Parse(IEnumerable<string> lines)
    {
        List<Recording> recordings = [];
        foreach (string line in lines.Skip(1))
        {
            if (line.Split(' ', 2) is ["fault", var fault])
            {
                recordings.Add(new Recording(fault, []));
            }
            else if (line.Split(' ') is [.. var numbers, var members])
            {
                int[] n = [.. numbers.Select(Number)];
                recordings[^1].Readings.Add(new Reading(n[0], n[1], n[2], n[3], n[4], n[5], members));
            }
        }

        return recordings;
    }

    // Plays the faults of a recording on the model, and prints what record.py would.
    public static void PlayOnModel(string file)
    {
        string[] lines = File.ReadAllLines(file);
        string[] head = lines[0].Split(' ');
        Console.WriteLine(lines[0]);
        foreach ((int seed, Recording real) in Parse(lines).Index())
        {
            World.Begin(seed);
            Cluster cluster = new(new Configuration(NodeSet.UpTo(Number(head[1])), Timing.Of(Number(head[3]))));
            Scheduler.RunUntil(Scheduler.Now + Chance.Seconds(3, 4));
            Console.WriteLine($"fault {real.Fault}");
            Scheduler.After(TimeSpan.FromSeconds(2), () => Apply(real.Fault.Split(" | "), cluster));
            Watch(cluster, from: -2000, until: real.Readings[^1].At);
        }
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    // A command of tests/cluster.
    private static void Apply(string[] command, Cluster cluster)
    {
        NodeSet[] nodes = [.. command[1..].Select(static list => NodeSet.Of(list.Split(' ').Select(Number)))];
        Daemon daemon = cluster[nodes[0].Lowest].Daemon!;
        Action apply = command[0] switch
        {
            "kill" => daemon.Kill,
            "stop" => daemon.ShutDown,
            "pause" => () => daemon.Stall(TimeSpan.FromHours(1)),
            "partition" => () => cluster.Network.Cut(nodes[0], cluster.Configuration.All),
            _ => () => cluster.Network.Break(LinkEffect.Drops, nodes[0], nodes[1]),
        };
        apply();
    }

    private static void Watch(Cluster cluster, int from, int until)
    {
        const int Interval = 20;
        Dictionary<Daemon, string> last = [];
        for (int at = from; at <= until; at += Interval)
        {
            foreach (Daemon daemon in cluster.Daemons)
            {
                (Counters counters, NodeSet members) = (daemon.Totem.Counters, daemon.Totem.Ring.Members);
                string now = $"{counters.Tokens} {counters.Gathers} {counters.Commits} {counters.Rings} {members}";
                if (last.GetValueOrDefault(daemon) != now)
                {
                    Console.WriteLine($"{at} {daemon.Node.Id} {last[daemon] = now}");
                }
            }

            Scheduler.RunUntil(Scheduler.Now + TimeSpan.FromMilliseconds(Interval));
        }
    }
}
