using System.CommandLine;

namespace Quorum.Managed.Cli;

// Shows who leads in each election of the cluster, whichever way it was chosen.
internal static class LeadersCommand
{
    // For a user or a node that cannot ask Pacemaker.
    private const string AskThere =
        "If Pacemaker has chosen the leader, ask as root on a node where 'crm_mon -1' answers.";

    public static Command Create(CommandHost host)
    {
        Command command = new("leaders", "Show who leads each election, since when, and whether Pacemaker chose it.");
        Argument<string?> name = new("NAME")
        {
            Description = "The election. Default: all.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        command.Add(name);
        DaemonArguments arguments = DaemonArguments.ForAnswer(command, usesQuorum: false);
        command.SetAction((result, cancellationToken) => ShowAsync(
            host, arguments.Connection(result), result.GetValue(name), arguments.Json(result), cancellationToken));
        return command;
    }

    private static async Task<int> ShowAsync(
        CommandHost host, QuorumConnectionOptions options, string? name, bool json, CancellationToken cancellationToken)
    {
        FirstProcess.EndOnSignals();
        SortedDictionary<string, LeaderInfo?> leaders = new(StringComparer.Ordinal);
        KeyValuePair<string, LeaderInfo?>[] shown = [];
        bool mayBeNamed = await AnswerLimit.AskAsync(
            options,
            async limit =>
            {
                Task<Dictionary<string, LeaderInfo?>?> asking = AskPacemakerAsync(options, limit.Token);
                Task<IReadOnlyDictionary<string, LeaderInfo?>> listing =
                    LeaderList.ReadAsync(AnswerLimit.PartOf(options), limit.Token);
                await Task.WhenAll(listing, asking);
                Dictionary<string, LeaderInfo?>? chosen = await asking;

                // What a program or the resource agent says goes before Pacemaker's word, which can be older.
                foreach ((string election, LeaderInfo? leader) in (await listing).Concat(chosen ?? []))
                {
                    leaders[election] = leaders.GetValueOrDefault(election) ?? leader;
                }

                shown =
                    [.. leaders.Where(pair => name is null || string.Equals(pair.Key, name, StringComparison.Ordinal))];
                return chosen is null && Array.TrueForAll(shown, static pair => pair.Value is null)
                    && await HasPacemakerAsync(options, limit.Token);
            },
            cancellationToken);
        if (shown.Length == 0 && mayBeNamed)
        {
            string election = name is null ? "an election" : $"'{name}'";
            host.WriteError($"not known: no program takes part in {election}. {AskThere}");
            return ExitCodes.Unknown;
        }

        if (shown.Length == 0)
        {
            host.WriteError(name is null
                ? "there is no election in this cluster."
                : $"nobody leads or stands for '{name}'. {Known(leaders.Keys)}");
            return ExitCodes.NothingFound;
        }

        if (mayBeNamed)
        {
            host.WriteError($"no program says that it leads. {AskThere}");
        }

        return host.Write(
            writer =>
            {
                foreach ((string election, LeaderInfo? leader) in shown)
                {
                    writer.WriteLine((json ? LeaderText.JsonOf : (Func<string, LeaderInfo?, string>)LeaderText.Of)(
                        election, leader));
                }
            },
            Array.Exists(shown, static pair => pair.Value is null) ? ExitCodes.NothingFound : ExitCodes.Done);
    }

    // Null where this cluster's Pacemaker does not answer.
    private static async Task<Dictionary<string, LeaderInfo?>?> AskPacemakerAsync(
        QuorumConnectionOptions options, CancellationToken cancellationToken)
    {
        if ((await CrmMon.ReadAsync(options.ConnectTimeout, cancellationToken)).View is not { } pacemaker)
        {
            return null;
        }

        ClusterView view = await ClusterView.ReadAsync(AnswerLimit.PartOf(options), cancellationToken);
        return pacemaker.IsOf(view)
            ? await PacemakerLeaders.ReadAsync(pacemaker, view, options.ConnectTimeout / 4, cancellationToken)
            : null;
    }

    private static async ValueTask<bool> HasPacemakerAsync(
        QuorumConnectionOptions options, CancellationToken cancellationToken)
    {
        await using CpgConnection groups = await CpgConnection.ConnectAsync(
            ServiceOptions.Of<CpgConnectionOptions>(options), cancellationToken);
        return await PacemakerPresence.RunsAsync(groups, cancellationToken);
    }

    private static string Known(IEnumerable<string> names) =>
        string.Join(", ", names) is { Length: > 0 } list ? $"There are {list}." : "There is no election.";
}
