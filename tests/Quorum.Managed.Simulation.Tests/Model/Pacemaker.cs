using System.Globalization;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Simulation.Tests;

// Pacemaker with one resource ocf:quorum:leader, and fencing that works: docs/pacemaker.md. It decides in one place
// what the real one decides on a node of the quorate side.
internal sealed class Pacemaker(World world)
{
    public const string Controllers = "crmd\0";

    public static readonly string Key = ElectionGroups.NamedByPacemaker(UserProcess.ElectionName);

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    // An election looks for Pacemaker this often.
    private static readonly TimeSpan TimeToNotice = TimeSpan.FromSeconds(5);

    private readonly Dictionary<Daemon, Moment> _started = [];
    private readonly string _hung = Chance.Of("", " hung=fence", " hung=ignore");
    private Daemon? _chosen;
    private ulong _token;
    private Moment _chosenAt;
    private Moment? _stoppingSince;
    private Moment? _fenceAt;
    private Moment? _garbledUntil;
    private bool _isOff;
    private bool _hasLeft;
    private bool _hasSeenElection;

    public bool HasStarted { get; private set; }

    // False for an agent before version 0.11.
    public bool HasTokenForEachTerm { get; } = !Chance.OneIn(3);

    // In maintenance mode it fences nobody.
    public bool IsInMaintenance { get; set; }

    public static bool Names(Daemon daemon, ulong token) =>
        daemon.Keys.TryGetValue(Key, out CmapValue key) && key.TryGetText(out string? text)
        && text.Split(' ', '=') is ["version", "1", "token", string first, "since", ..]
        && ulong.TryParse(first, CultureInfo.InvariantCulture, out ulong start)
        && (start == token || (start < token && text.Contains("uptime", StringComparison.Ordinal)));

    // Null unless this daemon has it among its groups.
    public Moment? RunsSince(Daemon daemon) =>
        _started.TryGetValue(daemon, out Moment since) && daemon.Groups.MembersOf(Controllers).Length > 0
            ? Moment.Later(since, daemon.Totem.Ring.LastGapAt(daemon.Node.Timing))
            : null;

    // Somebody writes the key by hand on a node that is not chosen. Returns what deletes it.
    public Action? TryForge(Node node)
    {
        if (node.Daemon is not { } daemon || daemon == _chosen)
        {
            return null;
        }

        daemon.SetKey(Key, $"version=1 token={_token + 1} since=1");
        return () => daemon.SetKey(Key, null);
    }

    // Whether this process is to lead, and need not wait for an election or for a stall to be judged.
    public bool IsServedBy(UserProcess process) =>
        _chosen is { HasStalled: false, Votes.IsQuorate: true } chosen && chosen == process.Node.Daemon
        && process.FollowsPacemaker && process.Machine.Suspended == TimeSpan.Zero && !_hasSeenElection;

    // Whether no process follows Pacemaker on the node that it has chosen.
    public bool LacksFollower => _chosen is { } chosen
        && !world.Processes.Exists(process => process.FollowsPacemaker && process.Node == chosen.Node);

    public bool HasGarbled(Node node) =>
        _garbledUntil > Scheduler.Now && _stoppingSince is null && _chosen?.Node == node;

    // pcs resource move. Returns whether the resource ran.
    public bool TryMove()
    {
        if (_chosen is not { Runs: true } chosen || _stoppingSince is not null)
        {
            return false;
        }

        Story.Tell($"Pacemaker stops the resource on {chosen.Node}");
        _stoppingSince = Scheduler.Now;
        chosen.SetKey(Key, null);
        return true;
    }

    // Stops the resource, and then Pacemaker on all nodes. Returns what starts it again.
    public Action? TryStop(TimeSpan time)
    {
        if (_isOff || !TryMove())
        {
            return null;
        }

        _isOff = true;
        world.Cluster.Disturb(time + TimeToNotice);
        return () => _isOff = false;
    }

    // Writes a key that this version cannot read. The resource is moved after that time.
    public bool TryGarble(TimeSpan time)
    {
        if (_chosen is not { Runs: true } chosen || _stoppingSince is not null)
        {
            return false;
        }

        string key = Chance.Of(
            "version=2 token=9 since=1", "token=9 since=1", "version=1 since=1", "version=1 token=9 since=x",
            "version=1 token=9 since=999999999999999", "version=1 token=-9 since=1", "");
        chosen.SetKey(Key, key.Replace("9 ", $"{Strangers.MadeUpToken} ", StringComparison.Ordinal));
        _garbledUntil = Scheduler.Now + time;
        world.Cluster.Disturb(time);
        return true;
    }

