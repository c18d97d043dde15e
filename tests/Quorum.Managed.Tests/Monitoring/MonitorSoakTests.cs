using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>
/// A monitor for a day, on a clock that runs a hundred times as fast, whose connections to corosync keep failing.
/// With QUORUM_LONG it runs for a day of that clock.
/// </summary>
[NonParallelizable]
[Category(Lane.Slow)]
public sealed class MonitorSoakTests
{
    private const int Factor = 100;

    private static readonly TimeSpan Length = TimeSpan.FromHours(Rounds.Count(0.15, inLongRun: 24));

    private static readonly Predicate<QuorumSnapshot> NotKnown = static told => told.State == QuorumState.Unknown;

    private static readonly Fault[] Faults =
    [
        new("killed", NotKnown, static all => all.Kill(1), static all => all.Restart(1)),
        new("left", NotKnown, static all => all.Leave(1), static all => all.Join(1)),
        new("stopped", NotKnown, static all => all.Freeze(1), static all => all.Thaw(1), SimulatorFault.Hang()),
        new("answers damaged", NotKnown, CutsAnswers: true),
        new("answers with an error", NotKnown, Injected: SimulatorFault.AnswerError(CorosyncError.NoMemory)),
        new("ends each connection", NotKnown, Injected: SimulatorFault.Disconnect()),
    ];

    [TestCase(IpcConnectionType.SharedMemory)]
    [TestCase(IpcConnectionType.Socket)]
    public async Task Monitor_follows_every_fault_and_keeps_nothing(IpcConnectionType transport)
    {
        // What the runtime opens and keeps at first use.
        await RunAsync(transport, TimeSpan.FromMinutes(1), new Random(0));
        HeldResources before = HeldResources.Take();
        long memory = GC.GetTotalMemory(forceFullCollection: true);
        int seed = Rounds.Seed;
        (int faults, long versions) = await RunAsync(transport, Length, new Random(seed));
        await TestContext.Out.WriteLineAsync(
            $"{transport}, seed {seed}: {Length.TotalHours} hours, {faults} faults, {versions} changes told");
        await HeldResources.NothingSinceAsync(before);
        long more = GC.GetTotalMemory(forceFullCollection: true) - memory;
        await TestContext.Out.WriteLineAsync(
            $"{before}, then {HeldResources.Take()}; managed memory {memory >> 10} KB, {more >> 10} KB more");
        Assert.That(faults, Is.Positive);
        Assert.That(more, Is.LessThan(4 << 20));
    }

    private static async Task<(int Faults, long Versions)> RunAsync(
        IpcConnectionType transport, TimeSpan length, Random random)
    {
        FasterTimeProvider clock = new(Factor);
        AnswerCutter cutter = new();
        await using QuorumSimulator simulator = QuorumSimulator.Start(
            new() { Cluster = new(3), Transport = transport, TimeProvider = clock, Outgoing = cutter });
        await using QuorumMonitor monitor = new(
            new QuorumMonitorOptions
            {
                Connection = new() { Endpoint = QuorumEndpoint.Parse(simulator.Endpoint) },
                // 300 ms of the system's clock: a busy machine holds up an answer for less.
                MaxStaleness = TimeSpan.FromSeconds(30),
                IncludeVotes = true,
                IncludeNames = true,
            },
            clock);
        monitor.Start();
        long started = clock.GetTimestamp();
        int faults = 0;
        string last = "the start";
        while (clock.GetElapsedTime(started) < length)
        {
            await Wait.ForAsync(
                monitor.WatchAsync(),
                static told => told.IsQuorate && told.Members.Count == 3,
                $"quorum after: {last}");
            Fault fault = Faults[random.Next(Faults.Length)];
            fault.Make?.Invoke(simulator.Cluster);
            cutter.IsOn = fault.CutsAnswers;
            IDisposable? injected = fault.Injected is { } inject ? simulator.Inject(inject) : null;
            await Wait.ForAsync(monitor.WatchAsync(), fault.Told, $"the word of: {fault.Name}");
            long made = clock.GetTimestamp();
            TimeSpan pause = TimeSpan.FromSeconds(random.Next(60));
            await Wait.UntilAsync(() => clock.GetElapsedTime(made) >= pause, "the end of the fault");
            injected?.Dispose();
            cutter.IsOn = false;
            fault.Mend?.Invoke(simulator.Cluster);
            last = fault.Name;
            faults++;
        }

        return (faults, monitor.Current.Version);
    }

    // What the monitor must tell of a fault, and how it is made and mended.
    private sealed record Fault(
        string Name,
        Predicate<QuorumSnapshot> Told,
        Action<SimulatedCluster>? Make = null,
        Action<SimulatedCluster>? Mend = null,
        SimulatorFault? Injected = null,
        bool CutsAnswers = false);

    // Ends the answers of the quorum service within their header.
    private sealed class AnswerCutter : IOutgoingMessages
    {
        public bool IsOn { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

        public byte[] Answer(string service, byte[] answer) => IsOn && service is "quorum" ? answer[..20] : answer;

        public IEnumerable<byte[]> Events(string service, byte[] message) => [message];
    }
}
