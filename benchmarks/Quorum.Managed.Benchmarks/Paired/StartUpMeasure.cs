using System.Globalization;
using Quorum.Managed.Benchmarks.Support;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Benchmarks.Paired;

// Compares whole processes: the quorum command and corosync's own tool. To measure another build of the command, set
// QUORUM_COMMAND. Only the statically linked file from deploy/build.sh has goals. It is measured if it has been built.
internal static class StartUpMeasure
{
    private const string Time = "/usr/bin/time";
    private static readonly string[] Native = ["corosync-quorumtool", "-s"];

    public static async Task RunAsync(PairedContext context)
    {
        string command = Environment.GetEnvironmentVariable("QUORUM_COMMAND")
            ?? Path.Combine(Repository.Root, "src/Quorum.Managed.Cli/bin/Release/net11.0/quorum");
        CorosyncNode node = await BenchCluster.GetAsync();
        Measure(context, node, command, "status", "quorum status", Goal.None);
        string file = Path.Combine(Repository.Root, "artifacts/static/quorum");

        // A yes takes 100 ms, in which corosync would record a stall. status also reads votes, names and links.
        Measure(context, node, file, "status", "static quorum status", Goal.ManagedAtMost(150, "<= 150 ms"));
        Measure(context, node, file, "check", "static quorum check", Goal.ManagedAtMost(130, "<= 130 ms"));
    }

    private static void Measure(
        PairedContext context, CorosyncNode node, string file, string command, string title, Goal goal)
    {
        if (!File.Exists(file))
        {
            context.Skip($"{file} has not been built");
            return;
        }

        Spawner.Usage first = node.Network.Run(() => Spawner.Run(file, command));
        if (first.ExitCode != 0)
        {
            context.Skip($"{file} {command} ends with {first.ExitCode}");
            return;
        }

        Series wall = context.Add($"{title} (native: corosync-quorumtool -s), wall time", "ms", goal);
        Series cpu = context.Add($"{title}, CPU", "ms", Goal.None);
        Series resident = context.Add($"{title}, largest resident memory", "B", Goal.None);
        node.Network.Run(() =>
        {
            _ = Spawner.Run(Native);
            for (int i = 0; i < context.Plan.Starts; i++)
            {
                Spawner.Usage n = Spawner.Run(Native);
                Spawner.Usage m = Spawner.Run(file, command);
                wall.Add(n.Wall.TotalMilliseconds, m.Wall.TotalMilliseconds);
                cpu.Add(n.Cpu.TotalMilliseconds, m.Cpu.TotalMilliseconds);
            }

            // Fewer rounds are enough, because the figures hardly differ.
            for (int i = 0; i < Math.Min(context.Plan.Starts, 5) && File.Exists(Time); i++)
            {
                resident.Add(ResidentBytes(Native), ResidentBytes([file, command]));
            }
        });
    }

    // Measured with time(1), because that is a small process. The kernel's figure for a child includes the memory that
    // its parent used at the time of the fork, and this process is large.
    private static double ResidentBytes(string[] command)
    {
        string output = ProcessFigures.Output(Time, ["-o", "/dev/stdout", "-f", "%M", .. command]);
        return double.Parse(output.Split('\n')[^1], CultureInfo.InvariantCulture) * 1024;
    }
}
