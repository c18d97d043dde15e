using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// The notices that one connection to a board has brought and that still count, and the leader that follows from them.
// corosync reports nothing about a process that hangs, so its notice has to end by its age, or by the word of another
// process on its node. Thread-safe.
internal sealed class HeardNotices : IDisposable
{
    private readonly Lock _lock = new();
    private readonly List<Heard> _heard = [];
    private readonly string _election;
    private readonly NodeId _here;
    private readonly TimeProvider _time;
    private readonly Action<LeaderInfo?> _publish;
    private readonly ITimer _expiry;
    private IReadOnlyDictionary<NodeId, ConfiguredNode> _nodes = new Dictionary<NodeId, ConfiguredNode>();
    private LeaderInfo? _leader;

    // publish: gets each change. It is called under the lock, which keeps the changes in order, and must not block.
    public HeardNotices(string election, NodeId here, TimeProvider time, Action<LeaderInfo?> publish)
    {
        _election = election;
        _here = here;
        _time = time;
        _publish = publish;
        _expiry = time.CreateTimer(
            _ => Update(static () => { }), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public void SetNodes(IReadOnlyDictionary<NodeId, ConfiguredNode> nodes) => Update(() => _nodes = nodes);

    public void Forget(IReadOnlyList<CpgMember> left) => Update(() => _heard.RemoveAll(one => left.Any(one.IsFrom)));

    public void Read(CpgMessage message) => Update(() =>
    {
        _ = _heard.RemoveAll(one => one.IsFrom(message.Sender));
        if (Notice.TryRead(message.Data.Span) is { } notice)
        {
            _heard.Add(new Heard(message.Sender, notice, _time.Now() + notice.Lifetime));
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

    private void Update(Action change)
    {
        lock (_lock)
        {
            change();
            Moment now = _time.Now();
            _ = _heard.RemoveAll(one => one.End <= now);
            Heard? best = _heard.MaxBy(static one => (one.Notice.Token, one.Notice.Value is not null));
            if (best?.End - now is { } left)
            {
                // Timers round down to milliseconds.
                _ = _expiry.Change(
                    TimeSpan.FromMilliseconds(Math.Ceiling(left.TotalMilliseconds)), Timeout.InfiniteTimeSpan);
            }

            LeaderInfo? leader = best is null ? null : InfoOf(best.Sender.NodeId, best.Notice);
            if (leader != _leader)
            {
                _leader = leader;
                _publish(leader);
            }
        }
    }

    private LeaderInfo InfoOf(NodeId node, Notice notice) => new(_election, node, notice.Source)
    {
        NodeName = _nodes.GetValueOrDefault(node)?.Name,
        IsThisNode = node == _here,
        Since = notice.Since,
        Value = notice.Value,
    };

    private sealed record Heard(CpgMember Sender, Notice Notice, Moment? End)
    {
        public bool IsFrom(CpgMember member) => member.NodeId == Sender.NodeId && member.ProcessId == Sender.ProcessId;
    }
}
