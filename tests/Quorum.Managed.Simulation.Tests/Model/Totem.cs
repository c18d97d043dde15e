namespace Quorum.Managed.Simulation.Tests;

// The ring protocol of one daemon. Its rules are those of the published Totem single-ring protocol: a token goes round,
// and nodes that miss it exchange join messages until they agree on the members of a new ring. Its times and counters
// are those of protocol-docs/daemon-behaviour.md. ModelTests compares them with recordings of real daemons.
internal sealed class Totem
{
    // A new ring's token first goes round as the commit token.
    private const int CommitRounds = 2;

    // The lowest node holds the token after this many rounds without a message. corosync makes 30, which costs time
    // and shows the library nothing more.
    private const int IdleRounds = 4;

    private static readonly TimeSpan JoinInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MergeInterval = TimeSpan.FromMilliseconds(200);

    private readonly Daemon _daemon;
    private readonly Node _node;
    private readonly List<(Action<Daemon> Deliver, bool CanBeLost)> _outbox = [];
    private readonly Alarm _tokenLost;
    private readonly Alarm _retransmit;
    private readonly Alarm _hold;
    private readonly Alarm _join;
    private readonly Alarm _consensus;
    private readonly Alarm _merge;

    private Phase _phase;
    private NodeSet _known;
    private NodeSet _failed;
    private NodeSet _agreeing;
    private ulong _highestHeard;

    // The token that this node has sent last, or holds. Its ring is a new one while that is committed.
    private Token? _token;
    private bool _isHeld;

    // Since the last fresh token came: whether this node has held it, and whether it has asked for its release.
    private bool _wasHeld;
    private bool _hasAsked;
    private int _idleRounds;
    private int _delivered;
    private Moment? _synchronisedAt;

    public Totem(Daemon daemon, Node node)
    {
        (_daemon, _node) = (daemon, node);
        _tokenLost = new Alarm(daemon, Gather);
        _retransmit = new Alarm(daemon, Retransmit);
        _hold = new Alarm(daemon, PassToken);
        _join = new Alarm(daemon, SendJoin);
        _consensus = new Alarm(daemon, GiveUpSilentNodes);
        _merge = new Alarm(daemon, LookForOthers);
        _known = Self;
        Ring = new Ring(++node.RingSequence, Self);
        Scheduler.After(TimeSpan.Zero, () => daemon.WhenAwake(Gather));
    }

    private enum Phase
    {
        Operational,
        Gather,
        Commit,
    }

    // The last ring that this node has finished.
    public Ring Ring { get; private set; }

    public Moment EnteredAt { get; private set; }

    public bool IsOperational => _phase == Phase.Operational;

    public Counters Counters { get; private set; } = new();

    // When the last token came that was no copy, by the node's clock.
    public TimeSpan FreshTokenAt { get; private set; }

    // When the last token or copy came.
    public Moment CountedTokenAt { get; private set; }

    private NodeSet Self => NodeSet.Of(_node.Id);

    private Cluster Cluster => _node.Cluster;

    // canBeLost: a new ring sometimes loses the message, as in corosync before 3.1.6.
    public void Send(Action<Daemon> message, bool canBeLost = false)
    {
        _outbox.Add((message, canBeLost));
        if (!_hasAsked)
        {
            _hasAsked = true;
            Cluster.Network.Send(new ReleaseToken(_node.Id, Ring), Ring.Members.Lowest);
        }
    }

    public void ClearStatistics() => (Counters, FreshTokenAt) = (new Counters(), default);

    // A daemon that is shut down cleanly gives itself up, so that the others need not wait.
    public void SayGoodbye() =>
        Cluster.Network.Broadcast(new Join(_node.Id, _node.RingSequence, _known, _failed + Self), _known - Self);

