using System.CommandLine;
using System.CommandLine.Parsing;

namespace Quorum.Managed.Cli;

// Shows who leads in each election of the cluster, whichever way it was chosen.
internal static class LeadersCommand
{
    public static Command Create(CommandHost host)
    {
        Command command = new(
            "leaders",
            "Show which node leads each election, since when, and whether Pacemaker chose it.");
        Argument<string?> name = new("NAME")
        {
            Description = "The name of the election to show. Default: all elections.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        command.Add(name);
        DaemonArguments arguments = DaemonArguments.ForAnswer(command, usesQuorum: false);
        command.SetAction((result, cancellationToken) => ShowAsync(
            host, arguments.Connection(result), Checked(result, name), arguments.Json(result), cancellationToken));
        return command;
    }

    // An option that does not exist would be taken for an election. A name that looks like one follows "--".
    private static string? Checked(ParseResult result, Argument<string?> name) =>
        result.GetValue(name) is ['-', '-', ..] word
        && result.Tokens.All(static one => one.Type != TokenType.DoubleDash)
            ? throw new UsageException(UsageProblem.Unknown(word, "option of leaders", result.CommandResult.Command))
            : result.GetValue(name);

    private static async Task<int> ShowAsync(
        CommandHost host, QuorumConnectionOptions options, string? name, bool json, CancellationToken cancellationToken)
    {
        Pid1Signals.EndOnSignals();
        (KeyValuePair<string, LeaderInfo?>[] shown, string[] known, Doubt? doubt) =
            await AnswerLimit.AskAsync(options, limit => AskAsync(options, name, limit.Token), cancellationToken);
        int exitCode = shown.All(static pair => pair.Value is not null) ? ExitCodes.Done : ExitCodes.NothingFound;
        if (doubt is not null)
        {
            host.WriteError("cannot tell " + doubt.Text);
            shown = [.. shown.ExceptBy(doubt.Elections, static pair => pair.Key, StringComparer.Ordinal)];
            exitCode = doubt.Elections.Length == 0 ? ExitCodes.Done : ExitCodes.Unknown;
            if (shown.Length == 0)
            {
                return ExitCodes.Unknown;
            }
        }

        if (shown.Length == 0)
        {
            host.WriteError(name is null
                ? "there is no election in this cluster."
                : $"nobody leads or stands for '{name}'. {Known(known)}");
            return ExitCodes.NothingFound;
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
            exitCode);
    }

    private static async ValueTask<Answer> AskAsync(
        QuorumConnectionOptions options, string? name, CancellationToken cancellationToken)
    {
        await using PacemakerQuestion question = new(options, cancellationToken);
        LeaderList list =
            await LeaderList.FindAsync(AnswerLimit.PartOf(options), TimeProvider.System, cancellationToken);
        Task<PacemakerLeaders.Answer> asking = AskPacemakerAsync(question, list, options, cancellationToken);
        Task<IReadOnlyDictionary<string, LeaderInfo?>> listing =
            list.AskAsync(list.Elections.Where(IsWanted), cancellationToken);
        await Task.WhenAll(listing, asking);
        PacemakerLeaders.Answer pacemaker = await asking;

        // What a program or the resource agent says goes before Pacemaker's word, which can be older.
        SortedDictionary<string, LeaderInfo?> leaders = new(StringComparer.Ordinal);
        foreach ((string election, LeaderInfo? leader) in (await listing).Concat(pacemaker.Chosen))
        {
            leaders[election] = leaders.GetValueOrDefault(election) ?? leader;
        }

        string[] known = [.. list.Elections.Union(leaders.Keys, StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        KeyValuePair<string, LeaderInfo?>[] shown = [.. leaders.Where(pair => IsWanted(pair.Key))];
        return new(shown, known, await FindDoubtAsync(shown, pacemaker, options, cancellationToken));

        bool IsWanted(string election) => name is null || string.Equals(election, name, StringComparison.Ordinal);
    }

    // Null if an election whose leader has not answered has none.
    private static async Task<Doubt?> FindDoubtAsync(
        KeyValuePair<string, LeaderInfo?>[] shown,
        PacemakerLeaders.Answer pacemaker,
        QuorumConnectionOptions options,
        CancellationToken cancellationToken)
    {
        string[] unled = [.. shown.Where(static pair => pair.Value is null).Select(static pair => pair.Key)];
        if (pacemaker.WhyNot is { } whyNot)
        {
            // Pacemaker may have chosen a leader where no program names one.
            string open = unled.Length == 0 ? "" : $"{WhoLeads(unled)}, or ";
            return new(unled, $"{open}which leaders Pacemaker has chosen, because {whyNot}. Ask as root on a node "
                + "where 'crm_mon -1' answers.");
        }

        // Quorum is read last, because a node that was just cut off still says "quorate" when the question begins.
        using MembershipReader quorum = new(AnswerLimit.PartOf(options), TimeProvider.System);
        if ((unled.Length > 0 || shown.Length == 0)
            && (await quorum.ReadAsync(cancellationToken)).Value is var now and not { Quorate: true })
        {
            string state = now is null ? "may not be" : "is not";
            return new(unled, $"{WhoLeads(unled)}, because this node {state} quorate. Ask on a node that is.");
        }

        return unled.Intersect(pacemaker.Lost, StringComparer.Ordinal).ToArray() is [_, ..] lost
            ? new(lost, $"{WhoLeads(lost)}, because Pacemaker last saw the resource on an absent or unclean node. The "
                + "leader may still work there. See 'quorum status'.")
            : null;

        static string WhoLeads(string[] elections) => $"who leads {string.Join(", ", elections)}".TrimEnd();
    }

    // WhyNot: null with an answer, and if the cluster has no Pacemaker.
    private static async Task<PacemakerLeaders.Answer> AskPacemakerAsync(
        PacemakerQuestion question,
        LeaderList list,
        QuorumConnectionOptions options,
        CancellationToken cancellationToken)
    {
        await using ClusterViewReader reader = new(AnswerLimit.PartOf(options)) { Configuration = list.Configuration };
        ClusterView view = await reader.ReadAsync(cancellationToken);
        PacemakerAnswer answer = await question.EndAsync(view);
        return answer.View is { } pacemaker
            ? await PacemakerLeaders.ReadAsync(pacemaker, view, options.ConnectTimeout / 4, cancellationToken)
            : new([], [], answer.IsInUse || list.HasPacemaker ? (answer with { IsInUse = true }).Note : null);
    }

    private static string Known(IEnumerable<string> names) =>
        string.Join(", ", names) is { Length: > 0 } list ? $"There are {list}." : "There is no election.";

    // Known: the names of all elections, also of those that were not asked.
    private sealed record Answer(KeyValuePair<string, LeaderInfo?>[] Shown, string[] Known, Doubt? Doubt);

    // Elections: those that may have a leader which this node cannot see. Text: what is not known, and why.
    private sealed record Doubt(string[] Elections, string Text);
}
