using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// Finds the elections of a cluster, and asks once who leads in each. Whatever cannot be asked throws QuorumException,
// so that null always means that no leader has answered.
internal sealed class LeaderList(
    CpgConnectionOptions options,
    IReadOnlyDictionary<NodeId, ConfiguredNode> nodes,
    Dictionary<string, LeaderKey?> keys,
    string[] groups,
    TimeProvider time)
{
    // A leader answers a process that joins its board within milliseconds, unless the ring changes.
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(1);

    // When the leader of any election has last answered.
    private long _answeredAt = time.GetTimestamp();

    public IEnumerable<string> Elections =>
        keys.Keys.Concat(groups).Select(ElectionGroups.ElectionOf).OfType<string>().Distinct(StringComparer.Ordinal);

    public bool HasPacemaker => groups.Contains(PacemakerPresence.Controllers, StringComparer.Ordinal);

    public static async Task<IReadOnlyDictionary<string, LeaderInfo?>> ReadAsync(
        CorosyncConnectionOptions connection, CancellationToken cancellationToken)
    {
        LeaderList list = await FindAsync(connection, TimeProvider.System, cancellationToken).ConfigureAwait(false);
        return await list.AskAsync(list.Elections, cancellationToken).ConfigureAwait(false);
    }

    // Joins no group.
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

        // With the usual rings, each election would take 3 MB of /dev/shm.
        CpgConnectionOptions options =
            ServiceOptions.Of<CpgConnectionOptions>(connection) with { HasShortMessages = true };
        CpgConnection cpg = await CpgConnection.ConnectAsync(options, cancellationToken).ConfigureAwait(false);
        await using (cpg.ConfigureAwait(false))
        {
            IReadOnlyList<CpgGroup> groups = await cpg.GetGroupsAsync(cancellationToken).ConfigureAwait(false);
            return new(options, configuration.Nodes, keys, [.. groups.Select(static group => group.Name)], time);
        }
    }

    // Connects for one election after the other, so that corosync is not flooded, and waits for all answers together.
    public async Task<IReadOnlyDictionary<string, LeaderInfo?>> AskAsync(
        IEnumerable<string> elections, CancellationToken cancellationToken)
    {
        Dictionary<string, Task<LeaderInfo?>> answers = new(StringComparer.Ordinal);
        try
        {
            foreach (string name in elections)
            {
                CpgConnection board =
                    await CpgConnection.ConnectAsync(options, cancellationToken).ConfigureAwait(false);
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

    // Gives each notification to heard. False if the time is over before isLast has accepted one.
    private async Task<bool> HearAsync(
        CpgConnection board,
        HeardNotices heard,
        Predicate<CpgNotification> isLast,
        TimeSpan timeout,
        CancellationToken cancellationToken)
    {
        using CancellationTokenSource late = new(timeout, time);
        using CancellationTokenSource end =
            CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, late.Token);
        try
        {
            await foreach (CpgNotification notification in
                board.ReadNotificationsAsync(end.Token).ConfigureAwait(false))
            {
                if (notification is CpgMessage message)
                {
                    heard.Read(message);
                }
                else if (notification is CpgGroupChanged change)
                {
                    heard.Forget(change.Left);
                }

                if (isLast(notification))
                {
                    return true;
                }
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // The time is over.
        }

        return false;
    }

    // Disposes the connection.
    private async Task<LeaderInfo?> LeaderOfAsync(string name, CpgConnection board, CancellationToken cancellationToken)
    {
        await using (board.ConfigureAwait(false))
        {
            await board.JoinAsync(ElectionGroups.Board(name), cancellationToken).ConfigureAwait(false);
            CpgMember self = board.Self!.Value;
            LeaderInfo? leader = null;
            using HeardNotices heard = new(name, self, time, now => leader = now, static () => { });
            heard.SetNodes(nodes);

            // A busy process that leads many elections answers them one by one. So the wait is only over when no leader
            // at all has answered for the whole timeout.
            TimeSpan left = AnswerTimeout;
            while (left.TotalMilliseconds >= 1)
            {
                if (await HearAsync(board, heard, _ => leader is not null, left, cancellationToken)
                    .ConfigureAwait(false))
                {
                    Volatile.Write(ref _answeredAt, time.GetTimestamp());
                    return leader;
                }

                left = AnswerTimeout - time.GetElapsedTime(Volatile.Read(ref _answeredAt));
            }

            if (keys.GetValueOrDefault(ElectionGroups.NamedByPacemaker(name)) is { } key)
            {
                // Pacemaker has chosen this node, where the program that will lead has not started yet.
                Notice chosen = new(LeaderSource.Pacemaker, key.Token, key.Since, null);
                heard.Read(new CpgMessage(self, Notice.ToBytes(chosen)));
                return leader;
            }

            // Silence means nothing if corosync delivers no messages. To find that out, this sends a message that names
            // no leader, and reads until it has come back.
            await board.SendAsync(Notice.ToBytes(null), cancellationToken).ConfigureAwait(false);
            bool isBack = await HearAsync(board, heard, IsOwn, options.RequestTimeout, cancellationToken)
                .ConfigureAwait(false);
            return leader is not null || isBack ? leader : throw new QuorumException(
                CorosyncError.TryAgain,
                Errno.ETIMEDOUT,
                IpcStage.Request,
                $"Who leads '{name}' is not known: corosync has delivered no message for "
                + $"{Durations.Format(options.RequestTimeout)}. It may be forming a ring, stopped or overloaded.");

            bool IsOwn(CpgNotification notification) => notification is CpgMessage { Sender: var sender }
                && sender.NodeId == self.NodeId && sender.ProcessId == self.ProcessId;
        }
    }
}
