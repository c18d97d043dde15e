namespace Quorum.Managed.Simulation.Tests;

// The promises about LeaseDuration: a healthy leader keeps its term, and no term outlasts the duration. docs/leader.md.
internal sealed partial class Checker
{
    private Client? _keepsTerm;

    // Until the next call, only other nodes have trouble, one at a time, and all durations are long enough for that.
    public void ExpectTermKept(UserProcess? leader) => _keepsTerm = leader?.ElectionClient;

    // How long a leader may go on after the last message of its own that came back.
    private static TimeSpan HoldOf(UserProcess process) => process.LeaseDuration > Hold ? process.LeaseDuration : Hold;

    // The one case in which two may lead: the process with the shorter duration joined the candidates when the other
    // one was cut off already, and has never heard it. Both are connections to the candidates.
    private static bool AreUnmet(Session? one, Session? other) => IsUnmet(one, other) || IsUnmet(other, one);

    private static bool IsUnmet(Session? shorter, Session? longer) => shorter is not null && longer is CpgSession leader
        && shorter.Client.Process.LeaseDuration < leader.Client.Process.LeaseDuration
        && !leader.Met.Contains(shorter) && !shorter.Client.LeadersHeard.Contains(leader);

    // While all processes run. A duration costs time only while a node is missing. The last leader gets half a second,
    // and an attempt that fails one.
    private TimeSpan TimeToElect(Client client, Ring ring) => TimeSpan.FromSeconds(2)
        + (MissesNobody(client, ring) || world.Setup.LongestDuration < Hold
            ? Hold
            : world.Setup.LongestDuration);

    // The latest end of the lease on which this client's work rests. isRelied: its work has a grace before that end.
    private Moment LeaseEnds(Client client, bool isRelied = false) => !client.IsElection
        ? QuorumLeaseEnds(client, isRelied)
        : Moment.Later(
            client.Process.Node.LastExclusiveRing?.WholeAt + client.Process.LeaseDuration,
            QuorumLeaseEnds(client, isRelied: true));
}
