using System.Diagnostics;
using System.Globalization;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Cpg;

/// <summary>
/// Three nodes under random faults. On each a member of either library sends all the time, others join, leave and die.
/// No two members disagree on the order, and only a ring that breaks loses messages.
/// </summary>
/// <remarks>QUORUM_LONG=N makes N times as many faults. QUORUM_SEED repeats a run.</remarks>
[TestFixture(ClusterIpc.SharedMemory)]
[TestFixture(ClusterIpc.Socket)]
[NotWith(Surroundings.Bullseye, "Groups need corosync 3.1.6.")]
public sealed class CpgFaultTests(ClusterIpc ipc) : CorosyncFixture
{
    private const int Faults = 6;
    private const int MostMembers = 14;
    private const string Group = "faults";

    private readonly List<CpgTalker> _talkers = [];
    private readonly List<(CorosyncNode Node, int Daemon, NodeProcess Process, Task<string?> Joined)> _processes = [];
    private readonly MonitorTimeline _timeline = new();
    private Random _random = null!;
    private CorosyncCluster _cluster = null!;
    private readonly HashSet<string> _strays = new(StringComparer.Ordinal);
    private CpgHistory[] _judged = [];
    private uint _named;
    private long _messages;

    [Test]
    public async Task Random_faults_leave_one_order_and_lose_nothing()
    {
        Requirement.Check(NativeCpg.IsAvailable ? null : "There is no libcpg.so.4 (libcpg4).", Assert.Ignore, Assert.Fail);
        int seed = Rounds.Seed;
        _random = new Random(seed);
        int faults = Faults * Rounds.Factor;
        Stopwatch watch = Stopwatch.StartNew();
        await using CorosyncCluster cluster = _cluster = await CorosyncCluster.StartAsync(new() { Nodes = 3, Ipc = ipc });
        MonitorFaults injector = new(cluster, _timeline, new Random(seed));
        int fault = 0;
        try
        {
            await AgreeAsync();
            while (fault < faults)
            {
                await ChangeMembersAsync();
                await injector.InjectAsync(++fault);
                await ChangeMembersAsync();
                if (fault % 3 == 0)
                {
                    await injector.RepairAsync();
                    await AgreeAsync();
                }
            }
        }
        catch (Exception)
        {
            string last = _timeline.Render(DateTimeOffset.UtcNow.AddSeconds(-150), DateTimeOffset.MaxValue);
            string folder = Directory.CreateTempSubdirectory("quorum-cpg-").FullName;
            foreach (CpgHistory history in _judged)
            {
                await File.WriteAllLinesAsync(
                    Path.Combine(folder, $"{history.Name}-node{history.Node}"), history.Lines);
            }

            await TestContext.Out.WriteLineAsync($"{last}\nWhat each member was told is in {folder}.");
            throw;
        }
        finally
        {
            _talkers.ForEach(static talker => talker.End(leave: false));
            while (_processes.Count > 0)
            {
                await KillProcessAsync(0);
            }

            string run = string.Create(
                CultureInfo.InvariantCulture, $"QUORUM_SEED={seed}, {fault} faults, {watch.Elapsed.TotalSeconds:F0} s");
            await TestContext.Out.WriteLineAsync(
                $"{run}, {_named} members, {_messages} messages told. Cut in two by a ring: {_strays.Count}");
        }

        await Task.WhenAll(_talkers.Select(static talker => Wait.ForAsync(talker.Running)));
        Wait.Until(() => !FilesOf(cluster.Nodes.Select(static node => node.Pid)).Any(), "the end of files in /dev/shm");
    }

    private async Task ChangeMembersAsync()
    {
        CorosyncNode node = _cluster.Node(_random.Next(1, 4));
        switch (_random.Next(5))
        {
            case 0 or 1 when _talkers.Count < MostMembers:
                AddManaged(node);
                break;
            case 2:
                CpgTalker talker = _talkers[_random.Next(_talkers.Count)];
                bool leaves = _random.Next(2) == 0;
                _timeline.Add(talker.Node.Id, $"{talker.History.Name} {(leaves ? "leaves" : "ends")}");
                talker.End(leaves);
                break;
            case 3 when _processes.Count < 2:
                _timeline.Add(node.Id, "a process starts");
                string peer = Path.Combine(AppContext.BaseDirectory, "Quorum.Managed.TestPeer.dll");
                NodeProcess process = node.Start("dotnet", peer, "member", Group);
                _processes.Add((node, node.Pid, process, process.ReadLineAsync(Patience)));
                break;
            case 4 when _processes.Count > 0:
                await KillProcessAsync(0);
                break;
        }
    }

