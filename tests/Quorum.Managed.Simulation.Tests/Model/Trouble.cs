namespace Quorum.Managed.Simulation.Tests;

internal enum Service
{
    Quorum,
    VoteQuorum,
    Cmap,
    Cpg,
}

// What a connection is kept for. The library makes each of these again when it has ended.
internal enum Purpose
{
    Lease,
    Votes,
    Names,
    Board,
    Candidacy,
}

internal enum Symptom
{
    // Answers come up to 0.7 s late.
    IsSlow,

    // Requests wait until the trouble is over.
    Hangs,

    // Lets no client in.
    Refuses,

    // The same, because the client's uid is not allowed. corosync logs each attempt.
    Denies,

    // cmap answers with an error, and cpg takes no messages, as under flow control.
    Fails,
}

// What is wrong with a daemon that runs: with all its services, with one, or with one connection.
// Struck: called for each request or attempt that it changes.
internal sealed record Trouble(Symptom Symptom, Service? Service, Session? Session, Action Struck)
{
    public bool Affects(Service service, Session? session) =>
        (Service ?? service) == service && (Session ?? session) == session;
}
