namespace Quorum.Managed;

/// <summary>
/// One leader among the processes that name the same election. Code that leads takes this interface rather than
/// <see cref="LeaderElection"/>, so that a test can put another one in its place.
/// </summary>
/// <remarks>All members are thread-safe. Starting and disposing are for the owner of the election.</remarks>
public interface ILeaderElection
{
    /// <summary>Raised for each change of <see cref="Leader"/>, in order, one at a time.</summary>
    event EventHandler<LeaderInfo?>? Changed;

    /// <summary>The election's name, the same in all processes that take part.</summary>
    string Name { get; }

    /// <summary>This process's term; <see langword="null"/> while it does not lead.</summary>
    Leadership? Current { get; }

    /// <summary>
    /// Who leads, as far as is known here; <see langword="null"/> when nobody is known to. It is for people, and to find
    /// the leader: it comes late and proves nothing. Whoever acts does so in <see cref="RunWhileLeaderAsync"/>.
    /// </summary>
    LeaderInfo? Leader { get; }

    /// <summary>
    /// What keeps this process from leading or from knowing who leads, such as a corosync that cannot be reached;
    /// <see langword="null"/> when nothing does. It is not an error that another process was chosen.
    /// </summary>
    /// <remarks>
    /// If nothing else is wrong, it says why the last term has ended: from the moment at which the work is told to stop,
    /// until this process leads again or another leader is known. Work that finishes, resigns or is cancelled by its
    /// caller leaves no error. No event reports a new error, so a program without a host should read it from a timer.
    /// </remarks>
    Exception? Error { get; }

    /// <summary>
    /// Runs work while this process leads. Until the call ends this process is a candidate.
    /// </summary>
    /// <param name="work">
    /// The work, with its term. Its token is cancelled when the term ends and by <paramref name="cancellationToken"/>, so
    /// early that <see cref="RunWhileLeaderOptions.Grace"/> is left until another process can lead. It never runs twice
    /// at the same time.
    /// </param>
    /// <param name="options">Grace and restart; <see langword="null"/> for the defaults.</param>
    /// <param name="cancellationToken">Ends the work and the candidacy.</param>
    /// <returns>
    /// <see langword="true"/> when the work has finished: it returned before its term ended. This process has then given
    /// up the lead, and is no candidate any more. <see langword="false"/> when the term ended before and
    /// <see cref="RunWhileLeaderOptions.Restart"/> is off.
    /// </returns>
    /// <exception cref="TimeoutException">
    /// The work did not end within <see cref="RunWhileLeaderOptions.Grace"/>. It still runs, and is not started again.
    /// </exception>
    /// <exception cref="InvalidOperationException">
    /// <see cref="RunWhileLeaderOptions.Grace"/> is longer than an elected term can last without a renewal: 2 s, or less
    /// where corosync's timeouts are short. Or a store has seen a fencing token that no election can give. The message
    /// has the numbers.
    /// </exception>
    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    /// <exception cref="ObjectDisposedException">The election was disposed.</exception>
    /// <remarks>
    /// <para>
    /// Work that returns or fails without having been told to stop has finished. It runs once, and its exception ends the
    /// call and reaches the caller. Only work that was told to stop starts again, with the next term.
    /// </para>
    /// <para>Several calls at a time share one term. It ends when the last of their work has ended.</para>
    /// <para>
    /// Do not give the process a CPU limit or a <c>MemoryHigh=</c> that its work can use up. The limit also holds up
    /// this library, so an elected term can end without a fault, and the cancellation can come late.
    /// </para>
    /// </remarks>
    Task<bool> RunWhileLeaderAsync(
        Func<Leadership, CancellationToken, Task> work,
        RunWhileLeaderOptions? options = null,
        CancellationToken cancellationToken = default);

    /// <summary>
    /// Ends this process's term: its work is cancelled, and when it has ended another process may lead. Does nothing
    /// while this process does not lead.
    /// </summary>
    /// <param name="cancellationToken">Ends the wait. The work stays cancelled.</param>
    /// <returns>Completes when another process may lead. For the work itself it completes at once.</returns>
    /// <remarks>
    /// <see cref="RunWhileLeaderAsync"/> goes on and may lead again later. Where Pacemaker chooses the leader it goes
    /// on naming this node until somebody moves the resource: <c>pcs resource move NAME</c>.
    /// </remarks>
    Task ResignAsync(CancellationToken cancellationToken = default);
}

/// <summary>Who leads. Immutable.</summary>
/// <param name="Election">The election's name.</param>
/// <param name="NodeId">The leader's node.</param>
/// <param name="Source">
/// Who chose it: <see cref="LeaderSource.Pacemaker"/> or <see cref="LeaderSource.Election"/>.
/// </param>
public sealed record LeaderInfo(string Election, Protocol.NodeId NodeId, LeaderSource Source)
{
    /// <summary>The node's name in corosync.conf; <see langword="null"/> when it has none or is not known.</summary>
    public string? NodeName { get; init; }

    /// <summary>Whether this process runs on that node.</summary>
    public bool IsThisNode { get; init; }

    /// <summary>
    /// What the leader publishes: <see cref="LeaderElectionOptions.Value"/>. <see langword="null"/> when it publishes
    /// nothing, or when Pacemaker chose a node on which no process leads yet.
    /// </summary>
    public string? Value { get; init; }

    /// <summary>Since when, by the leader's clock.</summary>
    public DateTimeOffset Since { get; init; }
}
