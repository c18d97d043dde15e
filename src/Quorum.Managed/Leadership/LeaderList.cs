using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// Finds the elections of a cluster, and who leads in each.
internal static class LeaderList
{
    // A leader answers a process that joins its board within milliseconds, unless the ring changes.
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(1);

    public static async Task<IReadOnlyDictionary<string, LeaderInfo?>> ReadAsync(
        CorosyncConnectionOptions connection, CancellationToken cancellationToken)
    {
        new LeaderElectionOptions { Connection = connection }.Validate();
        string[] names = await NamesAsync(connection, cancellationToken).ConfigureAwait(false);
        LeaderInfo?[] leaders = await Task.WhenAll(
            names.Select(name => LeaderOfAsync(name, connection, cancellationToken))).ConfigureAwait(false);
        SortedDictionary<string, LeaderInfo?> byName = new(StringComparer.Ordinal);
        foreach ((string name, LeaderInfo? leader) in names.Zip(leaders))
        {
            byName[name] = leader;
        }

        return byName;
    }

    private static async Task<string[]> NamesAsync(
        CorosyncConnectionOptions connection, CancellationToken cancellationToken)
    {
        HashSet<string> keys = new(StringComparer.Ordinal);
        CmapConnection map = await CmapConnection
            .ConnectAsync(connection, cancellationToken: cancellationToken).ConfigureAwait(false);
        await using (map.ConfigureAwait(false))
        {
            await foreach (CmapKey key in map
                .ListKeysAsync(ElectionGroups.NamedByPacemakerPrefix, cancellationToken).ConfigureAwait(false))
            {
                _ = keys.Add(key.Name);
            }
        }

        CpgConnection groups = await CpgConnection
            .ConnectAsync(ServiceOptions.Of<CpgConnectionOptions>(connection), cancellationToken)
            .ConfigureAwait(false);
        await using (groups.ConfigureAwait(false))
        {
            keys.UnionWith((await groups.GetGroupsAsync(cancellationToken).ConfigureAwait(false))
                .Select(static group => group.Name));
        }

        return [.. keys.Select(ElectionGroups.ElectionOf).OfType<string>().Distinct(StringComparer.Ordinal)];
    }

    private static async Task<LeaderInfo?> LeaderOfAsync(
        string name, CorosyncConnectionOptions connection, CancellationToken cancellationToken)
    {
        LeaderElectionOptions options = new() { Connection = connection };
        ElectionConnector connector = new(connection, TimeProvider.System);
        TaskCompletionSource reported = new(TaskCreationOptions.RunContinuationsAsynchronously);
        LeaderBoard board = new(name, options, connector, TimeProvider.System, leader =>
        {
            if (leader is not null)
            {
                _ = reported.TrySetResult();
            }
        });
        using CancellationTokenSource stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task running = board.RunAsync(stop.Token);
        await Task.WhenAny(reported.Task, Task.Delay(AnswerTimeout, TimeProvider.System, stop.Token))
            .ConfigureAwait(false);
        LeaderInfo? leader = board.Leader;
        await stop.CancelAsync().ConfigureAwait(false);
        await running.ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        return leader;
    }
}
