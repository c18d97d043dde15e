namespace Quorum.Managed.Testing;

/// <summary>
/// Provides compatibility with programs that were compiled when <see cref="FakeLeaderElection.Lead(TimeSpan)"/> was an
/// extension method. New code does not need this class.
/// </summary>
public static class FakeLeaderElectionExtensions
{
    /// <summary>
    /// Makes this process the elected leader by calling <see cref="FakeLeaderElection.Lead(TimeSpan)"/>.
    /// </summary>
    /// <param name="election">The fake election.</param>
    /// <param name="time">
    /// How far ahead leadership is guaranteed, measured by the fake's clock. This time begins to run out only when you
    /// call <see cref="FakeLeaderElection.CutOff"/>.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="time"/> is zero or negative.</exception>
    public static void Lead(this FakeLeaderElection election, TimeSpan time)
    {
        ArgumentNullException.ThrowIfNull(election);
        election.Lead(time);
    }
}
