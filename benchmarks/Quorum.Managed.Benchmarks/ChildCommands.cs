using System.Globalization;
using Quorum.Managed.Benchmarks.Paired;
using Quorum.Managed.Benchmarks.Support;

namespace Quorum.Managed.Benchmarks;

// The parts of a paired run that need their own process.
internal static class ChildCommands
{
    // The command line that starts this program as a child.
    public static string[] Command(string name, params IEnumerable<object> arguments)
    {
        string self = Environment.ProcessPath!;
        string[] program =
            Path.GetFileName(self) == "dotnet" ? [self, typeof(ChildCommands).Assembly.Location] : [self];
        IEnumerable<string> texts =
            arguments.Select(argument => Convert.ToString(argument, CultureInfo.InvariantCulture)!);
        return [.. program, "child", name, .. texts];
    }

    public static async Task<int> RunAsync(string[] args)
    {
        switch (args)
        {
            case ["round-trip", var pairs, var warmUp, var calls, var daemon]:
                RoundTrip(Number(pairs), TimeSpan.FromMilliseconds(Number(warmUp)), Number(calls), Number(daemon));
                return 0;
            case ["threads", var threads, var pairs, var warmUp, var time, var daemon]:
                ThreadsMeasure.PrintPairs(
                    Number(threads),
                    Number(pairs),
                    TimeSpan.FromMilliseconds(Number(warmUp)),
                    TimeSpan.FromMilliseconds(Number(time)),
                    Number(daemon));
                return 0;
            case ["tasks", var tasks, var pairs, var warmUp, var time, var daemon]:
                await TasksMeasure.PrintPairsAsync(
                    Number(tasks),
                    Number(pairs),
                    TimeSpan.FromMilliseconds(Number(warmUp)),
                    TimeSpan.FromMilliseconds(Number(time)),
                    Number(daemon));
                return 0;
            case ["memory", "native", var count]:
                Memory(NativeConnection.Connect, connection => connection.GetQuorate(), Number(count));
                return 0;
            case ["memory", "managed", var count]:
                Memory(static () => QuorumConnection.Connect(), connection => connection.GetQuorate(), Number(count));
                return 0;
            case ["watch", "native", var count, var milliseconds]:
                ManyClients.Native(Number(count), TimeSpan.FromMilliseconds(Number(milliseconds)));
                return 0;
            case ["watch", "managed", var count, var milliseconds]:
                ManyClients.Monitors(Number(count), TimeSpan.FromMilliseconds(Number(milliseconds)));
                return 0;
            case ["follow", var count]:
                RestartMeasure.Follow(Number(count));
                return 0;
            case ["lease"]:
                await LeaseMeasure.FollowAsync();
                return 0;
            case ["loss", var calls]:
                await LossMeasure.LeadAsync(Number(calls));
                return 0;
            case ["keys", var count]:
                await SimulatorMeasure.KeysAsync(Number(count));
                return 0;
            case ["nodes", var count]:
                await SimulatorMeasure.NodesAsync(Number(count));
                return 0;
            case ["clusters", var count]:
                await SimulatorMeasure.ClustersAsync(Number(count));
                return 0;
            default:
                return 64;
        }
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    // Prints one line for each pair: p50 native and managed, p99 native and managed.
    private static void RoundTrip(int pairs, TimeSpan warmUp, int calls, int daemonPid)
    {
        using NativeConnection native = NativeConnection.Connect();
        using QuorumConnection managed = QuorumConnection.Connect();
        long[] ticks = new long[calls];
        List<string> lines = [];
        foreach (int pair in WarmUp.ThenPairs(warmUp, pairs))
        {
            RoundTripMeasure.Figures n = RoundTripMeasure.Calls(native, ticks, daemonPid);
            RoundTripMeasure.Figures m = RoundTripMeasure.Calls(managed, ticks, daemonPid);
            if (pair >= 0)
            {
                lines.Add(string.Create(CultureInfo.InvariantCulture, $"{n.P50} {m.P50} {n.P99} {m.P99}"));
            }
        }

        // Only now, because each line wakes the process that reads it.
        lines.ForEach(Console.WriteLine);
    }

    // When it reads a line, opens connections and prints by how much this process's memory grew. Keeps the connections
    // open until the next line.
    private static void Memory<T>(Func<T> connect, Action<T> ask, int count)
        where T : IDisposable
    {
        T[] connections = new T[count];
        // The first connection is not counted: it also loads what all later ones share.
        using T first = connect();
        ask(first);
        GC.Collect();
        long before = ProcessFigures.ResidentBytes(Environment.ProcessId);
        Console.WriteLine("ready");
        _ = Console.ReadLine();
        for (int i = 0; i < count; i++)
        {
            connections[i] = connect();
            ask(connections[i]);
        }

        GC.Collect();
        long grown = ProcessFigures.ResidentBytes(Environment.ProcessId) - before;
        Console.WriteLine(grown.ToString(CultureInfo.InvariantCulture));
        _ = Console.ReadLine();
        Array.ForEach(connections, connection => connection.Dispose());
    }
}
