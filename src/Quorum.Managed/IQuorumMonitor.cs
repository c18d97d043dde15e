namespace Quorum.Managed;

/// <summary>
/// Reports whether this node is quorate, and runs your work only while the node has quorum. Depend on this interface
/// instead of <see cref="QuorumMonitor"/>, so that tests can substitute a <c>FakeQuorumMonitor</c> from the package
/// Quorum.Managed.Testing.
/// </summary>
/// <remarks>
/// <para>All members are thread-safe.</para>
/// <para>
/// The code that creates the monitor also starts and disposes it, so this interface has no methods for that.
/// </para>
/// <para>
/// A <see cref="QuorumMonitor"/> starts when you call one of the asynchronous methods of this interface, or
/// <see cref="QuorumMonitor.Start"/>. A monitor that a .NET host creates also starts with the host.
/// </para>
/// </remarks>
public interface IQuorumMonitor
{
    /// <summary>
    /// Raised when the monitor's snapshot changes, for example because the state, the members or the error changed.
    /// Events are raised in order, one at a time.
    /// </summary>
    /// <remarks>
    /// A <see cref="QuorumMonitor"/> raises the event for each new <see cref="QuorumSnapshot.Version"/>, but not when
    /// it merely renews a lease or corosync confirms the same state again.
    /// </remarks>
    event EventHandler<QuorumSnapshot>? Changed;

    /// <summary>The name that identifies the monitor in metrics and traces.</summary>
    string Name { get; }

    /// <summary>
    /// A snapshot of this node's current quorum state. Reading this property never waits for corosync.
    /// </summary>
    QuorumSnapshot Current { get; }

    /// <summary>
    /// A cancellation token that is cancelled when this node loses quorum or its state becomes
    /// <see cref="QuorumState.Unknown"/>. If the node is not quorate now, the token is already cancelled.
    /// </summary>
    /// <remarks>
    /// There is a new token each time the node becomes quorate, so read this property again for each operation.
    /// </remarks>
    CancellationToken QuorumLost { get; }

    /// <summary>
    /// The time left until this node's lease expires, or <see langword="null"/> if it has no lease. A
    /// <see cref="QuorumMonitor"/> has leases only with <see cref="QuorumAssurance.Leased"/>.
    /// </summary>
    /// <remarks>
    /// If you rely on leases, do not write shared data while the value is <see langword="null"/>. Before an operation
    /// that must finish within the lease, call <see cref="WaitForLeaseAsync"/>.
    /// </remarks>
    TimeSpan? LeaseRemaining { get; }

    /// <summary>
    /// The time since corosync last confirmed whether this node is quorate, or <see langword="null"/> if it has not
    /// done so yet.
    /// </summary>
    /// <remarks>
    /// The time is measured from when the monitor sent its request, not from when the answer arrived.
    /// </remarks>
    TimeSpan? ConfirmationAge { get; }

    /// <summary>Returns the current snapshot, and then a new snapshot after each change.</summary>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    /// <returns>
    /// A sequence of snapshots that ends when the monitor is disposed. A slow reader skips to the newest snapshot. If
    /// quorum was lost and has come back meanwhile, the reader first gets the snapshot of the last loss.
    /// </returns>
    /// <exception cref="OperationCanceledException">The enumeration was cancelled.</exception>
    IAsyncEnumerable<QuorumSnapshot> WatchAsync(CancellationToken cancellationToken = default);

    /// <summary>Waits until this node is quorate.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>A snapshot whose state is <see cref="QuorumState.Quorate"/>.</returns>
    /// <exception cref="OperationCanceledException">The wait was cancelled.</exception>
    /// <exception cref="ObjectDisposedException">The monitor was disposed before this node was quorate.</exception>
    /// <remarks>The wait has no timeout.</remarks>
    Task<QuorumSnapshot> WaitForQuorumAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Waits until the time left on this node's lease is longer than <paramref name="step"/>. Call it before an
    /// operation that cannot be cancelled and must finish before the lease expires.
    /// </summary>
    /// <param name="step">The longest time that the operation can take.</param>
    /// <param name="quorumLost">Cancels the wait. Pass the cancellation token that your work was given.</param>
    /// <returns>A task that completes when the operation may begin.</returns>
    /// <exception cref="InvalidOperationException">
    /// The monitor is a <see cref="QuorumMonitor"/> that does not use <see cref="QuorumAssurance.Leased"/>. Also thrown
    /// if <paramref name="step"/> is too long for this cluster's leases. A lease has the least time left just before it
    /// is renewed, and <paramref name="step"/> must be shorter than that.
    /// </exception>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="step"/> is negative.</exception>
    /// <exception cref="OperationCanceledException">The wait was cancelled.</exception>
    /// <exception cref="ObjectDisposedException">
    /// The monitor was disposed, and <paramref name="quorumLost"/> was not cancelled.
    /// </exception>
    /// <remarks>
    /// On a healthy cluster, the method returns immediately. While this node has no lease, it keeps waiting.
    /// </remarks>
    Task WaitForLeaseAsync(TimeSpan step, CancellationToken quorumLost) =>
        StepTime.WaitForLeaseAsync(this, step, quorumLost);

    /// <summary>
    /// Runs your work while this node is quorate. The work is cancelled when quorum is lost or the state becomes
    /// unknown. By default, it starts again when quorum returns.
    /// </summary>
    /// <param name="work">
    /// The work to run. It receives a cancellation token, and should stop promptly when that token is cancelled.
    /// </param>
    /// <param name="options">
    /// Options that control how the work is started and stopped, or <see langword="null"/> for the defaults.
    /// </param>
    /// <param name="cancellationToken">Cancels the work and the wait for quorum.</param>
    /// <returns>
    /// <see langword="true"/> if the work completed without being cancelled. <see langword="false"/> if the monitor
    /// cancelled the work and <see cref="RunWhileQuorateOptions.Restart"/> is off.
    /// </returns>
    /// <remarks>
    /// For the exceptions and further details, see <see cref="QuorumMonitor.RunWhileQuorateAsync"/>.
    /// </remarks>
    Task<bool> RunWhileQuorateAsync(
        Func<CancellationToken, Task> work,
        RunWhileQuorateOptions? options = null,
        CancellationToken cancellationToken = default);
}