    public void Run()
    {
        if (_isOff && _chosen is null)
        {
            Leave();
            Scheduler.After(Interval, Run);
            return;
        }

        Daemon[] daemons = [.. world.Cluster.Daemons.Where(static daemon => daemon.IsSteady)];
        foreach (Daemon daemon in daemons.Where(daemon => _started.TryAdd(daemon, Scheduler.Now)))
        {
            daemon.Groups.Join(new GroupMember(Controllers, daemon.Node.Id, 1));
            world.Cluster.Disturb(HasStarted && !_hasLeft ? TimeSpan.Zero : TimeToNotice);
            (HasStarted, _hasLeft) = (true, false);
        }

        _hasSeenElection |= world.Processes.Exists(static process => process.ElectionClient.Candidate is not null);
        Daemon[] quorate = [.. daemons.Where(static daemon => daemon.Votes.IsQuorate)];
        if (IsInMaintenance)
        {
            world.Cluster.Disturb();
        }
        else if (_chosen is { } chosen)
        {
            Follow(chosen, quorate);
        }
        else if (quorate.Length > 0)
        {
            Choose(Chance.Of(quorate));
        }

        Scheduler.After(Interval, Run);
    }

    private void Leave()
    {
        foreach (Daemon daemon in world.Cluster.Daemons.Where(daemon => _started.Remove(daemon)))
        {
            daemon.Groups.Leave(new GroupMember(Controllers, daemon.Node.Id, 1), CpgReason.Leave);
        }

        _hasLeft = true;
    }

    private void Choose(Daemon daemon)
    {
        DateTimeOffset now = Machine.TrueWallClock;

        // Terms take ten tokens a second, by a clock that can be fast.
        ulong used = HasTokenForEachTerm ? _token + (ulong)((Scheduler.Now - _chosenAt).TotalSeconds * 11) + 1 : _token;
        _token = Math.Max((ulong)now.ToUnixTimeMilliseconds(), Math.Max(used, world.HighestStoredToken) + 1);
        _chosenAt = Scheduler.Now;
        string uptime = HasTokenForEachTerm ? $" uptime={(long)(daemon.Node.Machine.Uptime.TotalSeconds * 100)}" : "";
        (_chosen, _stoppingSince, _fenceAt, _garbledUntil) = (daemon, null, null, null);
        Story.Tell($"Pacemaker chooses {daemon.Node}");
        daemon.SetKey(Key, $"version=1 token={_token} since={now.ToUnixTimeSeconds()}{_hung}{uptime}");
        world.Cluster.Disturb();
    }

    private void Follow(Daemon chosen, Daemon[] quorate)
    {
        Node node = chosen.Node;
        if (node.Daemon != chosen || quorate.Any(daemon => !daemon.Totem.Ring.Members.Has(node.Id))
            || Scheduler.Now - _stoppingSince > Grace)
        {
            _fenceAt ??= Scheduler.Now + Chance.Seconds(0.2, 3);
        }

        if (_fenceAt <= Scheduler.Now)
        {
            Story.Tell($"Pacemaker fences {node}");
            Scheduler.After(Chance.Seconds(1, 5), world.PowerOff(node));
            _chosen = null;
        }
        else if (_fenceAt is null && _stoppingSince is not null && chosen.IsSteady
            && !chosen.Groups.Local.Any(static member => member.Group == Key))
        {
            _chosen = null;
        }
        else if (world.HighestStoredToken > Math.Max(_token, world.Checker.LastToken) || _garbledUntil < Scheduler.Now)
        {
            // The administrator sets the parameter "above", as the library's error says.
            TryMove();
        }
        else if (chosen.Runs && Chance.OneIn(40))
        {
            // corosync also reports a value that is set again.
            chosen.Each<CmapSession>(static session => session.TellChange(Key));
        }

        if (_stoppingSince is not null || _fenceAt is not null)
        {
            world.Cluster.Disturb();
        }
    }
}
