using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// Finds the elections of a cluster, and asks once who leads in each. Whatever cannot be asked throws QuorumException,
// so that null always means that no leader has answered.
[SuppressMessage("Design", "CA1001", Justification = "A semaphore whose handle nobody asked for owns nothing.")]
internal sealed class LeaderList(
    CpgConnectionOptions options,
    ClusterConfiguration configuration,
    Dictionary<string, LeaderKey?> keys,
    string[] groups,
    TimeSpan detailTimeout,
    TimeProvider time)
{
    // Each open board takes files of corosync, which has 1,024 under systemd. A board without a leader is open for a
    // second, so the command still gets through more than a hundred such elections within its default timeout.
    public const int MostOpenBoards = 64;

    // A leader answers a process that joins its board within milliseconds, unless the ring changes.
    private static readonly TimeSpan UsualAnswerTime = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan AnswerTimeout = LeaderBoard.AnswerTimeout;

    // How long the processes beside a leader get to answer. A healthy one takes milliseconds, and a suspended one
    // delays each question by this time.
    private static readonly TimeSpan RoleTimeout = TimeSpan.FromMilliseconds(250);

    // How much longer a candidate gets that waits for its thread pool, so that a backlog of a moment does not count.
    private static readonly TimeSpan PoolTimeout = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<string, ElectionProcess[]?> _processes = new(StringComparer.Ordinal);

    // When the leader of any election has last answered.
    private long _answeredAt = time.GetTimestamp();

    public IEnumerable<string> Elections =>
        keys.Keys.Concat(groups).Select(ElectionGroups.ElectionOf).OfType<string>().Distinct(StringComparer.Ordinal);

    // The node list, with its names.
    public ClusterConfiguration Configuration => configuration;

    public bool HasPacemaker => groups.Contains(PacemakerPresence.Controllers, StringComparer.Ordinal);

    // Whether AskAsync also asks the processes of each election what they do.
    public bool AsksRoles { get; set; }

    // Once this is cancelled, AskAsync returns a leader without the processes beside it.
    public CancellationToken NoTimeForRoles { get; set; }

    // Has a place for each board that may be open. Several lists can share it.
    public SemaphoreSlim OpenBoards { get; set; } = new(MostOpenBoards);

    // Empty without AsksRoles. Null if AskAsync has found a leader, and then could not list the processes.
    public IReadOnlyList<ElectionProcess>? ProcessesOf(string election) => _processes.GetValueOrDefault(election, []);

    // Finds the elections by Pacemaker's keys and by the names of corosync's groups. Joins no group.
    public static async Task<LeaderList> FindAsync(
        CorosyncConnectionOptions connection, TimeProvider time, CancellationToken cancellationToken)
    {
        new LeaderElectionOptions { Connection = connection }.Validate();
        Dictionary<string, LeaderKey?> keys = new(StringComparer.Ordinal);
        ClusterConfiguration configuration;
        CmapConnection map = await CmapConnection
            .ConnectAsync(connection, cancellationToken: cancellationToken).ConfigureAwait(false);
        await using (map.ConfigureAwait(false))
        {
            configuration = await new ConfigurationReader(ConfigurationDetail.Names)
                .ReadAsync(map, cancellationToken).ConfigureAwait(false);
            await foreach ((string key, CmapValue value) in map
                .ListAsync(ElectionGroups.NamedByPacemakerPrefix, cancellationToken).ConfigureAwait(false))
            {
                keys[key] = value.TryGetText(out string? text) ? LeaderKey.TryParse(text) : null;
            }
        }

        // With the usual ring buffers, each election would take 3 MB of /dev/shm.
        CpgConnectionOptions options =
            ServiceOptions.Of<CpgConnectionOptions>(connection) with { HasShortMessages = true, IsVisitor = true };
        CpgConnection cpg = await CpgConnection.ConnectAsync(options, cancellationToken).ConfigureAwait(false);
        await using (cpg.ConfigureAwait(false))
        {
            IReadOnlyList<CpgGroup> groups = await cpg.GetGroupsAsync(cancellationToken).ConfigureAwait(false);
            TimeSpan detailTimeout = options.RequestTimeout;
            if (options.RequestTimeout != Timeout.InfiniteTimeSpan && options.RequestTimeout < AnswerTimeout)
            {
                // Joins and probes wait for the ring. Their limit must not shorten a leader's time to answer.
                options = options with { RequestTimeout = AnswerTimeout };
            }

            string[] names = [.. groups.Select(static group => group.Name)];
            return new(options, configuration, keys, names, detailTimeout, time);
        }
    }

    // Joins one board after the other, and waits for the answers together. A join waits while corosync forms a ring, so
    // a question opens only one more connection during that time.
    public async Task<IReadOnlyDictionary<string, LeaderInfo?>> AskAsync(
        IEnumerable<string> elections, CancellationToken cancellationToken)
    {
        Dictionary<string, Task<LeaderInfo?>> answers = new(StringComparer.Ordinal);
        try
        {
            foreach (string name in elections)
            {
                CpgConnection board = await OpenBoardAsync(name, cancellationToken).ConfigureAwait(false);
                answers[name] = LeaderOfAsync(name, board, cancellationToken);
            }
        }
        finally
        {
            await ((Task)Task.WhenAll(answers.Values)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        cancellationToken.ThrowIfCancellationRequested();
        SortedDictionary<string, LeaderInfo?> leaders = new(StringComparer.Ordinal);
        foreach ((string name, Task<LeaderInfo?> answer) in answers)
        {
            leaders[name] = await answer.ConfigureAwait(false);
        }

        return leaders;
    }

    private async Task<CpgConnection> OpenBoardAsync(string name, CancellationToken cancellationToken)
    {
        await OpenBoards.WaitAsync(cancellationToken).ConfigureAwait(false);
        CpgConnection? board = null;
        try
        {
            board = await CpgConnection.ConnectAsync(options, cancellationToken).ConfigureAwait(false);
            await board.JoinAsync(ElectionGroups.Board(name), cancellationToken).ConfigureAwait(false);
            return board;
        }
        catch
        {
            await CloseBoardAsync(board).ConfigureAwait(false);
            throw;
        }
    }

    private async Task CloseBoardAsync(CpgConnection? board)
    {
        if (board is not null)
        {
            await board.DisposeAsync().ConfigureAwait(false);
        }

        _ = OpenBoards.Release();
    }

    // Returns the leader of one election; null if none answers. Closes the board.
    private async Task<LeaderInfo?> LeaderOfAsync(string name, CpgConnection board, CancellationToken cancellationToken)
    {
        try
        {
            using LeaderQuestion question = new(name, board, configuration.Nodes, time, cancellationToken);
            LeaderInfo? leader = await FindLeaderAsync(name, question).ConfigureAwait(false);
            if (AsksRoles)
            {
                _processes[name] = leader is null
                    ? await question.ListProcessesAsync(cancellationToken).ConfigureAwait(false)
                    : await ListBesideLeaderAsync(question, cancellationToken).ConfigureAwait(false);
            }

            return leader;
        }
        finally
        {
            await CloseBoardAsync(board).ConfigureAwait(false);
        }
    }

    private async Task<LeaderInfo?> FindLeaderAsync(string name, LeaderQuestion question)
    {
        if (keys.GetValueOrDefault(ElectionGroups.NamedByPacemaker(name)) is { } key)
        {
            bool hasProcesses = groups.Contains(ElectionGroups.Board(name), StringComparer.Ordinal);
            if (!hasProcesses || !await WaitForLeaderAsync(question, AnswerTimeout).ConfigureAwait(false))
            {
                // Pacemaker has chosen this node, where the program that will lead has not started yet.
                question.NameThisNode(key);
                return question.Leader;
            }
        }
        else if (!await WaitForLeaderAsync(question, UsualAnswerTime).ConfigureAwait(false))
        {
            // Silence means nothing while corosync delivers no messages. So the leader's time to answer lies between
            // two probes. The first one also shows that corosync has sent this join to the other nodes.
            await question.ProbeAsync(options.RequestTimeout, AsksRoles).ConfigureAwait(false);
            if (!await WaitForLeaderAsync(question, AnswerTimeout).ConfigureAwait(false))
            {
                await question.ProbeAsync(options.RequestTimeout).ConfigureAwait(false);
            }
        }

        // The process that has named the leader's node can leave during the next wait.
        LeaderInfo? first = question.Leader;
        bool hasCandidates = groups.Contains(ElectionGroups.Candidates(name), StringComparer.Ordinal);
        if (!IsComplete())
        {
            _ = await WaitAsync(question, IsComplete, Within(AnswerTimeout)).ConfigureAwait(false);
        }

        return question.Leader ?? first;

        // If processes elect, their leader is the one that works, and it may answer after Pacemaker's node.
        bool IsComplete() =>
            !question.MayLackValue && !(hasCandidates && question.Leader is { Source: LeaderSource.Pacemaker });
    }

    // Null if corosync does not answer in time, because that must not cost the caller a leader that is known.
    private async Task<ElectionProcess[]?> ListBesideLeaderAsync(
        LeaderQuestion question, CancellationToken cancellationToken)
    {
        using CancellationTokenSource end =
            CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, NoTimeForRoles);
        try
        {
            await question.AskRolesAsync(end.Token).ConfigureAwait(false);
            _ = await WaitAsync(question, () => question.HaveAllAnswered, Within(RoleTimeout * 2) / 2)
                .ConfigureAwait(false);
            if (question.IsAnyBusy)
            {
                _ = await question.ListenAsync(() => !question.IsAnyBusy, Within(PoolTimeout), end.Token)
                    .ConfigureAwait(false);
            }

            return await question.ListProcessesAsync(end.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is QuorumException or OperationCanceledException
            && !cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    // A caller with little time must not lose a known leader by the wait for its details.
    private TimeSpan Within(TimeSpan timeout) =>
        detailTimeout == Timeout.InfiniteTimeSpan || detailTimeout > timeout ? timeout : detailTimeout;

    private Task<bool> WaitForLeaderAsync(LeaderQuestion question, TimeSpan timeout) =>
        WaitAsync(question, () => question.Leader is not null, timeout);

    // Returns whether the answer has come. A busy process that leads many elections answers them one by one. So the
    // wait is only over when no leader at all has answered for the whole timeout.
    private async Task<bool> WaitAsync(LeaderQuestion question, Func<bool> isAnswered, TimeSpan timeout)
    {
        TimeSpan left = timeout;
        while (left.TotalMilliseconds >= 1)
        {
            if (isAnswered() || await question.ListenAsync(isAnswered, left).ConfigureAwait(false))
            {
                Volatile.Write(ref _answeredAt, time.GetTimestamp());
                return true;
            }

            left = timeout - time.GetElapsedTime(Volatile.Read(ref _answeredAt));
        }

        return false;
    }
}
