using Quorum.Managed.Ipc;

namespace Quorum.Managed;

// The group in which this process sends messages to itself, for the leases of all its monitors of one daemon. It calls
// no monitor, so none can hold up another. Once it has joined, its loop runs on the renewal thread (docs/design.md,
// "Threads").
//
// The group is this connection's alone. So nobody else has to read its messages, its member's number cannot be taken,
// and it never grows to a size that harms corosync (protocol-docs/cpg.md, "What harms the cluster").
internal sealed class LeaseGroup(CpgConnectionOptions options, TimeProvider time) : IReconnectingClient<CpgConnection>
{
    public const string NamePrefix = "quorum_managed.lease.";

    private readonly Backoff _backoff = ReconnectPause.CreateBackoff();
    private volatile ProofResult _newest = new(null, null);
    private volatile Interval? _interval;

    // Thread-safe.
    public ProofResult Newest => _newest;

    // Call it before RunAsync, and from one thread at a time.
    public void SetInterval(TimeSpan interval)
    {
        Interval? before = _interval;
        if (interval != before?.Length)
        {
            _interval = new Interval(interval);
            before?.Replaced.Set();
        }
    }

    public Task RunAsync(CancellationToken stop) => ReconnectLoop.RunAsync(this, time, stop);

    async ValueTask<CpgConnection> IReconnectingClient<CpgConnection>.ConnectAsync(CancellationToken cancellationToken)
    {
        CpgConnection connection = await CpgConnection.ConnectAsync(options, cancellationToken).ConfigureAwait(false);

        // A process that ends while it joins can stay a member until corosync restarts. So it gives the join up first.
        using IDisposable delayedExit = ThisProcess.DelayExit();
        using CancellationTokenSource givenUp =
            CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, ThisProcess.Exiting);
        try
        {
            string name = NamePrefix + Random.Shared.NextInt64().ToString("x16", Invariant.Numbers);
            await connection.JoinAsync(name, givenUp.Token).ConfigureAwait(false);
            return connection;
        }
        catch
        {
            await connection.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    async Task IReconnectingClient<CpgConnection>.UseAsync(
        CpgConnection connection, CancellationToken cancellationToken)
    {
        Publish(new ProofResult(null, null));
        PairSender sender = new(connection, time);
        try
        {
            while (true)
            {
                cancellationToken.ThrowIfCancellationRequested();
                await RenewalThread.Enter(MonitorClock.IsReal(time));
                Interval interval = _interval!;
                if (await sender.StepAsync(interval.Length, interval.Replaced.WaitAsync(), cancellationToken)
                    .ConfigureAwait(false) is { } proof)
                {
                    _backoff.Reset();
                    Publish(new ProofResult(proof, null));
                }
            }
        }
        finally
        {
            await RenewalThread.Leave();
        }
    }

    TimeSpan IReconnectingClient<CpgConnection>.Ended(Exception error)
    {
        Publish(new ProofResult(null, error));
        return _backoff.PauseAfter(error);
    }

    void IReconnectingClient<CpgConnection>.Paused(TimeSpan overrun)
    {
    }

    private void Publish(ProofResult result)
    {
        ProofResult before = _newest;
        _newest = result;
        before.Replaced.Set();
    }

    private sealed record Interval(TimeSpan Length)
    {
        public Signal Replaced { get; } = new();
    }
}

// What a group has achieved last: a proof, an error, or neither if it has just been joined.
internal sealed class ProofResult(RingProof? proof, Exception? error)
{
    public RingProof? Proof => proof;

    public Exception? Error => error;

    // Set when the group has a newer result.
    public Signal Replaced { get; } = new();
}
