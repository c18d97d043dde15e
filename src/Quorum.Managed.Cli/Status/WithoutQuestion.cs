using System.Diagnostics;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Cli;

// check --without: may these nodes be taken down? lists: the nodes as the user has named them.
internal sealed class WithoutQuestion(QuorumConnectionOptions options, string[] lists, bool countsServices)
{
    private const string ThisNode = ".";
    private const string ById = "id:";

    private bool WantsMoves => countsServices || !CrmSimulate.IsSlow;

    public async ValueTask<StatusReport> AskAsync(AnswerLimit limit)
    {
        long start = Stopwatch.GetTimestamp();
        await using PacemakerQuestion question = new(options, limit.Token);
        StatusReport report = await AskCorosyncAsync();
        long answered = Stopwatch.GetTimestamp();
        PacemakerAnswer pacemaker = await question.EndAsync(report.Details.View);
        (WithoutAnswer answer, string[] down) = Judge(report.With(pacemaker));
        ServicePlan plan = new(down);
        IReadOnlyList<ServiceMove>? moves = null;
        if (answer.ServicesStay == true && pacemaker.View is { ListsServices: true } known)
        {
            // The last fifth of the time is for asking corosync again.
            TimeSpan patience = (options.ConnectTimeout * 0.8) - Stopwatch.GetElapsedTime(start);
            moves = !plan.ServicesOf(known).Any(plan.Affects) ? []
                : WantsMoves && await CrmSimulate.RunAsync(null, down, plan.Read, patience, limit.Token)
                    ? plan.MovesOf(known)
                    : null;
        }

        if (StatusReport.IsOld(answered))
        {
            report = await AskCorosyncAsync();
            (answer, _) = Judge(report.With(pacemaker));
        }

        return report.With(pacemaker) with
        {
            Without = answer.ServicesStay == true ? AddMoves(answer, moves, plan, pacemaker.View!) : answer,
        };

        ValueTask<StatusReport> AskCorosyncAsync() =>
            StatusQuestion.AskAsync(options, wantsMembers: true, details: options.ConnectTimeout, limit);
    }

    private static ClusterNode[] Find(ClusterView view, string word) =>
        string.Equals(word, ThisNode, StringComparison.Ordinal) ? [.. view.Nodes.Where(static node => node.IsLocal)]
        : word.StartsWith(ById, StringComparison.Ordinal)
            ? [.. view.Nodes.Where(node => string.Equals(ById + node.Id, word, StringComparison.Ordinal))]
        : NodeNames.Find(view.Nodes, word);

    // db1 (id:1, 10.0.0.1): each of these words names the node.
    private static string Describe(ClusterNode node)
    {
        string addresses = string.Concat(node.Addresses.Select(static address => ", " + address));
        return $"{node.Name ?? $"node {node.Id}"} ({ById}{node.Id}{addresses})";
    }

    private static WithoutAnswer NotKnown(string why) => new(new QuorumForecast(null, $"Not known: {why}."));

    // Whether Pacemaker's answer is missing although it could have been had, so that there is no yes. Users who may
    // not or cannot ask Pacemaker, as in a container, still get the answer about the votes.
    private static bool IsMissed(PacemakerAnswer pacemaker) => pacemaker.Outcome switch
    {
        PacemakerOutcome.NotRunning or PacemakerOutcome.Silent or PacemakerOutcome.OtherCluster => pacemaker.IsInUse,
        PacemakerOutcome.NotInstalled or PacemakerOutcome.Refused or PacemakerOutcome.TooOld => false,
        PacemakerOutcome.Answered => false,
    };

    // A member that Pacemaker is about to fence or to shut down is as good as gone.
    private static IEnumerable<PacemakerNode> Going(PacemakerView pacemaker, ClusterView view, List<NodeId> named) =>
        view.Nodes.Where(node => node.State == ClusterNodeState.Member && !named.Contains(node.Id))
            .Select(node => pacemaker.Find(node.Id))
            .OfType<PacemakerNode>()
            .Where(node => pacemaker.WillFence(node) || node is { IsOnline: true, IsShuttingDown: true });

    // corosync allows a blank in a node's name. Such a name is one word.
    private IEnumerable<string> WordsFor(ClusterView view) => lists
        .SelectMany(static list => list.Split(',', StringSplitOptions.TrimEntries))
        .SelectMany(part => Find(view, part).Length > 0 ? [part] : WordList.Split(part));

