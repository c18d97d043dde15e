namespace Quorum.Managed.Cli;

// How a command is stopped before a lease or an elected term ends: SIGTERM, the grace, SIGKILL, and KillTime.
// GivenGrace: from the command line. MinRemaining: what the lease or the term has left just before it is renewed; null
// while the cluster's timeouts are not known.
internal readonly record struct StopPlan(TimeSpan? GivenGrace, TimeSpan? MinRemaining)
{
    // The time that is reserved for SIGKILL to take effect.
    public static readonly TimeSpan KillTime = TimeSpan.FromMilliseconds(100);

    public static readonly TimeSpan LongestDefaultGrace = TimeSpan.FromSeconds(1);

    public TimeSpan Grace => GivenGrace ?? DefaultGrace.For(MinRemaining, LongestDefaultGrace, Spare);

    // What the default grace must leave of MinRemaining.
    private TimeSpan Spare { get; init; } = KillTime + ExecMachine.TickInterval;

    // The end of an elected term moves on with the clock, and the guard learns of that only with each tick of exec.
    public static StopPlan ForTerm(TimeSpan? givenGrace, TimeSpan? minRemaining)
    {
        TimeSpan betweenTicks = ElectionRule.MaxRemaining - ExecMachine.TickInterval;
        return new StopPlan(givenGrace, minRemaining > betweenTicks ? betweenTicks : minRemaining)
        {
            Spare = DefaultGrace.SpareOfTerm,
        };
    }

    public CommandDeadlines DeadlinesUntil(Moment end) => new(end - KillTime - Grace, end - KillTime);

    // If less time is left than the usual minimum, the period is running out: the command would get SIGTERM at once.
    public bool CanStart(TimeSpan left) => left >= MinRemaining;

    // Why the command can never be ended in time, or null. period: its name.
    public string? Refusal(string period)
    {
        if (MinRemaining is not { } least || Grace + KillTime < least)
        {
            return null;
        }

        if (GivenGrace is not { } given)
        {
            return $"corosync's timeouts are too short for {period}: no time is left to stop the command. Raise "
                + "totem.consensus.";
        }

        // In whole tenths of a second, and below the limit.
        const long tenth = TimeSpan.TicksPerSecond / 10;
        TimeSpan longest = new(((least - KillTime).Ticks - 1) / tenth * tenth);
        string remedy = longest > TimeSpan.Zero
            ? $"Use --grace {Durations.Format(longest).Replace(" ", "", StringComparison.Ordinal)} or less."
            : "Raise totem.consensus.";
        return $"a --grace of {Durations.Format(given)} is too long for {period} at this cluster's timeouts. {remedy}";
    }
}
