using Quorum.Managed.Protocol;

namespace Quorum.Managed.Simulation.Tests;

// One run of corosync on a node: its services, its clients, and what a stall does to them.
internal sealed class Daemon
{
    // More packets do not fit into the sockets of a daemon that is stalled.
    private const int MostWaiting = 30;

    private const string FirstName = "nodelist.node.0.name";

    private static readonly TimeSpan AgeInterval = TimeSpan.FromSeconds(1.5);

    // A monitor takes a refusal of cmap, or an error while it connects, for a lasting one. A lease reads the
    // configuration again every 10 s, and for 5 s such a reading gets the last refusal.
    private static readonly TimeSpan TimeToForgetRefusal = TimeSpan.FromSeconds(15);

    private readonly List<Packet> _waitingPackets = [];
    private readonly List<Action> _waitingTimers = [];
    private readonly Alarm _ageAlarm;
    private ulong _age;
    private Moment _synchronisesSince;
    private Moment _ageWrittenAt = Scheduler.Now;
    private (DateTimeOffset End, TimeSpan Length)? _recordedStall;
    private bool _isStalled;
    private bool _isSuspended;
    private bool _hasEnded;

    public Daemon(Node node)
    {
        Node = node;
        Keys = node.Configuration.KeysOf(node.Id);
        Totem = new Totem(this, node);
        Votes = new VoteQuorum(this);
        Groups = new Groups(this);
        _ageAlarm = new Alarm(this, WriteAge);
        _ageAlarm.Set(AgeInterval);
        Rename();
    }

    public Node Node { get; }

    public Moment StartedAt { get; } = Scheduler.Now;

    public Totem Totem { get; }

    public VoteQuorum Votes { get; }

    public Groups Groups { get; }

    // The configuration map of cmap.
    public Dictionary<string, CmapValue> Keys { get; }

    // Whether it has refused its last reload.
    public bool HasRefused => !Keys.ContainsKey(Configuration.OwnPosition);

    // The node list and the quorum section, as one text.
    public string AcceptedFile =>
        string.Join(' ', Keys.Where(static key => IsOfFile(key.Key)).Select(static key => $"{key}")
            .Order(StringComparer.Ordinal));

    public List<Session> Sessions { get; } = [];

    // The daemons that are in its ring, with itself.
    public IEnumerable<Daemon> RingMates => Node.Cluster.Daemons.Where(daemon => daemon.Totem.Ring == Totem.Ring);

    public bool IsSteady => Runs && IsListening && !IsSynchronising && Totem.IsOperational;

    public bool Runs => !_isStalled && !_hasEnded;

    // A daemon that starts, or is shut down, lets no client in.
    public bool IsListening { get; private set; }

    // From a new ring until its services have synchronised. Requests are held back meanwhile.
    public bool IsSynchronising { get; private set; }

    // All members of its ring are steady in that ring.
    public bool HasSettled
    {
        get
        {
            foreach (Node node in Node.Cluster.Nodes)
            {
                if (Totem.Ring.Members.Has(node.Id)
                    && (node.Daemon is not { IsSteady: true } mate || mate.Totem.Ring != Totem.Ring))
                {
                    return false;
                }
            }

            return true;
        }
    }

    public List<Trouble> Troubles { get; } = [];

    // The end of the last trouble after which a client may pause before it connects again.
    public Moment TroubledUntil { get; set; } = new(-TimeSpan.TicksPerHour);

    // Until when a monitor can take cmap for lost, and when this daemon last reported its quorum.
    public Moment? CmapRefusedUntil { get; private set; }

    public Moment ReportedAt { get; set; }

    public bool HasStalled => LastStall is not null;

    public Moment? ClearedAt { get; private set; }

    // Whether the record of its last stall was cleared.
    public bool HasForgottenStall { get; private set; }

    // The last one that it records.
    public (Moment WokeAt, TimeSpan Length)? LastStall { get; private set; }

    // Whether it went on holding back its answers after that stall.
    public bool WokeSynchronising { get; private set; }

    // The end of its last stall or synchronisation.
    public Moment ServesSince { get; private set; }

    public Moment KeySetAt { get; private set; }

    public Moment RenamedAt { get; private set; }

    public TimeSpan UntilNextAge => Moment.Later(_ageWrittenAt + AgeInterval, Scheduler.Now) - Scheduler.Now;

    // The ring that this daemon was in when it woke from a stall in which the others had excluded it, and since when.
    // IsRecorded is false after a suspension of the machine.
    public (Ring Ring, Moment WokeAt, bool IsRecorded)? Outdated { get; private set; }

    // In that stall, or since the last question before it.
    public bool WasClockSetInStall { get; private set; }

    public void WhenAwake(Action action)
    {
        if (Runs)
        {
            action();
        }
        else
        {
            _waitingTimers.Add(action);
        }
    }

