namespace Quorum.Managed;

/// <summary>
/// Represents an election, which makes one process the leader among all the processes of a cluster that use the same
/// election name. Depend on this interface rather than on <see cref="LeaderElection"/>, so that your tests can pass in
/// a fake.
/// </summary>
/// <remarks>
/// All members are thread-safe. The interface has no methods to start or dispose the election, because that is the job
/// of the code that created it.
/// </remarks>
public interface ILeaderElection
{
    /// <summary>
    /// Raised when <see cref="Leader"/> changes. The argument is the new leader, or <see langword="null"/> if no leader
    /// is known. Events are raised in order, one at a time.
    /// </summary>
    event EventHandler<LeaderInfo?>? Changed;

    /// <summary>The name of the election. All processes that take part use the same name.</summary>
    string Name { get; }

    /// <summary>
    /// The current term of this process, or <see langword="null"/> if this process is not the leader. A term is one
    /// unbroken period of leadership.
    /// </summary>
    /// <remarks>
    /// Leadership can be lost right after you read this property. Run the leader's work with
    /// <see cref="RunWhileLeaderAsync"/>, which cancels the work when that happens.
    /// </remarks>
    Leadership? Current { get; }

    /// <summary>
    /// The current leader as far as this process knows, or <see langword="null"/> if no leader is known. Use it for
    /// display, or to find the leader's address.
    /// </summary>
    /// <remarks>
    /// The information can be out of date, so never use it to decide whether this process may act. Run the leader's
    /// work with <see cref="RunWhileLeaderAsync"/> instead.
    /// </remarks>
    LeaderInfo? Leader { get; }

    /// <summary>
    /// The problem that prevents this process from leading or from knowing who leads, for example that corosync cannot
    /// be reached. It is <see langword="null"/> if there is no problem. Another process being the leader is not an
    /// error.
    /// </summary>
    /// <remarks>
    /// <para>
    /// After this process has lost leadership, the error explains the loss, unless there is another problem to report.
    /// The explanation appears as soon as the loss cancels the work that you passed to
    /// <see cref="RunWhileLeaderAsync"/>. It remains until this process leads again or another leader is known.
    /// </para>
    /// <para>
    /// If the last running call of <see cref="RunWhileLeaderAsync"/> has ended with an exception, this process is no
    /// longer a candidate. The error then says so, even while another process leads, and has that exception as its
    /// <see cref="Exception.InnerException"/>. It remains until you call that method again. While this process cannot
    /// learn who leads, the error is that problem instead.
    /// </para>
    /// <para>
    /// Giving up leadership on purpose is not an error. That includes resigning, letting your work finish, and
    /// cancelling it yourself.
    /// </para>
    /// <para>
    /// No event is raised when the error changes. A .NET host logs it. Without a host, a
    /// <see cref="LeaderElection"/> writes each new lasting error to standard error, unless you have set
    /// <see cref="LeaderElectionOptions.UnobservedError"/>. In that case, read this property from a timer.
    /// </para>
    /// </remarks>
    Exception? Error { get; }

