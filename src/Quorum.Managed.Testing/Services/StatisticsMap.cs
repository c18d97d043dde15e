using Quorum.Managed.Protocol;

namespace Quorum.Managed.Testing;

// The keys of the statistics map that clients read: those of the token and the links, and when the daemon was
// suspended. protocol-docs/cmap.md.
internal sealed class StatisticsMap(NodeState node, SimulatedCluster cluster, QuorumSimulatorOptions options)
{
    private const uint Mtu = 1446;
    private const uint OwnMtu = 65535;
    private const int MostStandstills = 10;
    private const string Clearing = "stats.clear.";

    private readonly TimeProvider _clock = options.TimeProvider;
    private readonly TotemTimes _times = TotemTimes.Of(options, cluster);
    private readonly TokenCounter _tokens = new(options.TimeProvider, TotemTimes.Of(options, cluster).Hold);

    // When the daemon was suspended, and for how many milliseconds, newest first.
    private readonly List<(ulong Timestamp, float Delay)> _standstills = [];
    private long? _hungSince;
    private bool _wasFrozen;

    // The number of rings since the daemon started. For each ring, the daemon entered the state "gather" and left it
    // again.
    private ulong _rings;

    public IEnumerable<string> Names =>
        OwnKeys.Concat(cluster.Nodes.SelectMany(KeysOfLinks)).Select(static pair => pair.Key);

    private IEnumerable<(string Key, CmapValue Value)> OwnKeys =>
    [
        ("stats.srp.orf_token_rx", CmapValue.Of(_tokens.Count)),
        // The real daemon refreshes it every 1.5 s.
        ("stats.srp.time_since_token_last_received", CmapValue.Of((ulong)_tokens.SinceLast.TotalMilliseconds)),
        ("stats.srp.gather_entered", CmapValue.Of(_rings)),
        ("stats.srp.commit_entered", CmapValue.Of(_rings)),
        ("stats.srp.operational_entered", CmapValue.Of(_rings)),
        .. _standstills.SelectMany(KeysOfStandstill),
    ];

    public static uint MtuOf(NodeState node, NodeState other) => node == other ? OwnMtu : Mtu;

    // The value has no type if the key does not exist. Builds the keys of one node's links at most.
    public CmapValue Find(string key) =>
        (key.Split('.') is [_, "knet", ['n', 'o', 'd', 'e', .. string number], ..] && uint.TryParse(number, out uint id)
            ? cluster.Nodes.Where(other => other.Value == id).SelectMany(KeysOfLinks)
            : OwnKeys).FirstOrDefault(pair => string.Equals(pair.Key, key, StringComparison.Ordinal)).Value;

    // A daemon's first ring has only the daemon itself.
    public void OnStarted()
    {
        _rings = 1;
        _tokens.Reset();
        _standstills.Clear();
        _hungSince = null;
    }

    public void OnMembership() => _rings++;

    // Returns the keys for a time during which the daemon was suspended. The time is recorded when the daemon runs
    // again, if it was longer than 0.8 of the token's timeout. A real daemon checks three times per timeout, so it also
    // records some shorter times.
    public IEnumerable<(string Key, CmapValue Value)> OnRunning(bool isHung)
    {
        _tokens.Set(comes: node.IsInRing && !isHung);
        if (isHung)
        {
            _hungSince ??= _clock.GetTimestamp();
            return [];
        }

        double delay = _hungSince is { } since ? _clock.GetElapsedTime(since).TotalMilliseconds : 0;
        if (node.IsFrozen && !_wasFrozen)
        {
            // The other nodes have lost this node, so it was suspended for at least this long.
            delay = Math.Max(delay, _times.Token + _times.Consensus);
        }

        _hungSince = null;
        _wasFrozen = node.IsFrozen;
        if (delay <= 0.8 * _times.Token)
        {
            return [];
        }

        _standstills.Insert(0, ((ulong)_clock.GetUtcNow().ToUnixTimeMilliseconds(), (float)delay));
        if (_standstills.Count > MostStandstills)
        {
            _standstills.RemoveAt(MostStandstills);
        }

        return KeysOfStandstill(_standstills[0], 0);
    }

    // Answers a request that writes. Measured: only the keys that clear statistics can be written. What follows their
    // names does not matter, and the key for the links also clears totem's statistics.
    public CorosyncError Write(string key, bool isSet)
    {
        if (!key.StartsWith(Clearing, StringComparison.Ordinal))
        {
            return CorosyncError.Access;
        }

        string? what = Array.Find(
            ["all", "ipc", "knet", "schedmiss", "totem"],
            name => key.AsSpan(Clearing.Length).StartsWith(name, StringComparison.Ordinal));
        if (!isSet || what is null)
        {
            return CorosyncError.NotSupported;
        }

        if (what is "all" or "knet" or "totem")
        {
            _rings = 0;
            _tokens.Reset();
        }

        if (what is "all" or "schedmiss")
        {
            _standstills.Clear();
        }

        return CorosyncError.Ok;
    }

    private static IEnumerable<(string Key, CmapValue Value)> KeysOfStandstill(
        (ulong Timestamp, float Delay) standstill, int i) =>
    [
        ($"stats.schedmiss.{i}.delay",
            CmapValue.FromBytes(CmapValueType.F32, BitConverter.GetBytes(standstill.Delay))),
        ($"stats.schedmiss.{i}.timestamp", CmapValue.Of(standstill.Timestamp)),
    ];

    private IEnumerable<(string Key, CmapValue Value)> KeysOfLinks(NodeId id)
    {
        NodeState other = cluster.Find(id.Value);
        for (int link = 0; link < other.Addresses.Count; link++)
        {
            string prefix = $"stats.knet.node{other.Id}.link{link}.";
            yield return (prefix + "connected", ConfigurationMap.Flag(node.IsConnectedTo(other, link)));
            yield return (prefix + "enabled", ConfigurationMap.Flag(true));
            yield return (prefix + "mtu", CmapValue.Of(MtuOf(node, other)));
        }
    }

    // Counts the rounds of the totem token: one for each interval in which the token arrives. In an idle ring, one node
    // holds the token for the time "hold".
    private sealed class TokenCounter(TimeProvider clock, uint intervalMilliseconds)
    {
        private readonly TimeSpan _interval = TimeSpan.FromMilliseconds(intervalMilliseconds);

        // How long the token has been arriving, up to the last change.
        private TimeSpan _before;
        private long _changed = clock.GetTimestamp();
        private bool _comes;

        public ulong Count => (ulong)(Coming.Ticks / _interval.Ticks);

        public TimeSpan SinceLast
        {
            get
            {
                TimeSpan beforeChange = new(Coming.Ticks % _interval.Ticks);
                return _comes ? beforeChange : beforeChange + clock.GetElapsedTime(_changed);
            }
        }

        private TimeSpan Coming => _comes ? _before + clock.GetElapsedTime(_changed) : _before;

        public void Set(bool comes)
        {
            if (comes != _comes)
            {
                _before = Coming;
                _changed = clock.GetTimestamp();
                _comes = comes;
            }
        }

        public void Reset()
        {
            _before = TimeSpan.Zero;
            _changed = clock.GetTimestamp();
        }
    }
}
