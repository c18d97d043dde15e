using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>
/// A client that stops, or is killed, between two instructions while it sends a request. tests/rigs/native/step.c stops
/// the statically linked command there. Other clients ask the daemon meanwhile.
/// </summary>
[Category(Lane.StaticBinary)]
public sealed class FrozenClientTests : CorosyncFixture
{
    // A status asks at least this often.
    private const int Calls = 5;

    // What the daemon should need at most. A loaded machine needs longer, so that longer times are counted only.
    private const double Goal = 20;

    // The points of each transport.
    private static readonly int Points = Rounds.Count(30, inLongRun: 500);

    private readonly List<double> _asks = [];
    private readonly List<double> _connects = [];
    private int _retries;

    // The lanes of several releases run this fixture at the same time, so each compiles a file of its own.
    private readonly string _step = Path.Combine(Path.GetTempPath(), $"quorum-step-{Guid.NewGuid():N}");

    [TearDown]
    public void DeleteProgram() => File.Delete(_step);

    [TestCase(ClusterIpc.SharedMemory, "SharedMemoryTransport__TrySend")]
    [TestCase(ClusterIpc.Socket, "SocketTransport__TrySend")]
    public async Task The_daemon_answers_others_while_a_client_is_stopped_inside_of_a_send(ClusterIpc ipc, string send)
    {
        bool able = RuntimeInformation.ProcessArchitecture == Architecture.X64;
        Requirement.Check(able ? null : "step.c knows the registers of x86-64 only", Assert.Ignore, Assert.Ignore);
        string program = await StaticFile.PathAsync();
        string? step = NativeProgram.Compile(["gcc"], "step.c", _step, out string? whyNot);
        Requirement.Check(whyNot, Assert.Ignore, Assert.Fail);
        string[] start = [step!, StaticFile.Symbols, send];
        string[] status = [program, "status", "--timeout", "1m"];
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(new() { Ipc = ipc });
        CorosyncNode node = cluster.Node(1);
        using QuorumConnection other = node.Network.Run(() => QuorumConnection.Connect(PatientOptions.Local));
        _ = Asked(other) + Connected(node);
        LeakCheck before = LeakCheck.Take(cluster.DaemonPids);
        int descriptors = Descriptors(node);

        int[] lengths = new int[Calls];
        for (int call = 0; call < Calls; call++)
        {
            (lengths[call], _) = await StopAsync(node, [.. start, Text(call), "1000000", .. status], kill: false);
        }

        int frozen = 0;
        for (int i = 0; i < Points; i++)
        {
            int call = i % Calls;
            int point = (int)((long)i * lengths[call] / Points);
            bool kill = i % 2 == 1;
            // A send that takes another branch this time has fewer instructions. The client then stands at its end.
            (_, int meanwhile) = await StopAsync(
                node, [.. start, Text(call), Text(point), .. status], kill, () => Ask(other, node));
            frozen += meanwhile;
        }

        Assert.That(frozen, Is.EqualTo(Points));
        await Wait.UntilAsync(
            () => LeakCheck.Take(cluster.DaemonPids).SharedMemory.IsSubsetOf(before.SharedMemory)
                && Descriptors(node) <= descriptors,
            "the daemon dropping what it held for the clients");
        await TestContext.Out.WriteLineAsync(string.Create(
            CultureInfo.InvariantCulture,
            $"{Points} stopped clients, {ipc}, instructions a send {string.Join(' ', lengths)}; an answer " +
            $"{Figures(_asks)} ms, a connection of libquorum {Figures(_connects)} ms; {_retries} over {Goal} ms"));
        _asks.Clear();
        _connects.Clear();
        _retries = 0;
    }

    // Runs the command up to a point, does something, and lets the command go on or kills it. Gives the length of the
    // call if it has returned before, and what was done.
    private static async Task<(int Returned, int Done)> StopAsync(
        CorosyncNode node, string[] command, bool kill, Func<int>? meanwhile = null)
    {
        await using NodeProcess process = node.Start(command);
        string? line = await process.ReadLineAsync(Wait.Bound);
        string[] words = line?.Split(' ') ?? [];
        Assert.That(words.FirstOrDefault(), Is.EqualTo("stopped").Or.EqualTo("returned"), process.Error);
        int done = meanwhile?.Invoke() ?? 0;
        await process.WriteLineAsync(kill ? "kill" : "go");
        process.CloseInput();
        CommandResult result = await process.WaitAsync(Wait.Bound);
        Assert.That(result.ExitCode, Is.EqualTo(kill ? 128 + NodeProcess.Kill : 0), result.Output + result.Error);
        return (words[0] == "returned" ? int.Parse(words[1], CultureInfo.InvariantCulture) : 0, done);
    }

    // Returns the number of stopped clients: one.
    private int Ask(QuorumConnection other, CorosyncNode node)
    {
        _asks.Add(Timed(() => Asked(other)));
        _connects.Add(Timed(() => Connected(node)));
        return 1;
    }

    // The first time within the goal, or the last one. The noise of the machine is counted.
    private double Timed(Func<int> ask)
    {
        double time = Goal;
        for (int attempt = 0; attempt < 5 && time >= Goal; attempt++)
        {
            _retries += attempt > 0 ? 1 : 0;
            long start = Stopwatch.GetTimestamp();
            Assert.That(ask(), Is.EqualTo(1));
            time = Stopwatch.GetElapsedTime(start).TotalMilliseconds;
        }

        return time;
    }

    private static int Asked(QuorumConnection other) => other.GetQuorate() ? 1 : 0;

    private static int Connected(CorosyncNode node)
    {
        using NativeQuorumHandle native = NativeQuorumHandle.ConnectTo(node);
        return native.GetQuorate() ? 1 : 0;
    }

    private static int Descriptors(CorosyncNode node) =>
        Directory.GetFileSystemEntries($"/proc/{Text(node.Pid)}/fd").Length;

    private static string Figures(List<double> times)
    {
        times.Sort();
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{times[times.Count / 2]:F3} (p50), {times[times.Count * 99 / 100]:F3} (p99), {times[^1]:F3} (worst)");
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
