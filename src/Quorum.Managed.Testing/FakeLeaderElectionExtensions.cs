namespace Quorum.Managed.Testing;

/// <summary>For programs that were compiled when this method was not a member of the fake.</summary>
public static class FakeLeaderElectionExtensions
{
    /// <summary>Does the same as <see cref="FakeLeaderElection.Lead(TimeSpan)"/>.</summary>
    /// <param name="election">The election.</param>
    /// <param name="time">The time, by the clock of the election.</param>
    /// <exception cref="ArgumentOutOfRangeException">The time is not above zero.</exception>
    public static void Lead(this FakeLeaderElection election, TimeSpan time)
    {
        ArgumentNullException.ThrowIfNull(election);
        election.Lead(time);
    }
}
