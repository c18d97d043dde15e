using System.CommandLine;
using System.CommandLine.Parsing;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Cli;

// Shows who leads in each election of the cluster, whichever way it was chosen, or why nobody does.
internal static class LeadersCommand
{
    public static Command Create(CommandHost host)
    {
        Command command = new(
            "leaders",
            "Show which node leads each election, since when, and which processes would take over.");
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
        Answer answer =
            await AnswerLimit.AskAsync(options, limit => AskAsync(options, name, limit.Token), cancellationToken);
        (KeyValuePair<string, LeaderInfo?>[] shown, string[] known, Doubt? doubt) = answer;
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
                : LeaderText.NoSuchElection(name, known));
            host.WriteError(answer.WhyNoProcess!);
            return ExitCodes.NothingFound;
        }

        exitCode = host.Write(
            writer =>
            {
                foreach ((string election, LeaderInfo? leader) in shown)
                {
                    Standbys? standbys = answer.Led.GetValueOrDefault(election);
                    writer.WriteLine(json
                        ? LeaderText.JsonOf(election, leader, answer.Unled.GetValueOrDefault(election), standbys)
                        : LeaderText.Of(election, leader));
                }
            },
            exitCode);

        // The details name nodes. On standard output, a script that looks for the leader's node would find them.
        foreach ((string election, _) in json ? [] : shown)
        {
            foreach (string line in answer.Unled.GetValueOrDefault(election)?.Lines
                ?? answer.Led.GetValueOrDefault(election)?.Lines
                ?? ["The standbys are not known, because corosync did not answer in time."])
            {
                host.WriteError($"{PrintableText.Of(election)}: {line}");
            }
        }

        return exitCode;
    }

    private static async ValueTask<Answer> AskAsync(
        QuorumConnectionOptions options, string? name, CancellationToken cancellationToken)
    {
        // The standbys are given up before the command's limit, which would take the leaders with it.
        using CancellationTokenSource late = new(options.ConnectTimeout * 0.7);
        await using PacemakerQuestion question = new(options, cancellationToken);
        LeaderList list =
            await LeaderList.FindAsync(AnswerLimit.PartOf(options), TimeProvider.System, cancellationToken);
        (list.AsksRoles, list.NoTimeForRoles) = (true, late.Token);
        Task<(ClusterView, PacemakerView?, PacemakerLeaders.Answer)> asking =
            AskPacemakerAsync(question, list, options, cancellationToken);
        Task<IReadOnlyDictionary<string, LeaderInfo?>> listing =
            list.AskAsync(list.Elections.Where(IsWanted), cancellationToken);
        await Task.WhenAll(listing, asking);
        (ClusterView first, PacemakerView? pacemakerView, PacemakerLeaders.Answer pacemaker) = await asking;

        // What a program or the resource agent says goes before Pacemaker's word, which can be older.
        SortedDictionary<string, LeaderInfo?> leaders = new(StringComparer.Ordinal);
        foreach ((string election, LeaderInfo? leader) in (await listing).Concat(pacemaker.Chosen))
        {
            leaders[election] = leaders.GetValueOrDefault(election) ?? leader;
        }

        string[] known = [.. list.Elections.Union(leaders.Keys, StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        KeyValuePair<string, LeaderInfo?>[] shown = [.. leaders.Where(pair => IsWanted(pair.Key))];
        string[] unled = [.. shown.Where(static pair => pair.Value is null).Select(static pair => pair.Key)];

        // Quorum is read last, because a node that was just cut off still says "quorate" when the question begins.
        using MembershipReader reader = new(AnswerLimit.PartOf(options), TimeProvider.System);
        bool needsQuorum = unled.Length > 0 || shown.Length == 0;
        QuorumMembership? quorum = needsQuorum ? (await reader.ReadAsync(cancellationToken)).Value : null;
        string? whyUnseen = !needsQuorum ? null
            : WhyNoQuorum(quorum, list.Configuration) ?? WhyJoinedLate(first, quorum!.Members)
                ?? await WhyMinorityAsync(quorum, list.Configuration, pacemakerView, options, cancellationToken);
        Doubt? doubt = FindDoubt(unled, pacemaker, whyUnseen);
        return new(shown, known, doubt)
        {
            Unled = new(
                unled.Except(doubt?.Elections ?? [], StringComparer.Ordinal)
                    .ToDictionary(static election => election, Explain, StringComparer.Ordinal),
                StringComparer.Ordinal),
            Led = shown.Where(pair => pair.Value is not null && list.ProcessesOf(pair.Key) is not null).ToDictionary(
                static pair => pair.Key, pair => Standbys.Of(pair.Value!, OnMembers(pair.Key)), StringComparer.Ordinal),
            WhyNoProcess = shown.Length == 0 && doubt is null
                ? await NoProcess.ExplainAsync(AnswerLimit.PartOf(options), cancellationToken)
                : null,
        };

        NoLeader Explain(string election) => NoLeader.Of(
            [.. OnMembers(election)],
            pacemaker.Chosen.ContainsKey(election) ? true : list.HasPacemaker ? false : null);

        IEnumerable<NamedProcess> OnMembers(string election) => NamedProcess.OnMembers(list, election, IsMember);

        bool IsMember(NodeId id) => quorum?.Members.Contains(id)
            ?? first.Nodes.Any(node => node.Id == id && node.State != ClusterNodeState.Absent);

        bool IsWanted(string election) => name is null || string.Equals(election, name, StringComparison.Ordinal);
    }

    // Null if an election whose leader has not answered has none.
    private static Doubt? FindDoubt(string[] unled, PacemakerLeaders.Answer pacemaker, string? whyUnseen)
    {
        if (pacemaker.WhyNot is { } whyNot)
        {
            // Pacemaker may have chosen a leader where no program names one.
            string open = unled.Length == 0 ? "" : $"{WhoLeads(unled)}, or ";
            return new(unled, $"{open}which leaders Pacemaker has chosen, because {whyNot}. Ask as root on a node "
                + "where 'crm_mon -1' answers." + (whyUnseen is null ? "" : $" Also, {whyUnseen}"));
        }

        if (whyUnseen is not null)
        {
            return new(unled, $"{WhoLeads(unled)}, because {whyUnseen}");
        }

        return unled.Intersect(pacemaker.Lost, StringComparer.Ordinal).ToArray() is [_, ..] lost
            ? new(lost, $"{WhoLeads(lost)}, because Pacemaker last saw the resource on an absent or unclean node. The "
                + "leader may still work there. See 'quorum status'.")
            : null;

        static string WhoLeads(string[] elections) => $"who leads {string.Join(", ", elections)}".TrimEnd();
    }

    // Null if this node is quorate. quorum: null if corosync has not reported it.
    private static string? WhyNoQuorum(QuorumMembership? quorum, ClusterConfiguration configuration)
    {
        if (quorum is not { Quorate: false })
        {
            return quorum is null ? "this node may not be quorate. Ask on a node that is." : null;
        }

        string absent = string.Join(", ", configuration.Nodes
            .Where(node => !quorum.Members.Contains(node.Key))
            .Select(static node => PrintableText.Of(node.Value.Name ?? $"node {node.Key}")));
        return "this node is not quorate. Ask on a node that is. If there is none, nobody can lead until quorum is "
            + $"back.{(absent.Length == 0 ? "" : $" Absent: {absent}.")} 'quorum status' says what brings quorum back.";
    }

    // Null unless a minority has met other nodes since the first view. Their leader may not have heard the question.
    internal static string? WhyJoinedLate(ClusterView first, NodeList members) =>
        first.Nodes.Any(node => node.State == ClusterNodeState.Absent && members.Contains(node.Id))
            && first.Explain().IsExclusive != true
            ? "this node has met other nodes during the question. Ask again."
            : null;

    // Null unless a leader can work on an absent node, although this node is quorate.
    private static async Task<string?> WhyMinorityAsync(
        QuorumMembership quorum,
        ClusterConfiguration configuration,
        PacemakerView? pacemaker,
        QuorumConnectionOptions options,
        CancellationToken cancellationToken) =>
        (configuration is { HasOwnPosition: true, Votes: { } votes } && votes.IsExclusive(quorum.Members))
            || !UnseenLeader.IsPossible(
                await ClusterView.ReadAsync(AnswerLimit.PartOf(options), cancellationToken), pacemaker)
            ? null
            : "this node is quorate without a majority of the configured votes. A leader may work on an absent node, "
                + "so ask there too. See 'quorum status'.";

    // WhyNot: null with an answer, and if the cluster has no Pacemaker.
    private static async Task<(ClusterView, PacemakerView?, PacemakerLeaders.Answer)> AskPacemakerAsync(
        PacemakerQuestion question,
        LeaderList list,
        QuorumConnectionOptions options,
        CancellationToken cancellationToken)
    {
        await using ClusterViewReader reader = new(AnswerLimit.PartOf(options)) { Configuration = list.Configuration };
        ClusterView view = await reader.ReadAsync(cancellationToken);
        PacemakerAnswer answer = await question.EndAsync(view);
        return (view, answer.View, answer.View is { } pacemaker
            ? await PacemakerLeaders.ReadAsync(pacemaker, view, options.ConnectTimeout / 4, cancellationToken)
            : new(
                [with(StringComparer.Ordinal)],
                [],
                answer.IsInUse || list.HasPacemaker ? (answer with { IsInUse = true }).Note : null));
    }

    // Known: the names of all elections, also of those that were not asked.
    private sealed record Answer(KeyValuePair<string, LeaderInfo?>[] Shown, string[] Known, Doubt? Doubt)
    {
        // The elections that are known to have no leader.
        public required SortedDictionary<string, NoLeader> Unled { get; init; }

        // The elections that have a leader, unless their processes could not be listed.
        public required Dictionary<string, Standbys> Led { get; init; }

        // Null unless it is known that there is no election to show.
        public string? WhyNoProcess { get; init; }
    }

    // Elections: those that may have a leader which this node cannot see. Text: what is not known, and why.
    private sealed record Doubt(string[] Elections, string Text);
}