    // All nodes are together again. All members agree on who is there and on what happened since the last time.
    private async Task AgreeAsync()
    {
        List<CpgTalker> over = [];
        foreach (CpgTalker talker in _talkers.ToArray())
        {
            bool lostDaemon = talker.Daemon != talker.Node.Pid;
            if (lostDaemon || talker.IsEnding || talker.Running.IsCompleted)
            {
                _ = await Task.WhenAny(Wait.ForAsync(talker.Running, $"the end of {talker.History.Name}"));
                Assert.That(talker.Running.IsCompleted);
                Assert.That(
                    lostDaemon || talker.Running.IsCompletedSuccessfully,
                    $"{talker.History.Name} ({talker.History.Id}) ended: {talker.Running.Exception}");
                over.Add(talker);
                _ = _talkers.Remove(talker);
            }
        }

        await AgreeOnProcessesAsync();
        foreach (CorosyncNode node in _cluster.Nodes)
        {
            // libcpg joins with the process id, so there is one such member a node.
            if (!_talkers.Exists(talker => talker.Node == node && talker.History.Name[0] == 'n'))
            {
                Add(node, 'n', (uint)Environment.ProcessId, () => new NativeMember(node.Network, Group));
            }

            if (!_talkers.Exists(talker => talker.Node == node && talker.History.Name[0] == 'm'))
            {
                AddManaged(node);
            }
        }

        int count = _talkers.Count + _processes.Count;
        await Wait.UntilAsync(() => _talkers.TrueForAll(talker => talker.Members == count), $"{count} members");
        string last = _talkers[0].NextMessage;
        await Wait.UntilAsync(() => _talkers.TrueForAll(talker => talker.Has(last)), last);
        _judged = [.. _talkers.Concat(over).Select(static talker => talker.History)];
        _talkers.ForEach(talker => talker.Tell(last));
        over.ForEach(static talker => talker.Tell(null));
        for (int i = 0; i < _judged.Length; i++)
        {
            for (int j = 0; j < i; j++)
            {
                CpgHistory.Compare(_judged[i], _judged[j], live: i < _talkers.Count, _strays);
            }
        }

        _messages += _judged.Sum(static history => history.Messages);
        Array.ForEach(_judged, static history => history.Forget());
        RemoveFilesOfTheDead();
    }

    private async Task AgreeOnProcessesAsync()
    {
        for (int i = _processes.Count - 1; i >= 0; i--)
        {
            (CorosyncNode node, int daemon, NodeProcess process, Task<string?> joined) = _processes[i];
            if (daemon != node.Pid)
            {
                await KillProcessAsync(i);
            }
            else
            {
                Assert.That(await joined, Is.EqualTo("joined"), process.Error);
                Assert.That(process.HasExited, Is.False, process.Error);
            }
        }
    }

    private async Task KillProcessAsync(int index)
    {
        NodeProcess process = _processes[index].Process;
        _timeline.Add(_processes[index].Node.Id, $"process {process.Pid} is killed");
        _processes.RemoveAt(index);
        await process.DisposeAsync();
    }

    private void AddManaged(CorosyncNode node)
    {
        uint process = 10_000_000 + _named;
        Add(node, 'm', process, () => new ManagedMember(
            node.Network, Group, new() { ProcessId = process, ConnectTimeout = Wait.Bound }));
    }

    private void Add(CorosyncNode node, char kind, uint process, Func<CpgTranscript> join)
    {
        string name = string.Create(CultureInfo.InvariantCulture, $"{kind}{++_named}");
        _timeline.Add(node.Id, $"{name} joins");
        _talkers.Add(new CpgTalker(node, name, process, join, _random.Next()));
    }

    // A killed daemon leaves its connections' files, 3 MB for each.
    private void RemoveFilesOfTheDead()
    {
        foreach (string path in FilesOf(_cluster.DaemonPids.Except(_cluster.Nodes.Select(static node => node.Pid))))
        {
            Directory.Delete(path, recursive: true);
        }
    }

    private static IEnumerable<string> FilesOf(IEnumerable<int> daemons) => daemons.SelectMany(static daemon =>
        Directory.EnumerateDirectories("/dev/shm", string.Create(CultureInfo.InvariantCulture, $"qb-{daemon}-*")));
}