    // Down: Pacemaker's names of all nodes that will be gone, and are online now.
    private (WithoutAnswer Answer, string[] Down) Judge(StatusReport report)
    {
        ClusterView view = report.Details.View;
        PacemakerView? pacemaker = report.Pacemaker.View;
        if (report.Details.Explanation is not { } explanation || view.Part(ClusterPartKind.Configuration).IsMissing)
        {
            // That the node is quorate now is no answer to this question.
            return (NotKnown("corosync did not report the votes and the nodes"), []);
        }

        if (IsMissed(report.Pacemaker) && view.Nodes.Any(static node => node.Name is null)
            && WordsFor(view).FirstOrDefault(word => Find(view, word).Length == 0) is { } unknown)
        {
            return (NotKnown($"corosync has no node '{unknown}', and {report.Pacemaker.Note}"), []);
        }

        (List<NodeId> named, List<PacemakerNode> remote) = Resolve(view, pacemaker);
        PacemakerNode[] going = pacemaker is null ? [] : [.. Going(pacemaker, view, named)];
        NodeId[] leaving = [.. named, .. going.Select(static node => node.Id)];
        QuorumForecast forecast = explanation.Without(leaving);
        if (leaving.Length == 0 && forecast.StaysQuorate == true)
        {
            string names = string.Join(" and ", remote.Select(static node => node.Name));
            forecast = new QuorumForecast(true, $"Stays quorate without {names}: remote and guest nodes have no vote.");
        }

        WithoutAnswer answer = new(forecast)
        {
            Notes =
            [
                .. going.Select(node => $"{node.Name} counts as leaving, because "
                    + (pacemaker!.WillFence(node) ? "its fencing is pending." : "it is shutting down.")),
            ],
        };
        if (forecast.StaysQuorate != true)
        {
            return (answer, []);
        }

        if (pacemaker is null)
        {
            string? why = report.Pacemaker.Note ?? (countsServices ? "there is no Pacemaker to ask" : null);
            answer = answer with { IsInDoubt = IsMissed(report.Pacemaker) || countsServices };
            return (why is null
                ? answer
                : answer.Add($"Whether a node is left that runs Pacemaker's services is not known: {why}."), []);
        }

        answer = ClusterProblems.OfNodeLists(view, pacemaker) is { } lists ? answer.Add(lists.Text) : answer;
        return PacemakerText.WhyIdle(pacemaker, view, leaving) is { } idle
            ? (answer.Add(idle) with { ServicesStay = false }, [])
            : (answer with { ServicesStay = true },
            [
                .. leaving.Select(pacemaker.Find).OfType<PacemakerNode>().Concat(remote)
                    .Where(static node => node.IsOnline).Select(static node => node.Name)
                    .Distinct(StringComparer.Ordinal),
            ]);
    }

    // Each word is exactly one node, or a usage error: a yes about another machine would be a wrong one.
    private (List<NodeId> Named, List<PacemakerNode> Remote) Resolve(ClusterView view, PacemakerView? pacemaker)
    {
        List<NodeId> named = [];
        List<PacemakerNode> remote = [];
        IReadOnlyList<PacemakerNode> remoteNodes = pacemaker?.RemoteNodes ?? [];
        foreach (string word in WordsFor(view))
        {
            switch (Find(view, word))
            {
                case [var node]:
                    named.Add(node.Id);
                    break;
                case [] when remoteNodes.Where(node => NodeNames.AreSame(node.Name, word)).ToArray() is [var node]:
                    remote.Add(node);
                    break;
                case []:
                    string all = string.Join(
                        ", ", view.Nodes.Select(Describe).Concat(remoteNodes.Select(static node => node.Name)));
                    throw new UsageException($"--without: there is no node '{word}'. There are {all}.");
                case var found:
                    throw new UsageException(
                        $"--without: '{word}' can be {string.Join(" or ", found.Select(Describe))}. Write "
                        + $"{ById}{found[0].Id} or {ById}{found[1].Id}.");
            }
        }

        return (named, remote);
    }

    private WithoutAnswer AddMoves(
        WithoutAnswer answer, IReadOnlyList<ServiceMove>? moves, ServicePlan plan, PacemakerView pacemaker)
    {
        answer = answer with
        {
            Moves = moves,
            CountsServices = countsServices,
            IsInDoubt = countsServices && moves is null,
        };
        int count = plan.ServicesOf(pacemaker).Count(plan.Affects);
        string affected = count == 1 ? "1 service is affected" : $"{count} services are affected";
        return moves?.Count(static move => move.IsStranded) switch
        {
            null when !pacemaker.ListsServices => answer.Add("The services are not known: crm_mon did not list them."),
            null when !WantsMoves => answer.Add($"{affected}: --services shows where each will run."),
            null => answer.Add(
                $"{affected}, and crm_simulate did not say where each will run. It needs Pacemaker 2.1, and in a "
                + "large cluster a longer --timeout."),
            0 => answer,
            // Constraints, capacities or shutdown-lock can keep all services away from nodes that look usable.
            _ when moves.All(static move => move.To.Count == 0)
                && moves.Count == plan.ServicesOf(pacemaker).Count(static service => service.Nodes.Any()) =>
                answer.Add("But Pacemaker would run no service on the other nodes.") with { ServicesStay = false },
            1 => answer.Add("But 1 service does not continue."),
            var lost => answer.Add($"But {lost} services do not continue."),
        };
    }
}
