namespace Quorum.Managed.Cli;

// That the command got SIGKILL, and why. After: the time since its stop began. HasFirstEnded: the command's first
// process had ended by itself, so only others were killed.
internal readonly record struct KillReport(KillCause Cause, TimeSpan After, bool HasFirstEnded)
{
    // The line for the user.
    public string Text => $"sent SIGKILL to {(HasFirstEnded ? "the processes that the command left" : "the command")} "
        + $"{Rounded(After)} after the stop began" + Cause switch
        {
            KillCause.StopGrace => ". --stop-grace gives more time",
            KillCause.Grace => ", because the command was no longer allowed to run. --grace gives more time",
            KillCause.Deadline => ", because the lease was ending. --grace reserves more time, as far as the lease "
                + "allows",
            KillCause.Interrupts => ", at the third SIGINT",
            _ => ", because nobody watched quorum any more",
        };

    // A measured time, without the digits that only show the scheduler's delay.
    public static string Rounded(TimeSpan time) => Durations.Format(
        TimeSpan.FromSeconds(Math.Round(Math.Max(0, time.TotalSeconds), time.TotalSeconds < 1 ? 2 : 1)));
}

// Which limit has ended the command's time to stop.
internal enum KillCause
{
    StopGrace = 0,
    Grace = 1,

    // The end of a lease or of an elected term.
    Deadline = 2,

    // A user has insisted.
    Interrupts = 3,

    // exec has died during the stop.
    ExecGone = 4,
}
