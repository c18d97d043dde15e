using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Quorum.Managed.Simulation.Tests;

// A process that runs seeds, one after the other. It gets a line for each, and answers with a line.
internal sealed class Worker : IDisposable
{
    public const string Argument = "--worker";

    private const int LooksAtBlockedStep = 5;

    // A seed takes a fraction of a second of processor time, but a worker's first one up to 20 s, because it compiles
    // the library. One that takes this much loops without reading a clock.
    private static readonly TimeSpan LongestSeed = TimeSpan.FromMinutes(2);

    private readonly Queue<(int Seed, string Line)> _asked = new();
    private Process? _process;

    // Starts this assembly with the .NET that runs now.
    public static Process StartProgram(params string[] arguments)
    {
        string dotnet = Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "../../../dotnet");
        return Process.Start(new ProcessStartInfo(dotnet, [typeof(Worker).Assembly.Location, .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            // tests/runner/lanes.sh delays the optimizer, for processes that soon end. A worker computes for minutes.
            Environment = { ["DOTNET_TC_CallCountingDelayMs"] = "0" },
        })!;
    }

    // The worker's own side.
    public static void Serve()
    {
        using IDisposable metrics = Metrics.Listen();
        using IDisposable traces = Metrics.Trace();
        TimeSpan began = default;
        System.Threading.Thread runner = System.Threading.Thread.CurrentThread;
        new System.Threading.Thread(() =>
        {
            // A step that blocks takes no processor time. Reading the next line does not count as blocking.
            for (int blocked = 0; Environment.CpuUsage.TotalTime - began < LongestSeed && blocked < LooksAtBlockedStep;)
            {
                System.Threading.Thread.CurrentThread.Join(TimeSpan.FromSeconds(1));
                blocked = runner.ThreadState.HasFlag(System.Threading.ThreadState.WaitSleepJoin) ? blocked + 1 : 0;
            }

            Environment.Exit(1);
        })
        { IsBackground = true }.Start();
        while (Console.ReadLine()?.Split('\t') is [var seed, var planted, var tells])
        {
            (began, Planted.Fault) = (Environment.CpuUsage.TotalTime, planted);
            Outcome outcome = World.Run(int.Parse(seed, CultureInfo.InvariantCulture));
            string story = tells.Length > 0 || outcome.Violation is not null ? string.Join('\n', Story.Lines) : "";
            string line = $"{outcome.Tally}\t{outcome.Hash}\t{Planted.Reached}\t{outcome.Violation}\t{story}";
            Console.WriteLine(line.Replace('\n', '\f'));
        }
    }

    public void Ask(int seed, string? planted, bool tells = false)
    {
        _asked.Enqueue((seed, $"{seed}\t{planted}\t{(tells ? "tell" : "")}"));
        if (_process is null)
        {
            Start();
        }
        else
        {
            Send(_asked.Last().Line);
        }
    }

    public Outcome TakeOutcome()
    {
        int seed = _asked.Dequeue().Seed;
        string? line = _process!.StandardOutput.ReadLine()?.Replace('\f', '\n');
        if (line?.Split('\t', 5) is [var tally, var hash, var reached, var violation, var story])
        {
            return new Outcome(
                seed,
                Tally.Parse(tally),
                ulong.Parse(hash, CultureInfo.InvariantCulture),
                violation.Length == 0 ? null : violation,
                story,
                reached);
        }

        Dispose();
        Start();
        return new Outcome(seed, default, 0, "the simulation has crashed, or a step has never ended");
    }

    public void Dispose()
    {
        _process?.Kill();
        _process?.WaitForExit();
        _process?.Dispose();
        _process = null;
    }

    private void Start()
    {
        _process = StartProgram(Argument);
        Array.ForEach([.. _asked], asked => Send(asked.Line));
    }

    private void Send(string line)
    {
        try
        {
            _process!.StandardInput.WriteLine(line);
        }
        catch (IOException)
        {
            // It has crashed. TakeOutcome starts the next one.
        }
    }
}
