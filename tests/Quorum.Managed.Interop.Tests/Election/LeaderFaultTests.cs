using System.Diagnostics;
using System.Globalization;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Election;

/// <summary>
/// Faults of processes, nodes and links, at corosync's own timing, while the elected leader of three nodes writes. There
/// are never two leaders, and tokens only grow.
/// </summary>
/// <remarks>
/// <para>CI plays three kinds of faults. The lane faults/elections plays each kind once, or N times with QUORUM_LONG=N.
/// The following variables make other campaigns of <see cref="Faults_never_make_two_leaders"/>.</para>
/// <para>QUORUM_LEADER_FAULTS is the number of random faults, QUORUM_LEADER_KIND a part of the names of those to take, and
/// QUORUM_SEED repeats a run. Without them there are three faults. QUORUM_LEADER_CLUSTERS is the number of clusters
/// that share the faults and run at once. The run prints for how long nobody wrote; with QUORUM_RECORD=1 it plays the
/// faults of "An elected leader" in tests/results.md, and renews the table there.</para>
/// <para>With QUORUM_LEADER_WHIMS=1 the programs also return, throw, resign and refuse tokens at random, and some start
/// in the middle of a fault. QUORUM_LEADER_TOKEN is the <c>token</c> of corosync.conf, in milliseconds.
/// QUORUM_LEADER_NODES is the size of the cluster. QUORUM_LEADER_DURATIONS has the lease durations that the processes
/// take in turn, such as "15 0 10": seconds, or 0 for the default. QUORUM_LEADER_PEER is the folder of another
/// release's TestPeer, which every second process then runs.</para>
/// </remarks>
[Category(Lane.Leaders)]
[NotWith(Surroundings.Bullseye, "Elections need corosync 3.1.6.")]
public sealed class LeaderFaultTests : CorosyncFixture
{
    private const string RecordSection = "\n## An elected leader\n";

    // A leader writes every 20 ms.
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(0.7);
    private static readonly TimeSpan Steady = TimeSpan.FromSeconds(1);

    // While a node only loses what is sent to it, there may be no leader before the repair.
    private static readonly TimeSpan LongestFault = TimeSpan.FromSeconds(25);

    private readonly SortedDictionary<int, (string Kind, List<double> Seconds)> _pauses = [];

    private static TimeSpan Now => Stopwatch.GetElapsedTime(0);

    private static bool Records => Environment.GetEnvironmentVariable("QUORUM_RECORD") == "1";

    private static bool HasWhims => LeaseSettings.Number("QUORUM_LEADER_WHIMS", 0) == 1;

    // An election keeps its clock in /dev/shm, so each node needs its own. corosync adds 650 ms to the token for each
    // node beyond two.
    private static CorosyncClusterOptions Options => new()
    {
        Nodes = Nodes,
        PrivateSharedMemory = true,
        DefaultTiming = Token == 0,
        Token = Token == 0 ? null : TimeSpan.FromMilliseconds(Token + (650 * (Nodes - 2))),
    };

    private static int Nodes => LeaseSettings.Number("QUORUM_LEADER_NODES", 3);

    private static int Token => LeaseSettings.Number("QUORUM_LEADER_TOKEN", 0);

    [TearDown]
    public void PrintPauses()
    {
        if (_pauses.Count > 0)
        {
            TestContext.Out.WriteLine($"\n{Table()}");
            _pauses.Clear();
        }
    }

    [Test]
    public async Task Faults_never_make_two_leaders()
    {
        int seed = Rounds.Seed;
        int number = LeaseSettings.Number("QUORUM_LEADER_FAULTS", 0);
        int clusters = LeaseSettings.Number("QUORUM_LEADER_CLUSTERS", 1);
        string durations = Environment.GetEnvironmentVariable("QUORUM_LEADER_DURATIONS") ?? "0";
        string kind = Environment.GetEnvironmentVariable("QUORUM_LEADER_KIND") ?? "";
        IEnumerable<LeaderFault> Choose(LeaderFault[] all, Random random)
        {
            LeaderFault[] kinds = Array.FindAll(
                all, one => one.Name.Contains(kind, StringComparison.Ordinal) && (one.IsRecorded || !Records));
            Assert.That(kinds, Is.Not.Empty, "QUORUM_LEADER_KIND names no fault.");
            return number > 0
                ? Shuffle(kinds, random).Take((number + clusters - 1) / clusters)
                : kinds.Where(static one => one.IsInShortRun);
        }

        await Task.WhenAll(Enumerable.Range(0, clusters).Select(
            i => Task.Run(() => PlayAsync(seed + i, durations, HasWhims, Choose))));

        if (Records)
        {
            Record();
        }
    }

