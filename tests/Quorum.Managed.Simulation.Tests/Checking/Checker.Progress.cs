namespace Quorum.Managed.Simulation.Tests;

// The promises that something happens: work starts again, somebody leads, and a process that is stopped ends.
internal sealed partial class Checker
{
    // A monitor, and an election with its lease, its two groups and Pacemaker's key. The connections of a term under
    // Pacemaker can still be open when the next attempt makes its own.
    private const int MostConnections = 12;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private Moment _changedAt;
    private (UserProcess From, Moment By, string After)? _takeover;

    // Whether the last look found nothing missing.
    public bool IsWell { get; private set; }

    // A program starts or ends, or its work does, now or in this time.
    public void NoteChange(TimeSpan time = default) =>
        (_changedAt, IsWell) = (Moment.Later(_changedAt, Now + time), false);

    public void ExpectTakeover(UserProcess from, TimeSpan within, string after) =>
        _takeover = (from, Now + within, after);

    // Runs several times a second.
    public void Watch()
    {
        NoteLapses();
        Moment quietSince = Moment.Later(_changedAt, Cluster.DisturbedUntil);
        foreach (UserProcess process in world.Processes)
        {
            quietSince = Moment.Later(quietSince, process.WellSince);
            Require(
                process.Sessions.Count <= MostConnections,
                $"{process} has too many connections: {string.Join(", ", process.Sessions)}");
        }

        (string? Text, UserProcess? Of) missing = Now > quietSince ? WhatIsMissing() : ("a fault lasts", null);
        IsWell = missing.Text is null;
        Require(
            IsWell || Now - quietSince < world.Setup.TimeToRecover,
            $"{Now - quietSince} after the last change, {missing.Of}{missing.Text}");
        Require(
            !(_takeover?.By < Now), $"no other process leads within the manual's time after {_takeover?.After}");
        Scheduler.After(Interval, Watch);
    }

    private (string? Text, UserProcess? Of) WhatIsMissing()
    {
        NodeSet working = default;
        foreach (Daemon daemon in Cluster.Daemons)
        {
            if (!daemon.IsSteady)
            {
                // Until corosync has settled, the library owes nothing.
                _changedAt = Now;
                return ("", null);
            }

            bool isExclusive = Cluster.Configuration.IsExclusive(daemon.Totem.Ring.Members);
            working += daemon.Votes.IsQuorate && isExclusive ? NodeSet.Of(daemon.Node.Id) : default;
        }

        foreach (UserProcess process in world.Processes)
        {
            if (process.StoppingSince is not null || process.Jobs.Count == 0)
            {
                return (" has not ended, or not started", process);
            }

            if (working.Has(process.Node.Id) && Cluster.Configuration.Option != VoteOption.NoProvider
                && WhatIsMissing(process) is { } missing)
            {
                return (missing, process);
            }
        }

        return default;
    }

    private string? WhatIsMissing(UserProcess process) =>
        process.Jobs.Exists(static job => !job.Leads && job.Running is not { ToldAt: null }) ? " does not work"
        : process.Monitor is not null && process.Raised is not { IsQuorate: true, IsChanging: false }
            ? " has not heard that it is quorate"
        : process.Election is null || !world.Setup.CanHaveLeader ? null
        : Leader is not { } leader ? " finds no leader"
        : process.RaisedLeader?.NodeId.Value != leader.Process.Node.Id ? " does not know who leads"
        : null;
}
