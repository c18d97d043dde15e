using System.CommandLine;
using System.CommandLine.Parsing;

namespace Quorum.Managed.Cli;

// Shows who leads in each election of the cluster, whichever way it was chosen.
internal static class LeadersCommand
{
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
        FirstProcess.EndOnSignals();
        (KeyValuePair<string, LeaderInfo?>[] shown, string[] known, string? whyNot) =
            await AnswerLimit.AskAsync(options, limit => AskAsync(options, name, limit.Token), cancellationToken);
        string[] unled = [.. shown.Where(static pair => pair.Value is null).Select(static pair => pair.Key)];
        int exitCode = unled.Length == 0 ? ExitCodes.Done : ExitCodes.NothingFound;
        if (whyNot is not null)
        {
            // Pacemaker may have chosen a leader where no program names one.
            string open = unled.Length == 0 ? "" : $"who leads {string.Join(", ", unled)}, and ";
            host.WriteError($"not known: {open}the leaders that Pacemaker has chosen, because {whyNot}. Ask as root on "
                + "a node where 'crm_mon -1' answers.");
            shown = [.. shown.Where(static pair => pair.Value is not null)];
            exitCode = unled.Length == 0 ? ExitCodes.Done : ExitCodes.Unknown;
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
        Task<(Dictionary<string, LeaderInfo?>?, string?)> asking =
            AskPacemakerAsync(question, list.HasPacemaker, options, cancellationToken);
        Task<IReadOnlyDictionary<string, LeaderInfo?>> listing =
            list.AskAsync(list.Elections.Where(IsWanted), cancellationToken);
        await Task.WhenAll(listing, asking);
        (Dictionary<string, LeaderInfo?>? chosen, string? whyNot) = await asking;

        // What a program or the resource agent says goes before Pacemaker's word, which can be older.
        SortedDictionary<string, LeaderInfo?> leaders = new(StringComparer.Ordinal);
        foreach ((string election, LeaderInfo? leader) in (await listing).Concat(chosen ?? []))
        {
            leaders[election] = leaders.GetValueOrDefault(election) ?? leader;
        }

        string[] known = [.. list.Elections.Union(leaders.Keys, StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        return new([.. leaders.Where(pair => IsWanted(pair.Key))], known, whyNot);

        bool IsWanted(string election) => name is null || string.Equals(election, name, StringComparison.Ordinal);
    }

    // runs: corosync has listed Pacemaker's group. WhyNot: null with an answer, and if the cluster has no Pacemaker.
    private static async Task<(Dictionary<string, LeaderInfo?>? Chosen, string? WhyNot)> AskPacemakerAsync(
        PacemakerQuestion question, bool runs, QuorumConnectionOptions options, CancellationToken cancellationToken)
    {
        ClusterView view = await ClusterView.ReadAsync(AnswerLimit.PartOf(options), cancellationToken);
        PacemakerAnswer answer = await question.EndAsync(view);
        return answer.View is { } pacemaker
            ? await PacemakerLeaders.ReadAsync(pacemaker, view, options.ConnectTimeout / 4, cancellationToken)
            : (null, answer.IsInUse || runs ? (answer with { IsInUse = true }).Note : null);
    }

    private static string Known(IEnumerable<string> names) =>
        string.Join(", ", names) is { Length: > 0 } list ? $"There are {list}." : "There is no election.";

    // Known: the names of all elections, also of those that were not asked. WhyNot: why Pacemaker's answer is missing.
    private sealed record Answer(KeyValuePair<string, LeaderInfo?>[] Shown, string[] Known, string? WhyNot);
}