    public void Receive(Packet packet)
    {
        switch (packet)
        {
            case Token token:
                Receive(token);
                break;
            case Join join:
                Receive(join);
                break;
            case MergeDetect when _phase != Phase.Commit && !_known.Has(packet.Sender):
                _known += NodeSet.Of(packet.Sender);
                Gather();
                break;
            case ReleaseToken release when IsOperational && release.Ring == Ring:
                _idleRounds = 0;
                if (_wasHeld)
                {
                    // Each further request causes a copy. So does the timer of the hold, if this token does not come
                    // back.
                    PassToken();
                }

                break;
            default:
                break;
        }
    }

    private void Receive(Token token)
    {
        Ring ring = token.Ring;
        int round = token.Hop / ring.Members.Count;
        Counters.Tokens += round < CommitRounds ? 0u : 1;
        CountedTokenAt = Scheduler.Now;
        if (_phase == Phase.Gather && round == 0 && ring.Members == _known - _failed
            && ring.Sequence > _node.RingSequence)
        {
            Commit(ring);
        }
        else if (_phase == Phase.Gather || ring != _token?.Ring || token.Hop < _token.Hop)
        {
            return;
        }

        if (_phase == Phase.Commit && round >= ring.RoundsToFinish)
        {
            Enter(ring);
        }

        bool isIdle = IsOperational && Work(token);
        FreshTokenAt = round < CommitRounds ? FreshTokenAt : _node.Machine.Awake;
        _token = new Token(_node.Id, ring, token.Hop + 1, ring.Messages.Count);
        (_isHeld, _wasHeld, _hasAsked) = (true, isIdle, false);
        _hold.Stop();
        _tokenLost.Set(_node.Timing.Token);
        _retransmit.Set(_node.Timing.Retransmit);
        if (isIdle)
        {
            TimeSpan hold = _node.Timing.Hold;
            _hold.Set(_synchronisedAt - Scheduler.Now is { } sync && sync < hold ? sync : hold);
        }
        else
        {
            PassToken();
        }
    }

    // Delivers the ring's messages, and adds this node's. Returns whether this node holds the token now.
    private bool Work(Token token)
    {
        Deliver(token.Messages);
        if (_synchronisedAt <= Scheduler.Now && Ring.Entered == Ring.Members)
        {
            _synchronisedAt = null;
            Ring.Messages.Add(_daemon.EndOfSynchronisation());
        }

        while (!_daemon.IsSynchronising && _outbox.Count > 0)
        {
            Ring.Messages.Add(_outbox[0].Deliver);
            _outbox.RemoveAt(0);
            Cluster.Note(Occasion.MessageSent, _node);
        }

        Deliver(Ring.Messages.Count);
        _idleRounds = Ring.Messages.Count == _token!.Messages ? _idleRounds + 1 : 0;
        return _node.Id == Ring.Members.Lowest && _idleRounds >= IdleRounds;
    }

    private void Deliver(int messages)
    {
        while (_delivered < messages)
        {
            Ring.Messages[_delivered++](_daemon);
        }
    }

    private void PassToken()
    {
        Ring ring = _token!.Ring;
        if (_isHeld)
        {
            _isHeld = false;
            ring.NotePassed(_node);
        }

        TimeSpan delay = IsOperational ? TimeSpan.Zero : ring.TimeToCommit / (ring.RoundsToFinish * ring.Members.Count);
        Cluster.Network.Send(_token, ring.Members.After(_node.Id), delay);
    }

    private void Retransmit()
    {
        PassToken();
        _retransmit.Set(_node.Timing.Retransmit);
    }

    private void Gather()
    {
        if (IsOperational)
        {
            Cluster.Note(Occasion.NodeGathers, _node);
        }

        (_phase, _agreeing, _isHeld) = (Phase.Gather, default, false);
        _wasHeld = false;
        Counters.Gathers++;
        _tokenLost.Stop();
        _retransmit.Stop();
        _hold.Stop();
        _consensus.Set(_node.Timing.Consensus);
        SendJoin();
    }

    private void SendJoin()
    {
        Cluster.Network.Broadcast(new Join(_node.Id, _node.RingSequence, _known, _failed), _node.Configuration.All);
        _join.Set(JoinInterval);
    }

