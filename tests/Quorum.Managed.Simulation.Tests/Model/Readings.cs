namespace Quorum.Managed.Simulation.Tests;

// What a monitor has been able to read of its daemon's configuration.
internal sealed class Readings
{
    public Moment? VotesAt { get; set; }

    // Whether that reading had them.
    public bool HasVotes { get; set; }

    // The last reading of the votes that no refused reload had spoiled.
    public Moment? WholeListAt { get; set; }

    public bool KnowsTiming { get; set; }

    // Whether a reading of the whole configuration has ever had no votes.
    public bool HadNoVotes { get; set; }
}
