namespace Quorum.Managed.Benchmarks.Support;

// How the kernel schedules corosync. Policy is the number of sched_setscheduler(2).
internal sealed record DaemonPriority(string Name, int Policy)
{
    // corosync's default: SCHED_RR. If the kernel refuses it, corosync starts without it.
    public static DaemonPriority RealTime { get; } = new("real-time corosync", Policy: 2);

    // With "sched_rr: no": SCHED_OTHER.
    public static DaemonPriority Normal { get; } = new("normal priority", Policy: 0);

    public static IReadOnlyList<DaemonPriority> All { get; } = [RealTime, Normal];

    // Null if the daemon has this priority. A normal daemon must also be as nice as its client.
    public string? WhyNot(int daemonPid)
    {
        (int policy, int nice) = ProcessFigures.Scheduling(daemonPid);
        return policy == Policy && (this == RealTime || nice == ProcessFigures.Scheduling(Environment.ProcessId).Nice)
            ? null
            : $"{Name}: the daemon has the scheduling policy {policy} and the nice value {nice}";
    }
}
