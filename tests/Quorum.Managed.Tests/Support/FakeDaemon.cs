using System.Threading.Channels;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

// Plays the daemon at the monitor's own seam, IMonitorConnection: no bytes and no sockets, so that the monitor's clock
// alone decides. The raw daemon of TestSupport plays the bytes.
internal sealed class FakeDaemon
{
    private readonly Lock _lock = new();
    private TaskCompletionSource _changed = new();
    private Channel<QuorumNotification> _events = Channel.CreateUnbounded<QuorumNotification>();
    private List<QuorumNotification> _state = [];
    private TaskCompletionSource? _hang;

    public List<Exception> Errors { get; } = [];

    // If it is false, work that hangs ends the process.
    public bool IsSimulated { get; init; } = true;

    public bool Quorate { get; set; }

    public Exception? ConnectError { get; set; }

    public QuorumType Type { get; set; } = QuorumType.Set;

    // Null: this daemon offers no statistics.
    public TotemTokenState? Token { get; set; }

    // Null: this daemon tells of no stalls. An error of RecordError comes first.
    public StallRecord? Stall { get; set; } = default(StallRecord);

    public Exception? RecordError { get; set; }

    public TotemTokenTiming? Timing { get; set; }

    // What the messages of a lease have achieved. The monitor takes it with its next question.
    public ProofResult Proof { get; set; } = new(null, null);

    // A reading of the timeouts fails with it.
    public Exception? TimingError { get; set; }

    public bool HasDevice { get; set; }

    // The votes of corosync.conf, one for each of three nodes unless they are others.
    public Dictionary<NodeId, ulong> Votes { get; set; } = new() { [new(1)] = 1, [new(2)] = 1, [new(3)] = 1 };

    // A reading of the votes takes until this completes.
    public Task VotesListed { get; set; } = Task.CompletedTask;

    // Runs in the monitor's thread, before each answer.
    public Action? Asked { get; set; }

    // An answer takes until this completes.
    public Task Answered { get; set; } = Task.CompletedTask;

    // Runs in the monitor's thread, after each look that has found no notification.
    public Action? Looked { get; set; }

    // Runs in the monitor's thread, before each reading of the token's counters or of the record of stalls.
    public Action? ReadsStatistics { get; set; }

    // Disposing a connection takes until this completes.
    public Task Closed { get; set; } = Task.CompletedTask;

    // A reading of the token's counters fails with it.
    public Exception? TokenError { get; set; }

    // Runs in the monitor's thread, before each reading of the configuration.
    public Action? Reads { get; set; }

    // A reading that is cancelled takes until this completes.
    public Task Cancelled { get; set; } = Task.CompletedTask;

    // Whether the monitor has asked for the messages of a lease.
    public bool IsFollowed { get; private set; }

    public int VoteReadings { get; private set; }

    // Waits for a notification that have been begun.
    public int Waits { get; private set; }

    public int EndedReadings { get; private set; }

    public int Connects { get; private set; }

    public int Answers { get; private set; }

    public async ValueTask<IMonitorConnection> ConnectAsync(
        QuorumMonitorOptions options, MonitorIdentity identity, TimeProvider time, CancellationToken cancellationToken)
    {
        await Task.Yield();
        lock (_lock)
        {
            Connects++;
            Pulse();
            if (ConnectError is { } error)
            {
                throw error;
            }

            _events = Channel.CreateUnbounded<QuorumNotification>();
            return new Connection(this, _events, options);
        }
    }

    // Whether it has model V0 only.
    public bool IsV0 { get; set; }

    public void Say(bool quorate, RingId ring, NodeList members)
    {
        lock (_lock)
        {
            Quorate = quorate;
            _state = IsV0
                ? [new QuorumChangedV0(quorate, ring.Sequence, members)]
                : [
                    new NodeListChanged(ring, members, NodeList.Empty, NodeList.Empty),
                    new QuorumChanged(quorate, ring, members),
                ];
            foreach (QuorumNotification notification in _state)
            {
                _events.Writer.TryWrite(notification);
            }
        }
    }