    // Whims start processes during partitions, where mixed durations allow two leaders. So each has its own cluster.
    [Test]
    [Category(Lane.Rare), Category(Lane.Elections)]
    public async Task No_kind_of_fault_makes_two_leaders_with_mixed_durations_or_with_whims()
    {
        static IEnumerable<LeaderFault> EachKind(LeaderFault[] all, Random random) =>
            Shuffle(all, random).Take(all.Length * Rounds.Factor);

        // A leader uses the shortest duration. With four values for three nodes, that is not always 4 s.
        await Task.WhenAll(
            PlayAsync(Rounds.Seed, "0 10 12 4", hasWhims: false, EachKind),
            PlayAsync(Rounds.Seed, "0", hasWhims: true, EachKind));
    }

    // A pause of 3 s ends any term. In CI the simulation checks the same on virtual time.
    [Test]
    [Category(Lane.Rare)]
    public async Task Leader_with_a_long_lease_keeps_its_term_while_another_node_is_cut_off()
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(Options);
        using LeaderWrites writes = new(Path.GetTempFileName());
        await using Candidates candidates = new(cluster, writes.Path, null) { Durations = ["600"] };
        candidates.Start(1);
        _ = await WaitForLeaderAsync(writes, Now, Wait.Bound);
        TimeSpan from = Now - Steady;

        await cluster.PartitionAsync("3");
        await cluster.WaitMembersAsync(Enumerable.Range(1, Nodes).Except([3]), quorate: true);
        _ = await WaitForLeaderAsync(writes, Now + Steady, Wait.Bound);