    // Whether a trouble changes what this service does now. session: null for a new connection.
    public bool Has(Symptom symptom, Service service, Session? session)
    {
        foreach (Trouble trouble in Troubles)
        {
            if (trouble.Symptom == symptom && trouble.Affects(service, session))
            {
                trouble.Struck();
                if (symptom >= Symptom.Refuses && service == Service.Cmap)
                {
                    NoteRefusal(Scheduler.Now);
                }

                return true;
            }
        }

        return false;
    }

    // readAt: when a client learns of it.
    public void NoteRefusal(Moment readAt)
    {
        CmapRefusedUntil = Moment.Later(CmapRefusedUntil, readAt + TimeSpan.FromSeconds(5.5));
        TroubledUntil = Moment.Later(TroubledUntil, readAt + TimeToForgetRefusal);
        Node.Cluster.Disturb(readAt + TimeToForgetRefusal - Scheduler.Now);
    }

    public void Receive(Packet packet)
    {
        if (Runs && _waitingPackets.Count == 0)
        {
            Totem.Receive(packet);
        }
        else if (!_isSuspended && _waitingPackets.Count < MostWaiting)
        {
            _waitingPackets.Add(packet);
        }
    }

    public void Kill()
    {
        (_hasEnded, Node.Daemon) = (true, null);
        if (IsSynchronising)
        {
            Node.Falter(default);
        }

        Array.ForEach([.. Sessions], static session => session.End());
    }

    // Its clients see the end some time before the other nodes do.
    public void ShutDown()
    {
        IsListening = false;
        Array.ForEach([.. Sessions], static session => session.End());
        Scheduler.After(Chance.Milliseconds(67, 212), () => WhenAwake(() =>
        {
            Totem.SayGoodbye();
            Kill();
        }));
    }

    // isSuspended: the whole machine sleeps, so that the daemon's clock stands still too.
    public void Stall(TimeSpan time, bool isSuspended = false)
    {
        (_isStalled, _isSuspended) = (true, isSuspended);
        Node.Falter(time);
        Scheduler.After(time, () => Wake(time));
    }

    // corosync-cfgtool -R: each member of the ring reads its own file.
    public void ReloadAll() => Totem.Send(static member => member.Reload());

    // protocol-docs/cmap.md, "A refused reload".
    public void Reload()
    {
        bool isRefused = Node.RefusedFile is not null;
        Dictionary<string, CmapValue> keys = (Node.RefusedFile ?? Node.File).KeysOf(Node.Id);
        Story.Tell($"{Node} {(isRefused ? "refuses" : "accepts")} a file with {(Node.RefusedFile ?? Node.File).All}");
        foreach (string key in Keys.Keys.Where(IsOfFile).Except(keys.Keys).Append(Configuration.OwnPosition).ToArray())
        {
            Keys.Remove(key);
            Each<CmapSession>(session => session.TellChange(key));
        }

        Keys["config.reload_status"] = CmapValue.Of((uint)(isRefused ? CorosyncError.InvalidParam : CorosyncError.Ok));
        Node.Cluster.Disturb();
        if (isRefused)
        {
            Node.RefusedAt = Scheduler.Now;
            Node.JudgeRing();
            return;
        }

        foreach ((string key, CmapValue value) in keys)
        {
            Keys[key] = value;
        }

        Node.TakeFile();
        Rename();

        // What a reload does to the expected votes is measured only without options.
        if (Node.Configuration is { Option: VoteOption.None, Lack: Lack.None })
        {
            Votes.Reload();
        }

        Node.JudgeRing();
    }

    private static bool IsOfFile(string key) => key.Split('.')[0] is "nodelist" or "quorum";

    // The first node gets the name that corosync.conf has now.
    public void Rename()
    {
        if (Keys.ContainsKey(FirstName))
        {
            RenamedAt = Scheduler.Now;
            SetKey(FirstName, Node.Cluster.FirstName);
        }
    }

    // Null deletes the key.
    public void SetKey(string key, string? text)
    {
        KeySetAt = Scheduler.Now;
        Keys.Remove(key);
        if (text is not null)
        {
            Keys[key] = CmapValue.Of(text);
        }

        Each<CmapSession>(session => session.TellChange(key));
    }

    // corosync-cmapctl -C totem, or -C all: protocol-docs/daemon-behaviour.md, "The token's counters".
    public void ClearStatistics(bool all)
    {
        Totem.ClearStatistics();
        (_age, ClearedAt) = (0, Scheduler.Now);
        if (all)
        {
            (_recordedStall, HasForgottenStall) = (null, HasStalled);
        }
    }

    // knet has keys for each node of the accepted list.
    public IEnumerable<string> KnetKeys =>
        Node.Configuration.All.Ids.Select(static id => $"stats.knet.node{id}.link0.enabled");

