using System.CommandLine;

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
            host, arguments.Connection(result), result.GetValue(name), arguments.Json(result), cancellationToken));
        return command;
    }

    private static async Task<int> ShowAsync(
        CommandHost host, QuorumConnectionOptions options, string? name, bool json, CancellationToken cancellationToken)
    {
        FirstProcess.EndOnSignals();
        SortedDictionary<string, LeaderInfo?> leaders = new(StringComparer.Ordinal);
        string? whyNot = await AnswerLimit.AskAsync(
            options,
            async limit =>
            {
                Task<(Dictionary<string, LeaderInfo?>?, string?)> asking = AskPacemakerAsync(options, limit.Token);
                Task<IReadOnlyDictionary<string, LeaderInfo?>> listing =
                    LeaderList.ReadAsync(AnswerLimit.PartOf(options), limit.Token);
                await Task.WhenAll(listing, asking);
                (Dictionary<string, LeaderInfo?>? chosen, string? why) = await asking;

                // What a program or the resource agent says goes before Pacemaker's word, which can be older.
                foreach ((string election, LeaderInfo? leader) in (await listing).Concat(chosen ?? []))
                {
                    leaders[election] = leaders.GetValueOrDefault(election) ?? leader;
                }

                return why;
            },
            cancellationToken);
        KeyValuePair<string, LeaderInfo?>[] shown =
            [.. leaders.Where(pair => name is null || string.Equals(pair.Key, name, StringComparison.Ordinal))];
        if (whyNot is not null)
        {
            host.WriteError($"not known: the leaders that Pacemaker has chosen, because {whyNot}. Ask as root on a "
                + "node where 'crm_mon -1' answers.");
            if (shown.Length == 0)
            {
                return ExitCodes.Unknown;
            }
        }

        if (shown.Length == 0)
        {
            host.WriteError(name is null
                ? "there is no election in this cluster."
                : $"nobody leads or stands for '{name}'. {Known(leaders.Keys)}");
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
            Array.Exists(shown, static pair => pair.Value is null) ? ExitCodes.NothingFound : ExitCodes.Done);
    }

    // WhyNot: null with Pacemaker's answer, and if this cluster has no Pacemaker.
    private static async Task<(Dictionary<string, LeaderInfo?>? Chosen, string? WhyNot)> AskPacemakerAsync(
        QuorumConnectionOptions options, CancellationToken cancellationToken)
    {
        await using PacemakerQuestion question = new(options, cancellationToken);
        ClusterView view = await ClusterView.ReadAsync(AnswerLimit.PartOf(options), cancellationToken);
        PacemakerAnswer answer = await question.EndAsync(view);
        return answer.View is not { } pacemaker ? (null, answer.IsInUse ? answer.Note : null)
            : await PacemakerLeaders.ReadAsync(pacemaker, view, options.ConnectTimeout / 4, cancellationToken)
                is { } chosen ? (chosen, null)
            : (null, pacemaker.IsStarting ? "Pacemaker is starting" : "Pacemaker did not list its resources");
    }

    private static string Known(IEnumerable<string> names) =>
        string.Join(", ", names) is { Length: > 0 } list ? $"There are {list}." : "There is no election.";
}
