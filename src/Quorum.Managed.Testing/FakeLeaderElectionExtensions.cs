namespace Quorum.Managed.Testing;

/// <summary>Lets a <see cref="FakeLeaderElection"/> play an elected leader, whose term can run out.</summary>
public static class FakeLeaderElectionExtensions
{
    // Not an overload in the class itself, because then Lead(default) and "var lead = fake.Lead" would not compile.

    /// <summary>
    /// This process is elected: its work starts. It always has this time left (<see cref="Leadership.Remaining"/>),
    /// until <see cref="FakeLeaderElection.CutOff"/>. As in a real election, a grace that is not shorter throws. After
    /// <see cref="FakeLeaderElection.ResignAsync"/>, and when its work has ended, this process leads again as soon as
    /// work waits for that.
    /// </summary>
    /// <param name="election">The election.</param>
    /// <param name="time">The time, by the clock of the election. A real one has up to 2 s.</param>
    /// <exception cref="ArgumentOutOfRangeException">The time is not above zero.</exception>
    public static void Lead(this FakeLeaderElection election, TimeSpan time)
    {
        ArgumentNullException.ThrowIfNull(election);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(time, TimeSpan.Zero);
        election.Begin(0, time);
    }
}
