namespace Quorum.Managed.Cli;

// Notices that exec has missed its ticks, so that a message does not blame corosync for a stop that exec has caused.
internal sealed class StallWatch(Moment start)
{
    private static readonly TimeSpan ShortestStall = 10 * ExecMachine.TickInterval;

    // The guard signals the command first and reports afterwards, so exec can tick again before it learns of the stop.
    private static readonly TimeSpan ReportTime = TimeSpan.FromSeconds(1.5);

    private Moment _lastTick = start;

    // The last stall during which the command's time ran out.
    private (TimeSpan Length, Moment End)? _overrun;

    // termAt: when the guard would stop the command without this tick.
    public void OnTick(Moment began, Moment ended, Moment termAt)
    {
        if (ended >= termAt && ended - _lastTick >= ShortestStall)
        {
            _overrun = (ended - _lastTick, ended);
        }

        _lastTick = began;
    }

    // Null unless a stall explains a stop at this moment.
    public string? Explain(Moment now) =>
        _overrun is { } overrun && now - overrun.End < ReportTime ? Describe(overrun.Length)
        : now - _lastTick >= ShortestStall ? Describe(now - _lastTick)
        : null;

    // The reason for a stop, with the stall that explains it. If the reason is that very stall, it is named once.
    public string AddTo(string reason, Moment now) =>
        Explain(now) is not { } stall ? reason
        : reason.StartsWith(ProcessPause.Beginning, StringComparison.Ordinal) ? stall
        : $"{reason} ({stall})";

    private static string Describe(TimeSpan stall) =>
        $"exec itself did not run for {Durations.Format(stall)}: it was suspended, this machine is overloaded, or "
        + "the command has used up a CPU limit or a MemoryHigh= that it shares with exec";
}
