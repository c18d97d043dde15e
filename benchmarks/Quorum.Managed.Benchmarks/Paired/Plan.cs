namespace Quorum.Managed.Benchmarks.Paired;

// The size of a run. Pairs counts the native and managed runs that alternate; the other counts are per run.
// getquorate in a loop has more and shorter runs, so that a process that wakes up meanwhile spoils only a few of them.
internal sealed record Plan(
    string Name,
    int Pairs,
    int LoopPairs,
    int LoopCalls,
    TimeSpan WarmUpTime,
    int Calls,
    int ColdCalls,
    TimeSpan ThreadTime,
    IReadOnlyList<int> Threads,
    int Connects,
    int MemoryPairs,
    int Connections,
    int Events,
    int ManyEvents,
    int PacedEvents,
    int Starts,
    int ExecStarts,
    int Monitors,
    int MonitorPairs,
    TimeSpan MonitorTime,
    int Keys,
    int Nodes)
{
    public static Plan Full { get; } = new(
        "full",
        Pairs: 7,
        LoopPairs: 31,
        LoopCalls: 4000,
        WarmUpTime: TimeSpan.FromSeconds(3),
        Calls: 10_000,
        ColdCalls: 100,
        ThreadTime: TimeSpan.FromMilliseconds(200),
        Threads: [2, 8, 16],
        Connects: 12,
        MemoryPairs: 2,
        Connections: 10,
        Events: 900,
        ManyEvents: 5000,
        PacedEvents: 100,
        Starts: 11,
        ExecStarts: 3,
        Monitors: 1000,
        MonitorPairs: 2,
        MonitorTime: TimeSpan.FromSeconds(4),
        Keys: 10_000,
        Nodes: 160);

    public static Plan Quick { get; } = Full with
    {
        Name = "quick",
        Pairs = 3,
        Calls = 6000,
        ColdCalls = 50,
        Threads = [8],
        MemoryPairs = 1,
        PacedEvents = 60,
        Starts = 5,
        ExecStarts = 1,
        Monitors = 100,
        MonitorPairs = 1,
        MonitorTime = TimeSpan.FromSeconds(3),
    };

    // Runs every measure once, to check that it works. The figures mean nothing.
    public static Plan Dry { get; } = new(
        "dry",
        Pairs: 1,
        LoopPairs: 1,
        LoopCalls: 50,
        WarmUpTime: TimeSpan.FromMilliseconds(10),
        Calls: 50,
        ColdCalls: 3,
        ThreadTime: TimeSpan.FromMilliseconds(10),
        Threads: [8],
        Connects: 2,
        MemoryPairs: 1,
        Connections: 2,
        Events: 20,
        ManyEvents: 40,
        PacedEvents: 3,
        Starts: 1,
        ExecStarts: 1,
        Monitors: 10,
        MonitorPairs: 1,
        MonitorTime: TimeSpan.FromMilliseconds(10),
        Keys: 10,
        Nodes: 3);
}
