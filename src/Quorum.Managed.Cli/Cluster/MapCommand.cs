using System.CommandLine;
using System.Text;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Cli;

// Shows the keys of one of corosync's maps, and with --follow their changes.
internal sealed class MapCommand(
    CommandHost host, QuorumConnectionOptions options, CmapMap map, string prefix, bool allowUnsafe, bool json)
{
    private const int LongestPrefix = 255;

    // Any key will do, because "no such key" also shows that the daemon answers.
    private const string ProbedKey = "totem.version";

    // A daemon that hangs delays the end by this much. It is less than the time that a command has after a signal.
    private static readonly TimeSpan TrackDeleteTimeout = TimeSpan.FromSeconds(1);

    public static Command Create(CommandHost host)
    {
        Command command = new(
            "map", "Show corosync's settings and run-time state (its configuration map) as keys and values.");
        Argument<string> prefix = new("PREFIX")
        {
            Description = "Show only the keys that begin with this text. Default: all keys.",
            Arity = ArgumentArity.ZeroOrOne,
            DefaultValueFactory = static _ => string.Empty,
        };
        Option<bool> stats = new("--stats")
        {
            Description = "Show corosync's statistics instead of its configuration.",
        };
        Option<bool> allowUnsafe = new("--allow-unsafe-listing")
        {
            Description = "With --stats: list the statistics even if corosync may be older than 3.1.4. Those versions "
                + "can crash when their statistics are listed. Versions 3.1.4 and 3.1.5 are safe, but need this option "
                + "because they cannot be distinguished from older ones.",
        };
        Option<bool> follow = new("--follow")
        {
            Description = "After listing the keys, print each change until Ctrl-C or another signal stops the "
                + "command. With --stats, only new and deleted keys are reported. To follow the value of one "
                + "statistic too, pass its full key as the argument.",
        };
        command.Add(prefix);
        command.Add(stats);
        command.Add(allowUnsafe);
        command.Add(follow);
        DaemonArguments arguments = DaemonArguments.ForAnswer(command, usesQuorum: false);
        command.SetAction((result, cancellationToken) =>
        {
            MapCommand run = new(
                host,
                arguments.Connection(result),
                result.GetValue(stats) ? CmapMap.Statistics : CmapMap.Configuration,
                Checked(result.GetValue(prefix)!, command),
                result.GetValue(allowUnsafe),
                arguments.Json(result));
            return result.GetValue(follow)
                ? StopSignals.ShowAsync(host, signals => run.FollowAsync(signals.Token), cancellationToken)
                : run.ShowAsync(cancellationToken);
        });
        return command;
    }

    // No key of corosync begins with a hyphen. An option that does not exist would be taken for a prefix.
    private static string Checked(string prefix, Command command) =>
        prefix.StartsWith('-') ? throw new UsageException(UsageProblem.Unknown(prefix, "option of map", command)) :
        Encoding.UTF8.GetByteCount(prefix) > LongestPrefix
            ? throw new UsageException($"PREFIX is longer than {LongestPrefix} bytes, the longest that a key can be.")
            : prefix;

    private async Task<int> ShowAsync(CancellationToken cancellationToken)
    {
        Pid1Signals.EndOnSignals();
        List<KeyValuePair<string, CmapValue>> keys = await AnswerLimit.AskAsync(
            options,
            async limit =>
            {
                limit.Service = WireLimits.CmapServiceName;
                await using CmapConnection connection = await CmapConnection.ConnectAsync(options, map, limit.Token);
                return await ListAsync(connection, limit.Token);
            },
            cancellationToken);
        if (keys.Count == 0)
        {
            string name = map == CmapMap.Statistics ? "statistics map" : "configuration map";
            host.WriteError(prefix.Length == 0
                ? $"corosync's {name} is empty."
                : $"no key of corosync's {name} begins with '{prefix}'.");
            return ExitCodes.NothingFound;
        }

        return host.WriteLines(keys.Select(LineOf), ExitCodes.Done);
    }

    // Ends only by an exception: the daemon is gone or silent, nobody reads, or a signal came.
    private async Task<int> FollowAsync(CancellationToken cancellationToken)
    {
        CmapConnection? opened = null;
        CmapValue? statistic = null;
        using CancellationTokenSource ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task tracking = Task.CompletedTask;
        try
        {
            List<KeyValuePair<string, CmapValue>> keys = await AnswerLimit.AskAsync(
                options,
                async limit =>
                {
                    limit.Service = WireLimits.CmapServiceName;
                    opened = await CmapConnection.ConnectAsync(options, map, limit.Token);
                    statistic = map == CmapMap.Statistics && prefix.Length > 0
                        ? await opened.GetAsync(prefix, limit.Token)
                        : null;
                    if (statistic is null)
                    {
                        // Add the tracker before reading the values, so that no change is lost in between.
                        ulong tracker = await opened.TrackAddAsync(prefix, cancellationToken: limit.Token);
                        tracking = DeleteAtEndAsync(opened, tracker, ending.Token);
                    }

                    return await ListAsync(opened, limit.Token);
                },
                cancellationToken);
            CmapConnection connection = opened!;
            keys.ForEach(one => host.Out.WriteLine(LineOf(one)));
            await host.Out.FlushAsync(cancellationToken);
            if (statistic is not null)
            {
                await ReadStatisticAsync(connection, statistic, cancellationToken);
            }

            await TaskGroup.RunAsync(
                cancellationToken,
                end => ReadAsync(connection, end),
                end => AnswerLimit.ProbeAsync(token => connection.GetAsync(ProbedKey, token), end));
            return ExitCodes.Done;
        }
        finally
        {
            await ending.CancelAsync();
            await tracking;
            if (opened is not null)
            {
                await opened.DisposeAsync();
            }
        }
    }

    // Until corosync notices that a connection has closed, it logs an error for each change that the connection tracks.
    // In the statistics, each other client that ends makes a dozen changes. This is a task of its own, because after a
    // signal the command may be stuck in a write that nobody reads.
    private static async Task DeleteAtEndAsync(CmapConnection connection, ulong tracker, CancellationToken ending)
    {
        await Task.Delay(Timeout.InfiniteTimeSpan, ending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        using CancellationTokenSource limit = new(TrackDeleteTimeout);
        try
        {
            await connection.TrackDeleteAsync(tracker, limit.Token);
        }
        catch (Exception e) when (e is QuorumException or OperationCanceledException)
        {
            // The daemon drops the tracker when the connection ends.
        }
    }

    // Reads all keys before any is shown, because a partial list would look complete. Their lines would take several
    // times the memory of the values, so each is made only when it is written.
    private ValueTask<List<KeyValuePair<string, CmapValue>>> ListAsync(
        CmapConnection connection, CancellationToken cancellationToken)
    {
        connection.AllowUnsafeListing = allowUnsafe;
        return connection.ListAsync(prefix, cancellationToken).ToListAsync(cancellationToken);
    }

    private string LineOf(KeyValuePair<string, CmapValue> entry) => MapLine.Of(entry.Key, entry.Value, json);

    private async Task ReadAsync(CmapConnection connection, CancellationToken cancellationToken)
    {
        await foreach (CmapChange change in connection.ReadNotificationsAsync(cancellationToken))
        {
            await WriteAsync(change, cancellationToken);
        }
    }

    // corosync reports the new value of a statistic only to a tracker of that one key, and it dies of some of these
    // trackers: protocol-docs/cmap.md, "Requests that harm the daemon". So the value is read again and again.
    private Task ReadStatisticAsync(CmapConnection connection, CmapValue? last, CancellationToken cancellationToken) =>
        AnswerLimit.ProbeAsync(
            async token =>
            {
                CmapValue? value = await connection.GetAsync(prefix, token);
                if (!Nullable.Equals(value, last))
                {
                    CmapChanges change = value is null ? CmapChanges.Deleted
                        : last is null ? CmapChanges.Added
                        : CmapChanges.Modified;
                    await WriteAsync(new CmapChange(0, prefix, change, value, last), token);
                    last = value;
                }

                return value;
            },
            cancellationToken);

    private async Task WriteAsync(CmapChange change, CancellationToken cancellationToken)
    {
        await host.Out.WriteLineAsync(MapLine.Of(change, json), CancellationToken.None);
        await host.Out.FlushAsync(cancellationToken);
    }
}
