using System.Diagnostics;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Cli;

// check --without: may these nodes be taken down? words: the nodes as the user has named them. listsServices: whether
// anybody reads what becomes of the services.
internal sealed class WithoutQuestion(
    QuorumConnectionOptions options, string[] words, bool countsServices, bool listsServices)
{
    private const string ThisNode = ".";
    private const string ById = "id:";

    private readonly long _start = Stopwatch.GetTimestamp();

    private bool WantsMoves => countsServices || (listsServices && !ServiceMoves.AreSlow);

    // What is left of the time limit, less a part in which to ask corosync again.
    private TimeSpan Patience =>
        (countsServices ? options.ConnectTimeout * 0.8 : CrmMon.PatienceWithin(options.ConnectTimeout))
        - Stopwatch.GetElapsedTime(_start);

    public async ValueTask<StatusReport> AskAsync(AnswerLimit limit)
    {
        await using PacemakerQuestion question = new(options, limit.Token);
        StatusReport report = await AskCorosyncAsync();
        long answered = Stopwatch.GetTimestamp();

        // The scheduler works while crm_mon does. Most often corosync's names are the right ones.
        string[] guess =
        [
            .. words.SelectMany(word => Find(report.Details.View, word)).Select(static node => node.Name)
                .OfType<string>().Distinct(StringComparer.Ordinal),
        ];
        await using ServiceMoves? early = guess.Length > 0 && !question.HasFailed && WantsMoves
            ? new ServiceMoves(guess, null, Patience, limit.Token)
            : null;
        PacemakerReport pacemaker = await question.EndAsync(report.Details.View);
        (WithoutAnswer answer, string[] down) = Judge(report.With(pacemaker));
        IReadOnlyList<ServiceMove>? moves = null;
        PacemakerView? known = answer.ServicesStay == true ? pacemaker.View : null;
        int services = known is null ? 0 : ServiceMoves.ServicesOn(known, down).Count();
        if (known is not null && services == 0)
        {
            moves = [];
        }
        else if (known is not null && WantsMoves)
        {
            await using ServiceMoves? late = early?.Nodes.ToHashSet(StringComparer.Ordinal).SetEquals(down) == true
                ? null
                : new ServiceMoves(down, known, Patience, limit.Token);
            moves = await (late ?? early)!.EndAsync(known);
        }

        if (StatusReport.IsOld(answered))
        {
            report = await AskCorosyncAsync();
            (answer, _) = Judge(report.With(pacemaker));
        }

        return report.With(pacemaker) with { Without = AddMoves(answer, moves, services) };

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

    // A member that Pacemaker is about to fence or to shut down is as good as gone.
    private static IEnumerable<PacemakerNode> Going(PacemakerView pacemaker, ClusterView view, List<NodeId> named) =>
        view.Nodes.Where(node => node.State == ClusterNodeState.Member && !named.Contains(node.Id))
            .Select(node => pacemaker.Find(node.Id))
            .OfType<PacemakerNode>()
            .Where(node => pacemaker.WillFence(node) || node is { IsOnline: true, IsShuttingDown: true });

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

        if (report.Pacemaker.IsSilent && view.Nodes.Any(static node => node.Name is null)
            && Array.Find(words, word => Find(view, word).Length == 0) is { } unknown)
        {
            return (NotKnown($"corosync has no node '{unknown}', and {report.Pacemaker.WhyNot}"), []);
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
            // Who may not ask Pacemaker, or cannot, still gets the answer about the votes.
            string? why = report.Pacemaker.WhyNot ?? (countsServices ? "there is no Pacemaker to ask" : null);
            answer = answer with { IsInDoubt = report.Pacemaker.IsSilent || countsServices };
            return (why is null
                ? answer
                : answer.Add($"Whether a node is left that runs Pacemaker's services is not known: {why}."), []);
        }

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
        foreach (string word in words)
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

    // services: how many run on the nodes that go down.
    private WithoutAnswer AddMoves(WithoutAnswer answer, IReadOnlyList<ServiceMove>? moves, int services)
    {
        if (answer.ServicesStay != true)
        {
            return answer;
        }

        answer = answer with
        {
            Moves = moves,
            CountsServices = countsServices,
            IsInDoubt = countsServices && moves is null,
        };
        string affected = services == 1 ? "1 service is affected" : $"{services} services are affected";
        return moves?.Count(static move => move.IsStranded) switch
        {
            null when !WantsMoves => answer.Add($"{affected}: --services shows where each will run."),
            null => answer.Add(
                $"{affected}, and crm_simulate did not say in time where each will run. It needs Pacemaker 2.1, "
                + "and in a large cluster a longer --timeout."),
            0 => answer,
            1 => answer.Add("But 1 service does not continue."),
            var lost => answer.Add($"But {lost} services do not continue."),
        };
    }
}
