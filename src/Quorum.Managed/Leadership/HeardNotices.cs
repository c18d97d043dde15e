using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// The notices that one connection to a board has brought and that still count, and the leader that follows from them.
// corosync reports nothing about a process that hangs. So its notice has to end by its age, or when another process on
// its node reports that Pacemaker has taken the key away. Thread-safe.
//
// A notice can have a long lifetime so that it outlasts the forming of a ring, when no message is delivered. A leader
// that hangs loses its term much earlier. To tell the two cases apart, this process sends probes: if they come back,
// the leader's notices could have come through too.
internal sealed class HeardNotices : IDisposable
{
    // How many probes must come back before a silent leader's notice is dropped. One is not enough: after a new ring, a
    // probe can overtake the leader's notice.
    private const int EnoughProbes = 3;

    private static readonly TimeSpan LongestSilence = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan ProbePause = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly List<Heard> _heard = [];
    private readonly string _election;
    private readonly CpgMember _self;
    private readonly TimeProvider _time;
    private readonly Action<LeaderInfo?> _publish;
    private readonly Action _probe;
    private readonly ITimer _expiry;
    private IReadOnlyDictionary<NodeId, ConfiguredNode> _nodes = new Dictionary<NodeId, ConfiguredNode>();
    private LeaderInfo? _leader;
    private ulong? _ownEndedToken;
    private volatile bool _isIdle;

    // publish: gets each change. probe: sends any message to the board. Both are called under the lock, which keeps the
    // changes in order, and must not block.
    public HeardNotices(string election, CpgMember self, TimeProvider time, Action<LeaderInfo?> publish, Action probe)
    {
        _election = election;
        _self = self;
        _time = time;
        _publish = publish;
        _probe = probe;
        _expiry = time.CreateTimer(
            _ => Update(static () => { }), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    // Whether Pacemaker has chosen a node, and each process that reports it says that it has no term.
    public bool IsIdle => _isIdle;

    public void SetNodes(IReadOnlyDictionary<NodeId, ConfiguredNode> nodes) => Update(() => _nodes = nodes);

    public void Forget(IReadOnlyList<CpgMember> left) => Update(() => _heard.RemoveAll(one => left.Any(one.IsFrom)));

    // Drops the notices of an elected term of this process, including those that are still under way. The message about
    // the term's end would come back only with the next ring if this node is cut off.
    public void EndOwnTerm(ulong token) => Update(() => _ownEndedToken = Math.Max(token, _ownEndedToken ?? 0));

    // Starts the count of probes again, because a change of the ring can lose a probe or a notice.
    public void RingChanged() => Update(() => _heard.ForEach(one =>
    {
        one.ReturnedProbes = 0;
        one.NextProbe ??= _time.Now() + ProbePause;
    }));

    public void Read(CpgMessage message) => Update(() =>
    {
        _ = _heard.RemoveAll(one => one.IsFrom(message.Sender));
        if (AreSame(message.Sender, _self))
        {
            foreach (Heard silent in _heard.Where(static one => one.NextProbe is null))
            {
                silent.ReturnedProbes++;
                silent.NextProbe = _time.Now() + ProbePause;
            }
        }

        if (Notice.TryRead(message.Data.Span) is { } notice)
        {
            _heard.Add(new Heard(message.Sender, notice, _time.Now()));
        }
        else if (Notice.ReadRevoked(message.Data.Span) is { } revoked)
        {
            _ = _heard.RemoveAll(one => one.Sender.NodeId == message.Sender.NodeId
                && one.Notice.Source == LeaderSource.Pacemaker
                && one.Notice.Token <= revoked);
        }
    });

    // Without a connection, nobody is known to lead.
    public void Dispose()
    {
        Update(_heard.Clear);
        _expiry.Dispose();
    }

    private static bool AreSame(CpgMember one, CpgMember other) =>
        one.NodeId == other.NodeId && one.ProcessId == other.ProcessId;

    private void Update(Action change)
    {
        lock (_lock)
        {
            change();
            Moment now = _time.Now();
            _ = _heard.RemoveAll(one => one.End <= now || one.ReturnedProbes >= EnoughProbes || IsOwnEnded(one));
            foreach (Heard silent in _heard.Where(one => one.Due <= now))
            {
                silent.NextProbe = null;
                _probe();
            }

            if (_heard.Min(one => one.Due - now) is { } left)
            {
                // Timers round down to milliseconds.
                _ = _expiry.Change(
                    TimeSpan.FromMilliseconds(Math.Ceiling(left.TotalMilliseconds)), Timeout.InfiniteTimeSpan);
            }

            // Beside an elected leader, no process leads on the node that Pacemaker has chosen.
            Heard? best = _heard.MaxBy(static one =>
                (one.Notice.Source == LeaderSource.Election, one.Notice.Token, one.Notice.Value is not null));
            _isIdle = best is not null
                && _heard.TrueForAll(one => one.Notice.IsIdle || one.Notice.Token < best.Notice.Token);
            LeaderInfo? leader = best is null ? null : InfoOf(best.Sender.NodeId, best.Notice);
            if (leader != _leader)
            {
                _leader = leader;
                _publish(leader);
            }
        }
    }

    private bool IsOwnEnded(Heard heard) =>
        heard.IsFrom(_self) && heard.Notice.Source == LeaderSource.Election && heard.Notice.Token <= _ownEndedToken;

    private LeaderInfo InfoOf(NodeId node, Notice notice) => new(_election, node, notice.Source)
    {
        NodeName = _nodes.GetValueOrDefault(node)?.Name,
        IsThisNode = node == _self.NodeId,
        Since = notice.Since,
        Value = notice.Value,
    };

    private sealed record Heard(CpgMember Sender, Notice Notice, Moment At)
    {
        public Moment? End => At + Notice.Lifetime;

        // Null while a probe is under way.
        public Moment? NextProbe { get; set; } = At + LongestSilence;

        public int ReturnedProbes { get; set; }

        // When to send a probe or to end the notice. A notice that ends soon anyway is not worth probes.
        public Moment? Due => NextProbe + (ProbePause * (EnoughProbes - ReturnedProbes)) < End ? NextProbe : End;

        public bool IsFrom(CpgMember member) => AreSame(member, Sender);
    }
}
