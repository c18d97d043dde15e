using System.Diagnostics.CodeAnalysis;
using Quorum.Managed.Ipc;

namespace Quorum.Managed;

// Gives all leased monitors of one daemon the same LeaseGroup, which runs for as long as any of them uses it.
// Thread-safe.
internal sealed class LeaseGroups
{
    private readonly Lock _lock = new();
    private readonly Dictionary<Key, Shared> _groups = [];

    // daemon: the monitor's connection. Two endpoints can name one daemon, so the daemon that has answered decides.
    // Nothing is sent before the first call of Follow.
    public User Use(CorosyncConnection daemon, CorosyncConnectionOptions options, TimeProvider time) => new(
        this,
        new Key(daemon.Address, daemon.Daemon, MonitorClock.IsReal(time) ? null : time),
        ServiceOptions.Of<CpgConnectionOptions>(options) with
        {
            // A join and a message wait while corosync forms a ring. A new connection would only cost more time.
            RequestTimeout = Timeout.InfiniteTimeSpan,
            HasPrivateGroup = true,
        },
        time);

    // A proof is a moment of one clock, so a monitor with a test's clock shares only with monitors of that clock.
    internal readonly record struct Key(IpcAddress Address, PeerCredentials Daemon, TimeProvider? Time);

    // One monitor's use of a group. For one caller at a time.
    internal sealed class User(LeaseGroups groups, Key key, CpgConnectionOptions options, TimeProvider time)
        : IAsyncDisposable
    {
        private Shared? _shared;
        private TimeSpan _interval;

        // Asks for a pair of messages in each interval from now on, and returns the newest result.
        public ProofResult Follow(TimeSpan interval)
        {
            if (_shared is null || interval != _interval)
            {
                lock (groups._lock)
                {
                    _shared ??= groups._groups.GetValueOrDefault(key) ?? new Shared(new LeaseGroup(options, time));
                    groups._groups[key] = _shared;
                    _shared.Intervals[this] = _interval = interval;
                    _shared.Update();
                }
            }

            return _shared.Group.Newest;
        }

        // The last user waits until the group's connection is closed.
        public async ValueTask DisposeAsync()
        {
            if (Interlocked.Exchange(ref _shared, null) is not { } shared)
            {
                return;
            }

            lock (groups._lock)
            {
                _ = shared.Intervals.Remove(this);
                if (shared.Intervals.Count > 0)
                {
                    shared.Update();
                    return;
                }

                _ = groups._groups.Remove(key);
            }

            await shared.StopAsync().ConfigureAwait(false);
        }
    }

    [SuppressMessage("Design", "CA1001", Justification = "A source without a timer owns nothing.")]
    private sealed class Shared(LeaseGroup group)
    {
        private readonly CancellationTokenSource _stop = new();
        private Task? _running;

        public LeaseGroup Group => group;

        // They differ only while the monitors learn of a reload of corosync.conf one after the other.
        public Dictionary<User, TimeSpan> Intervals { get; } = [];

        // Called with the lock.
        public void Update()
        {
            group.SetInterval(Intervals.Values.Min());
            _running ??= Detached.Run(() => Task.Run(() => group.RunAsync(_stop.Token), CancellationToken.None));
        }

        public async Task StopAsync()
        {
            await _stop.CancelAsync().ConfigureAwait(false);
            await _running!.ConfigureAwait(false);
        }
    }
}