    private void Receive(Join join)
    {
        bool isOfNoConcern = _phase switch
        {
            Phase.Operational => join.Failed.Has(_node.Id)
                || (Ring.Members.Has(join.Sender) && join.Sequence < Ring.Sequence),
            Phase.Commit => !_token!.Ring.Members.Has(join.Sender) || join.Sequence < _token.Ring.Sequence,
            _ => false,
        };
        if (isOfNoConcern)
        {
            return;
        }

        _highestHeard = Math.Max(_highestHeard, join.Sequence);
        if (_phase == Phase.Gather && join.Known == _known && join.Failed == _failed)
        {
            _agreeing += NodeSet.Of(join.Sender);
            Propose();
        }
        else if (_phase != Phase.Gather
            || !(_failed.Has(join.Sender) || (_known.HasAll(join.Known) && _failed.HasAll(join.Failed))))
        {
            // A stranger's word does not count against a member of this node's ring.
            (NodeSet known, NodeSet failed) = (_known, _failed);
            _known += join.Known;
            _failed += join.Failed.Has(_node.Id) ? NodeSet.Of(join.Sender)
                : Ring.Members.Has(join.Sender) ? join.Failed : join.Failed - Ring.Members;
            if (_phase != Phase.Gather || (known, failed) != (_known, _failed))
            {
                Gather();
            }
        }
    }

    private void GiveUpSilentNodes()
    {
        // If all have agreed, the proposal has not come, and they begin again.
        _failed = _agreeing.HasAll(_known - _failed) ? default : _failed + (_known - _agreeing - Self);
        Gather();
    }

    private void Propose()
    {
        NodeSet members = _known - _failed;
        if (_agreeing.HasAll(members) && members.Lowest == _node.Id)
        {
            Receive(new Token(_node.Id, new Ring(Math.Max(_highestHeard, _node.RingSequence) + 4, members), 0, 0));
        }
    }

    private void Commit(Ring ring)
    {
        (_phase, _node.RingSequence) = (Phase.Commit, ring.Sequence);
        (ring.Origins[_node.Id], ring.CommittedAt) = ((Ring, _delivered), Scheduler.Now);
        Counters.Commits++;
        _join.Stop();
        _consensus.Stop();
        Cluster.Note(Occasion.NodeCommits, _node);
    }

    private void Enter(Ring ring)
    {
        Ring before = Ring;
        NodeSet stayed = NodeSet.Of(ring.Origins.Keys.Where(node => ring.Origins[node].Ring == before));
        Deliver(ring.Origins.Values.Where(origin => origin.Ring == before).Max(static origin => origin.Delivered));
        (Ring, _phase, _known, _failed) = (ring, Phase.Operational, ring.Members, default);
        EnteredAt = Scheduler.Now;
        _delivered = _idleRounds = 0;
        Counters.Rings++;
        _outbox.RemoveAll(message => message.CanBeLost && Cluster.LosesMessages && Chance.OneIn(2));
        _synchronisedAt = null;
        if (_node.Id == ring.Members.Lowest)
        {
            Story.Tell($"{ring} is formed");
            Cluster.Rings.Add(ring);
            _synchronisedAt = Scheduler.Now + _daemon.Votes.TimeToSynchronise(before.Members - stayed);
            _merge.Set(Chance.UpTo(MergeInterval));
        }

        ring.Entered += Self;
        _node.JudgeRing();
        _daemon.BeginSynchronisation(joined: ring.Members - stayed, left: before.Members - stayed);
        Cluster.Note(Occasion.RingEntered, _node);
    }

    private void LookForOthers()
    {
        if (IsOperational && _node.Id == Ring.Members.Lowest && !Ring.Members.HasAll(_node.Configuration.All))
        {
            Cluster.Network.Broadcast(new MergeDetect(_node.Id), _node.Configuration.All - Ring.Members);
            _merge.Set(MergeInterval);
        }
    }
}

// stats.srp: orf_token_rx, gather_entered, commit_entered and operational_entered.
internal sealed class Counters
{
    public ulong Tokens { get; set; }

    public ulong Gathers { get; set; }

    public ulong Commits { get; set; }

    public ulong Rings { get; set; }
}
