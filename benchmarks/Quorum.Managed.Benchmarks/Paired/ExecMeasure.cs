using System.Diagnostics;
using System.Globalization;
using Quorum.Managed.Benchmarks.Support;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Benchmarks.Paired;

// Measures the statically linked quorum exec: how soon the command starts after the vote that makes the node quorate,
// and how much memory exec and its guard use. The native program waits in libquorum's dispatch, and starts the same
// command on its callback's thread, without a guard.
internal static class ExecMeasure
{
    // Long enough for exec to connect, and to prove that the daemon is alive in its ring. That takes 2 to 3 s.
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(20);

    public static async Task RunAsync(PairedContext context)
    {
        string file = Path.Combine(Repository.Root, "artifacts/static/quorum");
        string folder = Directory.CreateTempSubdirectory("quorum-bench-").FullName;
        try
        {
            string? clock = NativeProgram.Compile(
                ["gcc", "-static"], "first_instruction.c", Path.Combine(folder, "clock"), out string? missing);
            if (clock is null || !File.Exists(file))
            {
                context.Skip(missing ?? $"{file} has not been built");
                return;
            }

            CorosyncNode node = await BenchCluster.GetAsync(device: true);
            await DelayAsync(context, node, [file, "exec", "--", clock], clock);
            await MemoryAsync(context, node, file);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static async Task DelayAsync(PairedContext context, CorosyncNode node, string[] exec, string clock)
    {
        Series delay = context.Add(
            "exec: from the vote to the command's first instruction (native: libquorum, then posix_spawn)",
            "ms",
            Goal.ManagedAtMost(130, "<= 130 ms")); // A yes takes 100 ms, in which corosync would record a stall.
        using Flips flips = new(node);
        for (int i = 0; i < context.Plan.ExecStarts; i++)
        {
            double native = await NativeAsync(node, flips, clock);
            flips.Flip();
            await using NodeProcess waiting = node.Start(exec);
            await Task.Delay(Settled);
            long start = Stopwatch.GetTimestamp();
            flips.Flip();
            string began = await waiting.ReadLineAsync(Bound)
                ?? throw new InvalidOperationException($"exec has ended: {waiting.Error}");
            double managed = Milliseconds(began, start);
            _ = await waiting.WaitAsync(Bound);
            flips.Flip();
            delay.Add(native, managed);
        }
    }

    // Leaves the node quorate.
    private static async Task<double> NativeAsync(CorosyncNode node, Flips flips, string clock)
    {
        using NativeConnection connection = node.Network.Run(NativeConnection.Connect);
        connection.TrackStart((uint)TrackFlags.ChangesOnly);
        Task<string> output = Task.Run(() =>
        {
            _ = connection.Dispatch(NativeConnection.DispatchOne);
            return ProcessFigures.Output(clock);
        });
        await Task.Delay(TimeSpan.FromMilliseconds(200));
        long start = Stopwatch.GetTimestamp();
        flips.Flip();
        return Milliseconds(await output.WaitAsync(Bound), start);
    }

    private static double Milliseconds(string nanoseconds, long start) =>
        (long.Parse(nanoseconds, CultureInfo.InvariantCulture) - start) / 1e6;

    private static async Task MemoryAsync(PairedContext context, CorosyncNode node, string file)
    {
        Series resident = context.Add("exec and its guard, resident memory", "B", Goal.None);
        Series own = context.Add(
            "exec and its guard, memory that no file backs", "B", Goal.ManagedAtMost(6 << 20, "<= 6 MB"));
        using Flips flips = new(node);
        flips.Flip();
        await using NodeProcess exec = node.Start([file, "exec", "--", "cat"]);
        await exec.WriteLineAsync("begun");
        await exec.ReadUntilAsync(static line => line == "begun", Bound);
        int[] both = [exec.Pid, .. ProcessFigures.Children(exec.Pid)];
        resident.Add(0, both.Sum(ProcessFigures.ResidentBytes));
        own.Add(0, both.Sum(ProcessFigures.AnonymousBytes));
        exec.CloseInput();
        _ = await exec.WaitAsync(Bound);
    }
}
