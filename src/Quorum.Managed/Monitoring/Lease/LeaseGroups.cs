using System.Diagnostics.CodeAnalysis;
using Quorum.Managed.Ipc;

namespace Quorum.Managed;

// Gives all leased monitors of one daemon the same LeaseGroup, which runs for as long as any of them uses it.
// Thread-safe.
internal sealed class LeaseGroups
{
    private readonly SharedObjects<Key, Shared> _groups = new();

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
                _shared ??= groups._groups.Acquire(key, () => new Shared(new LeaseGroup(options, time)));
                _interval = interval;
                _shared.SetInterval(this, interval);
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

            shared.RemoveInterval(this);
            if (groups._groups.Release(key))
            {
                await shared.StopAsync().ConfigureAwait(false);
            }
        }
    }

    [SuppressMessage("Design", "CA1001", Justification = "A source without a timer owns nothing.")]
    private sealed class Shared(LeaseGroup group)
    {
        private readonly CancellationTokenSource _stop = new();
        private readonly Lock _lock = new();

        // They differ only while the monitors learn of a reload of corosync.conf one after the other.
        private readonly Dictionary<User, TimeSpan> _intervals = [];
        private Task? _running;

        public LeaseGroup Group => group;

        public void SetInterval(User user, TimeSpan interval)
        {
            lock (_lock)
            {
                _intervals[user] = interval;
                group.SetInterval(_intervals.Values.Min());
                _running ??= Detached.Run(() => Task.Run(() => group.RunAsync(_stop.Token), CancellationToken.None));
            }
        }

        public void RemoveInterval(User user)
        {
            lock (_lock)
            {
                if (_intervals.Remove(user) && _intervals.Count > 0)
                {
                    group.SetInterval(_intervals.Values.Min());
                }
            }
        }

        public async Task StopAsync()
        {
            await _stop.CancelAsync().ConfigureAwait(false);
            await _running!.ConfigureAwait(false);
        }
    }
}