    public void Tell(QuorumNotification notification)
    {
        lock (_lock)
        {
            _events.Writer.TryWrite(notification);
        }
    }

    public void Die(Exception error)
    {
        lock (_lock)
        {
            _events.Writer.TryComplete(error);
        }
    }

    public void Hang() => _hang = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Continue()
    {
        TaskCompletionSource? hang = _hang;
        _hang = null;
        hang?.SetResult();
    }

    // Waits until the monitor has asked so often.
    public async Task WaitAnswersAsync(int count)
    {
        while (true)
        {
            Task changed;
            lock (_lock)
            {
                if (Answers >= count)
                {
                    return;
                }

                changed = _changed.Task;
            }

            await Wait.ForAsync(changed, "the monitor's next question");
        }
    }

    private void Pulse()
    {
        TaskCompletionSource last = _changed;
        _changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        last.TrySetResult();
    }

    private sealed class Connection(FakeDaemon daemon, Channel<QuorumNotification> events, QuorumMonitorOptions options)
        : IMonitorConnection
    {
        public QuorumType QuorumType => daemon.Type;

        public bool IsSimulated => daemon.IsSimulated;

        public QuorumNotification? TakeNotification()
        {
            // An end is told after all that came before it.
            if (!events.Reader.TryRead(out QuorumNotification? notification) && events.Reader.Completion.IsCompleted)
            {
                events.Reader.Completion.GetAwaiter().GetResult();
            }

            if (notification is null)
            {
                daemon.Looked?.Invoke();
            }

            return notification;
        }

        public async ValueTask WaitForNotificationAsync(CancellationToken cancellationToken)
        {
            daemon.Waits++;
            await events.Reader.WaitToReadAsync(cancellationToken);
        }

        public ValueTask TrackStartAsync(CancellationToken cancellationToken)
        {
            lock (daemon._lock)
            {
                foreach (QuorumNotification notification in daemon._state)
                {
                    events.Writer.TryWrite(notification);
                }
            }

            return ValueTask.CompletedTask;
        }

        public async ValueTask<bool> GetQuorateAsync(CancellationToken cancellationToken)
        {
            _ = options;
            daemon.Asked?.Invoke();
            await daemon.Answered;
            if (daemon._hang is { } hang)
            {
                await hang.Task.WaitAsync(cancellationToken);
            }

            lock (daemon._lock)
            {
                daemon.Answers++;
                daemon.Pulse();
                return daemon.Quorate;
            }
        }

        public ValueTask<StallRecord?> ReadStallAsync(CancellationToken cancellationToken)
        {
            daemon.ReadsStatistics?.Invoke();
            return daemon.RecordError is { } error ? throw error : new(daemon.Stall);
        }

        public ProofResult FollowProofs(TimeSpan interval)
        {
            daemon.IsFollowed = true;
            return daemon.Proof;
        }

        public ValueTask<TotemTokenState?> ReadTokenAsync(CancellationToken cancellationToken)
        {
            daemon.ReadsStatistics?.Invoke();
            return daemon.TokenError is { } error ? throw error : new(daemon.Token);
        }

        public async ValueTask<DaemonConfiguration> ReadConfigurationAsync(bool onlyTiming, CancellationToken end)
        {
            daemon.Reads?.Invoke();
            if (daemon.TimingError is { } error)
            {
                throw error;
            }

            if (onlyTiming)
            {
                return new(daemon.Timing, null, onlyTiming);
            }

            daemon.VoteReadings++;
            Dictionary<NodeId, ulong> votes = daemon.Votes;
            await daemon.VotesListed.WaitAsync(end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await (end.IsCancellationRequested ? daemon.Cancelled : Task.CompletedTask);
            end.ThrowIfCancellationRequested();
            return new(
                daemon.Timing,
                new ConfiguredVotes(votes, daemon.HasDevice, daemon.HasDevice ? 1UL : 0, null, false));
        }

        public void EndReading() => daemon.EndedReadings++;

        public ValueTask DisposeAsync() => new(daemon.Closed);
    }
}