    public CmapValue? Statistic(string key) => key switch
    {
        "stats.srp.orf_token_rx" => CmapValue.Of(Totem.Counters.Tokens),
        "stats.srp.gather_entered" => CmapValue.Of(Totem.Counters.Gathers),
        "stats.srp.commit_entered" => CmapValue.Of(Totem.Counters.Commits),
        "stats.srp.operational_entered" => CmapValue.Of(Totem.Counters.Rings),
        "stats.srp.time_since_token_last_received" => CmapValue.Of(_age),
        "stats.schedmiss.0.timestamp" when _recordedStall is { } stall =>
            CmapValue.Of((ulong)stall.End.ToUnixTimeMilliseconds()),
        "stats.schedmiss.0.delay" when _recordedStall is { } stall =>
            CmapValue.FromBytes(CmapValueType.F32, BitConverter.GetBytes((float)stall.Length.TotalMilliseconds)),
        _ => KnetKeys.Contains(key, StringComparer.Ordinal) ? CmapValue.Of(1u) : default(CmapValue?),
    };

    public void BeginSynchronisation(NodeSet joined, NodeSet left)
    {
        Votes.NoteQuorum();
        (_synchronisesSince, IsSynchronising) = (IsSynchronising ? _synchronisesSince : Scheduler.Now, true);
        Node.Cluster.Disturb();
        Groups.NoteLeft(left);
        Votes.RingEntered(joined, left);
    }

    // The message with which the lowest node of a ring ends the synchronisation on all.
    public Action<Daemon> EndOfSynchronisation()
    {
        GroupMember[] processes = [.. RingMates.SelectMany(static member => member.Groups.Local)];
        bool wasAnyQuorate = RingMates.Any(static member => member.Votes.IsQuorate);
        int? expected = RingMates.FirstOrDefault(static member => member.Votes.WasQuorate)?.Votes.Expected;
        return daemon => daemon.EndSynchronisation(processes, wasAnyQuorate, expected);
    }

    public void Each<T>(Action<T> action)
        where T : Session => Array.ForEach([.. Sessions.OfType<T>()], action);

    private void EndSynchronisation(GroupMember[] processes, bool wasAnyQuorate, int? expectedByQuorate)
    {
        IsListening |= Votes.Ring is null;
        if (Scheduler.Now - _synchronisesSince > TimeSpan.FromSeconds(0.4))
        {
            Story.Tell($"{Node} has held its answers for {Story.Of(Scheduler.Now - _synchronisesSince)}");
            Node.Falter(default);
        }

        (IsSynchronising, ServesSince) = (false, Scheduler.Now);
        Node.Cluster.Disturb();
        Groups.Synchronise(processes);
        Votes.Synchronise(wasAnyQuorate, expectedByQuorate);
        Each<Session>(static session => session.Serve());
    }

    private void Wake(TimeSpan stall)
    {
        if (_hasEnded)
        {
            return;
        }

        // It first answers the clients that have waited. Its record of the stall, and its packets, come after that.
        TimeSpan busy = Chance.Milliseconds(0, Chance.Of(5, 89));
        TimeSpan token = Node.Timing.Token;
        if (!_isSuspended && !Node.Cluster.Configuration.IsOld && stall > token * Chance.Between(0.47, 0.8))
        {
            (LastStall, HasForgottenStall, WokeSynchronising) = ((Scheduler.Now, stall), false, IsSynchronising);
            Scheduler.After(busy, () => _recordedStall = (Node.Machine.WallClock, stall));
        }

        Ring own = Totem.Ring;
        if (stall > token + Node.Timing.Consensus && Node.Cluster.Rings.Exists(ring =>
            ring.Sequence > own.Sequence && !ring.Members.Has(Node.Id) && own.Members - ring.Members != own.Members))
        {
            Outdated = (own, Scheduler.Now, !_isSuspended);
            WasClockSetInStall = Node.Machine.WallClockSetAt > Scheduler.Now - stall - TimeSpan.FromSeconds(0.6);
        }

        // Mostly the timers run first. Otherwise a token that has waited counts as new.
        Action[] timers = [.. _waitingTimers];
        _waitingTimers.Clear();
        _isStalled = _isSuspended = false;
        ServesSince = Scheduler.Now;
        if (Chance.OneIn(2))
        {
            Each<Session>(static session => session.Serve());
        }

        if (Chance.OneIn(5))
        {
            TakeWaitingPackets();
        }

        Array.ForEach(timers, static ring => ring());
        Scheduler.After(busy, () => WhenAwake(TakeWaitingPackets));
        Each<Session>(static session => session.Serve());
    }

    private void TakeWaitingPackets()
    {
        Packet[] packets = [.. _waitingPackets];
        _waitingPackets.Clear();
        Array.ForEach(packets, Totem.Receive);
    }

    private void WriteAge()
    {
        _age = (ulong)(Node.Machine.Awake - Totem.FreshTokenAt).TotalMilliseconds;
        _ageWrittenAt = Scheduler.Now;
        _ageAlarm.Set(AgeInterval + Chance.Milliseconds(0, 2));
    }
}