        File.Delete(writes.Path);
        Assert.That(writes.Since(from).DistinctBy(static write => write.Token).Count(), Is.EqualTo(1));
    }

    private async Task PlayAsync(
        int seed, string durations, bool hasWhims, Func<LeaderFault[], Random, IEnumerable<LeaderFault>> choose)
    {
        await using CorosyncCluster cluster = await CorosyncCluster.StartAsync(Options);
        Random random = new(seed);
        using LeaderWrites writes = new(Path.GetTempFileName());
        await using Candidates candidates = new(cluster, writes.Path, hasWhims ? new Random(seed) : null)
        {
            Durations = durations.Split(' '),
        };
        LeaderFault[] kinds = new LeaderFaults(cluster, candidates, random).All;
        foreach (CorosyncNode node in cluster.Nodes)
        {
            candidates.Start(node.Id);
        }

        Stopwatch watch = Stopwatch.StartNew();
        foreach (LeaderFault fault in choose(kinds, random))
        {
            LeaderFault played = hasWhims && fault.RepairAsync is not null && random.Next(2) == 0
                ? WithStart(fault, candidates, random)
                : fault;
            (TimeSpan pause, TimeSpan end) = await PlayAsync(cluster, candidates, played, writes);
            lock (_pauses)
            {
                _ = _pauses.TryAdd(Array.IndexOf(kinds, fault), (fault.Name, []));
                _pauses[Array.IndexOf(kinds, fault)].Seconds.Add(pause.TotalSeconds);
            }

            await TestContext.Progress.WriteLineAsync(string.Create(
                CultureInfo.InvariantCulture,
                $"{watch.Elapsed.TotalSeconds:F0} s, seed {seed}, durations {durations}: {played.Name}: "
                + $"nobody wrote for {pause.TotalSeconds:F1} s, until {end.TotalSeconds:F1} s after it"));
            Assert.That(writes.Judge(), Is.Empty, $"seed {seed}, {writes.Path}");
        }

        File.Delete(writes.Path);
    }

    // A process on one of the nodes is replaced at some moment of the fault, while corosync may form a ring.
    private static LeaderFault WithStart(LeaderFault fault, Candidates candidates, Random random)
    {
        int node = random.Next(1, Nodes + 1);
        TimeSpan moment = fault.Shows * random.NextDouble();
        return fault with
        {
            Name = string.Create(
                CultureInfo.InvariantCulture,
                $"{fault.Name}, and after {moment.TotalSeconds:F1} s the process on node {node} is replaced"),
            InjectAsync = async leader =>
            {
                await fault.InjectAsync(leader);
                Stopwatch since = Stopwatch.StartNew();
                await Wait.UntilAsync(() => since.Elapsed >= moment, "the moment of the start");
                await candidates.ReplaceAsync(node, NodeProcess.Kill);
            },
        };
    }

    // All kinds come equally often.
    private static IEnumerable<LeaderFault> Shuffle(LeaderFault[] kinds, Random random)
    {
        LeaderFault[] deck = [.. kinds];
        while (true)
        {
            random.Shuffle(deck);
            foreach (LeaderFault kind in deck)
            {
                yield return kind;
            }
        }
    }

    // Returns the longest time for which nobody wrote, and its end since the fault.
    private static async Task<(TimeSpan Pause, TimeSpan End)> PlayAsync(
        CorosyncCluster cluster, Candidates candidates, LeaderFault fault, LeaderWrites writes)
    {
        // Candidates with different durations exclude each other only if they have met before a partition.
        await candidates.WaitUntilAllHaveJoinedAsync();
        int leader = await WaitForLeaderAsync(writes, Now + Steady, Wait.Bound);
        TimeSpan from = Now;
        await fault.InjectAsync(leader);
        TimeSpan? to = null;
        try
        {
            // The repair must not come before the longest lease has run out.
            TimeSpan lease = fault.RepairAsync is null ? TimeSpan.Zero : candidates.LongestDuration;
            _ = await WaitForLeaderAsync(writes, from + fault.Shows + lease, LongestFault + lease);
            to = Now;
        }
        catch (TimeoutException)
        {
            // Nobody leads before the repair.
        }

        if (fault.RepairAsync is { } repairAsync)
        {
            await repairAsync(leader);
            await cluster.WaitMembersAsync(Enumerable.Range(1, Nodes), quorate: true);
        }

        if (to is null)
        {
            _ = await WaitForLeaderAsync(writes, Now, Wait.Bound);
        }

        TimeSpan[] times =
            [from, .. writes.Since(from).Select(static write => write.At).Where(at => at < (to ?? Now))];
        return times.Zip(times.Skip(1), (one, next) => (next - one, next - from)).Max();
    }

    // Waits until one process writes without a pause, and returns its node.
    private static async Task<int> WaitForLeaderAsync(LeaderWrites writes, TimeSpan earliest, TimeSpan bound)
    {
        int leader = 0;
        await Wait.UntilAsync(
            () =>
            {
                TimeSpan now = Now;
                LeaderWrite[] last = now < earliest ? [] : writes.Since(now - Steady);
                TimeSpan[] times = [now - Steady, .. last.Select(static write => write.At), now];
                leader = last.LastOrDefault()?.Node ?? 0;
                return last.DistinctBy(static write => write.Token).Count() == 1
                    && times.Zip(times.Skip(1)).All(static pair => pair.Second - pair.First < Pause);
            },
            "a steady leader",
            bound);
        return leader;
    }

    private string Table() =>
        "| what happens to the leader | faults | median, s | longest, s |\n|---|--:|--:|--:|\n"
        + string.Concat(_pauses.Values.Select(static kind =>
        {
            double[] times = [.. kind.Seconds.Order()];
            return string.Create(
                CultureInfo.InvariantCulture,
                $"| {kind.Kind} | {times.Length} | {times[times.Length / 2]:F1} | {times[^1]:F1} |\n");
        }));

    private void Record()
    {
        string page = Path.Combine(Repository.Root, "tests/results.md");
        string text = File.ReadAllText(page);
        int section = text.IndexOf(RecordSection, StringComparison.Ordinal);
        int start = text.IndexOf("\nVersion ", section, StringComparison.Ordinal);
        int end = text.IndexOf("\n\n", text.IndexOf("\n|", start, StringComparison.Ordinal), StringComparison.Ordinal);
        string version = typeof(LeaderElection).Assembly.GetName().Version!.ToString(3);
        int faults = _pauses.Values.Sum(static kind => kind.Seconds.Count);
        File.WriteAllText(page, string.Create(
            CultureInfo.InvariantCulture,
            $"{text[..start]}\nVersion {version}. Three nodes, corosync's default timing, {faults} random faults "
            + $"on {Environment.ProcessorCount} processors. There were never two leaders, and tokens only grew.\n\n"
            + $"{Table().TrimEnd()}{text[end..]}"));
    }
}