    /// <summary>
    /// Waits until this process is the leader, and then runs your work. The work is cancelled when leadership is lost,
    /// and by default starts again when this process leads again. The process is a candidate for leadership until the
    /// call ends.
    /// </summary>
    /// <param name="work">
    /// The work to run. It receives the current term (one unbroken period of leadership) and a cancellation token. That
    /// token is cancelled when the term is ending, or when <paramref name="cancellationToken"/> is cancelled. The work
    /// is never started again while its previous run is still in progress.
    /// </param>
    /// <param name="options">
    /// Options that set how long the work may take to stop and whether it restarts, or <see langword="null"/> to use
    /// the defaults.
    /// </param>
    /// <param name="cancellationToken">Cancels the work and withdraws this call from the election.</param>
    /// <returns>
    /// <see langword="true"/> if the work returned on its own while this process was still the leader. Unless another
    /// call is running, the process then gives up leadership and is no longer a candidate. The result is
    /// <see langword="false"/> if leadership ended first and <see cref="RunWhileLeaderOptions.Restart"/> is turned off.
    /// </returns>
    /// <exception cref="TimeoutException">
    /// The work was cancelled and did not stop within <see cref="RunWhileLeaderOptions.Grace"/>. It is still running,
    /// and will not be started again. If leadership is lost or about to end, the library ends the process after
    /// <see cref="LeaderElectionOptions.ExitDelay"/>, even if you catch this exception.
    /// </exception>
    /// <exception cref="InvalidOperationException">
    /// <see cref="LeaderElectionOptions.Source"/> is <see cref="LeaderSource.Automatic"/>, and Pacemaker was running
    /// when this election first asked corosync as a candidate. Later calls throw too.
    /// </exception>
    /// <exception cref="InvalidOperationException">
    /// <see cref="RunWhileLeaderOptions.Grace"/> is too long for an elected leader. In a real cluster, it must be less
    /// than 2 s, and shorter still if corosync's timeouts are short. The message gives the limit.
    /// </exception>
    /// <exception cref="InvalidOperationException">
    /// The election cannot issue a fencing token above the one that you passed to
    /// <see cref="Leadership.TokenRefused"/>. The message gives that token.
    /// </exception>
    /// <exception cref="ArgumentException">An option is out of range.</exception>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    /// <exception cref="ObjectDisposedException">The election was disposed.</exception>
    /// <remarks>
    /// <para>
    /// Only work that was cancelled starts again. If the work returns or throws before it is cancelled, the call ends,
    /// and any exception is passed on to the caller.
    /// </para>
    /// <para>
    /// If the processes elect the leader, the work is cancelled ahead of time. It then has
    /// <see cref="RunWhileLeaderOptions.Grace"/> to stop before another process can lead.
    /// </para>
    /// <para>
    /// If Pacemaker chooses the leader, Pacemaker waits for the work to stop. By default, it fences the node if that
    /// takes too long.
    /// </para>
    /// <para>
    /// Concurrent calls on the same election share one term. This process gives up that term only when the work of all
    /// those calls has ended.
    /// </para>
    /// <para>
    /// Do not give the process a CPU limit or a systemd <c>MemoryHigh=</c> limit that its work can reach. Such a limit
    /// also slows down this library. An elected leader can then lose leadership on a healthy cluster, and the work can
    /// be cancelled too late.
    /// </para>
    /// </remarks>
    Task<bool> RunWhileLeaderAsync(
        Func<Leadership, CancellationToken, Task> work,
        RunWhileLeaderOptions? options = null,
        CancellationToken cancellationToken = default);

    /// <summary>
    /// Gives up leadership, and cancels the work that you passed to <see cref="RunWhileLeaderAsync"/>. Another process
    /// may become the leader once that work has ended. Does nothing if this process is not the leader.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait. The work remains cancelled.</param>
    /// <returns>
    /// A task that completes when another process may become the leader. If the leader's work itself calls this method,
    /// the task completes immediately.
    /// </returns>
    /// <remarks>
    /// <para>
    /// By default, <see cref="RunWhileLeaderAsync"/> keeps running, so this process may become the leader again.
    /// </para>
    /// <para>
    /// If Pacemaker chooses the leader, resigning does not move leadership to another node. To do that, move the
    /// resource with <c>pcs resource move NAME</c>.
    /// </para>
    /// </remarks>
    Task ResignAsync(CancellationToken cancellationToken = default);
}

/// <summary>Describes the leader of an election. Instances are immutable.</summary>
/// <param name="Election">The name of the election.</param>
/// <param name="NodeId">The id of the node on which the leader runs.</param>
/// <param name="Source">
/// How the leader was chosen, which is either <see cref="LeaderSource.Pacemaker"/> or
/// <see cref="LeaderSource.Election"/>.
/// </param>
public sealed record LeaderInfo(string Election, Protocol.NodeId NodeId, LeaderSource Source)
{
    /// <summary>
    /// The name of the leader's node in corosync.conf, or <see langword="null"/> if the node has no name or its name is
    /// not known.
    /// </summary>
    public string? NodeName { get; init; }

    /// <summary>
    /// Whether the leader is on the same node as this process. The leader can still be another process on this node.
    /// </summary>
    public bool IsThisNode { get; init; }

    /// <summary>
    /// The text that the leader publishes with <see cref="LeaderElectionOptions.Value"/>, such as its address. It is
    /// <see langword="null"/> if the leader publishes nothing. It is also <see langword="null"/> while Pacemaker has
    /// chosen a node, but no process on that node leads yet.
    /// </summary>
    public string? Value { get; init; }

    /// <summary>
    /// The time at which the leader was elected, according to the clock of the leader's node. If Pacemaker chose the
    /// leader, it is the time at which Pacemaker started the leader resource on that node, in whole seconds.
    /// </summary>
    public DateTimeOffset Since { get; init; }
}
