using Quorum.Managed.Ipc;

namespace Quorum.Managed;

// A place in the queue of this process's joins to one group of one daemon. The daemon lists a member only when the ring
// has delivered its join, which takes seconds after a node has failed. Joins that waited together would all find room
// in the group, so only one is under way at a time. Blocking joins have a queue of their own, because they must not
// depend on an awaited join, which needs the thread pool. So a second join can be under way, which the check after each
// join allows for.
//
// A SemaphoreSlim would not do, because its timeout needs a real timer. Thread-safe.
internal sealed class JoinTurn : IDisposable
{
    private static readonly Lock QueuesLock = new();
    private static readonly Dictionary<(IpcAddress, PeerCredentials, string, bool), JoinQueue> Queues = [];

    private readonly TaskCompletionSource _come = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly (IpcAddress, PeerCredentials, string, bool) _key;
    private readonly JoinQueue _queue;
    private readonly LinkedListNode<JoinTurn> _place;

    public JoinTurn(CpgConnection connection, string group, CallMode mode)
    {
        _key = (connection.Address, connection.Daemon, group, mode.IsBlocking);
        lock (QueuesLock)
        {
            _queue = Queues[_key] = Queues.GetValueOrDefault(_key) ?? new JoinQueue();
            _place = _queue.Turns.AddLast(this);
            _queue.CallFirst();
        }
    }

    public bool HasCome => _come.Task.IsCompleted;

    // Grows with each join of this queue that has got its answer, and so shows that the daemon works.
    public int Answers => Volatile.Read(ref _queue.Answers);

    public void NoteAnswer() => Interlocked.Increment(ref _queue.Answers);

    // Returns when the turn has come, the time is over or the call is cancelled.
    public async ValueTask WaitAsync(TimeSpan time, CallMode mode)
    {
        if (mode.IsBlocking)
        {
            _ = _come.Task.Wait(time, CancellationToken.None);
        }
        else
        {
            await _come.Task.WaitAsync(time, TimeProvider.System, mode.CancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Dispose()
    {
        lock (QueuesLock)
        {
            _queue.Turns.Remove(_place);
            _queue.CallFirst();
            if (_queue.Turns.Count == 0)
            {
                _ = Queues.Remove(_key);
            }
        }
    }

    private sealed class JoinQueue
    {
        public int Answers;

        public LinkedList<JoinTurn> Turns { get; } = new();

        public void CallFirst() => _ = Turns.First?.Value._come.TrySetResult();
    }
}
