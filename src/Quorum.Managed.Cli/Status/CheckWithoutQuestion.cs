using System.Diagnostics;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Cli;

// check --without: may these nodes be taken down? lists: the nodes as the user has named them.
internal sealed class CheckWithoutQuestion(QuorumConnectionOptions options, string[] lists, bool countsServices)
{
    private const string ThisNode = ".";
    private const string ById = "id:";

    private static readonly ServiceForecast.Missing QuorumDoesNotStay = new(NoForecast.QuorumDoesNotStay, null);

    private static readonly ServiceForecast.Missing ClusterChanged = new(
        NoForecast.ClusterChanged,
        "What becomes of the services is not known: the cluster changed while Pacemaker was asked. Ask again.");

    public async ValueTask<StatusReport> AskAsync(AnswerLimit limit)
    {
        long start = Stopwatch.GetTimestamp();
        await using PacemakerQuestion question = new(options, limit.Token);
        StatusReport report = await AskCorosyncAsync();
        PacemakerAnswer pacemaker = await question.AddStopReasonsAsync(await question.EndAsync(report.Details.View));
        Judgement judgement = Judge(report.With(pacemaker));

        // The last fifth of the time is for asking corosync again.
        TimeSpan timeout = (options.ConnectTimeout * 0.8) - Stopwatch.GetElapsedTime(start);
        ServiceForecast services = judgement.NoForecast
            ?? await new ServiceForecaster(pacemaker.View!, judgement.Down)
                .ForecastAsync(evenIfSlow: countsServices, timeout, limit.Token);
        if (report.IsOld)
        {
            StatusReport fresh = await AskCorosyncAsync();
            Judgement again = Judge(fresh.With(pacemaker));
            bool isSameQuestion = judgement.NoForecast is null && fresh.HasSameMembership(report);
            services = again.NoForecast ?? (isSameQuestion ? services : ClusterChanged);
            (report, judgement) = (fresh, again);
        }

        return report.With(pacemaker) with
        {
            Without = new CheckWithoutAnswer(judgement.Quorum, judgement.Notes, services, countsServices),
        };

        async ValueTask<StatusReport> AskCorosyncAsync()
        {
            StatusReport answer = await StatusQuestion.AskAsync(options, wantsMembers: true, limit);
            return await StatusQuestion.AddDetailsAsync(
                answer, options, (options.ConnectTimeout - answer.AnswerDuration) / 2);
        }
    }

    private static ClusterNode[] Find(ClusterView view, string word, bool takesHostNames = true) =>
        string.Equals(word, ThisNode, StringComparison.Ordinal) ? [.. view.Nodes.Where(static node => node.IsLocal)]
        : word.StartsWith(ById, StringComparison.Ordinal)
            ? [.. view.Nodes.Where(node => string.Equals(ById + node.Id, word, StringComparison.Ordinal))]
        : NodeNames.Find(view.Nodes, word, takesHostNames);

    // db1 (id:1, 10.0.0.1): each of these words names the node.
    private static string Describe(ClusterNode node)
    {
        string addresses = string.Concat(node.Addresses.Select(static address => ", " + address));
        return $"{node.Name ?? $"node {node.Id}"} ({ById}{node.Id}{addresses})";
    }

    private static Judgement NotKnown(string why) =>
        new(new QuorumForecast(null, $"Not known: {why}."), [], QuorumDoesNotStay);

    private static string WhyNotExplained(StatusReport report) =>
        report is { State: QuorumState.Unknown, Details.Missing: null }
            ? "this node's own state is unknown"
            : "corosync did not report the votes and the nodes"
                + (report.Details.Missing is { IsLate: true } ? " in time. Give a longer --timeout" : "");

    // Whether the cluster uses Pacemaker and its answer is missing, which rules out exit code 0. That includes users
    // who may not or cannot ask it, as in a container: root could get a no.
    private static bool IsMissed(PacemakerAnswer pacemaker) =>
        pacemaker is { IsInUse: true, Outcome: not PacemakerOutcome.Answered };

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

    private Judgement Judge(StatusReport report)
    {
        ClusterView view = report.Details.View;
        PacemakerView? pacemaker = report.Pacemaker.View;
        if (report.Details.Explanation is not { } explanation || view.Part(ClusterPartKind.Configuration).IsMissing)
        {
            // That the node is quorate now is no answer to this question.
            return NotKnown(WhyNotExplained(report));
        }

        if (WhyNotResolved(view, report.Pacemaker) is { } unknown)
        {
            return NotKnown(unknown);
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

        List<string> notes =
        [
            .. going.Select(node => $"{node.Name} counts as leaving, because "
                + (pacemaker!.WillFence(node) ? "its fencing is pending." : "it is shutting down.")),
        ];
        if (forecast.StaysQuorate != true)
        {
            return new Judgement(forecast, notes, QuorumDoesNotStay);
        }

        if (pacemaker is null)
        {
            string? why = report.Pacemaker.Note ?? (countsServices ? "there is no Pacemaker to ask" : null);
            return new Judgement(forecast, notes, new ServiceForecast.Missing(
                IsMissed(report.Pacemaker) ? NoForecast.PacemakerMissed : NoForecast.PacemakerNotAvailable,
                why is null ? null : $"Whether a node is left that runs Pacemaker's services is not known: {why}."));
        }

        if (ClusterProblems.OfNodeLists(view, pacemaker) is { } difference)
        {
            notes.Add(difference.Text);
        }

        if (PacemakerText.WhyIdle(pacemaker, view, leaving) is { } idle)
        {
            return new Judgement(forecast, notes, pacemaker.HealthFailure is { } failure
                && PacemakerText.WhyIdle(pacemaker.WithoutYellow(), view, leaving) is null
                ? new(NoForecast.PacemakerMissed, $"Whether yellow nodes take services is not known: {failure.Note}.")
                : new(NoForecast.NoNodeLeft, idle));
        }

        IEnumerable<string> down = leaving.Select(pacemaker.Find).OfType<PacemakerNode>().Concat(remote)
            .Where(static node => node.IsOnline).Select(static node => node.Name).Distinct(StringComparer.Ordinal);
        return new Judgement(forecast, notes, NoForecast: null) { Down = [.. down] };
    }

    // Why a word may name a node that is not known here, which is no usage error. Null if all nodes are known.
    private string? WhyNotResolved(ClusterView view, PacemakerAnswer pacemaker) =>
        view.ConfigurationState == ConfigurationState.Lost ? ConfigurationReader.RefusedReload
        : IsMissed(pacemaker) && view.Nodes.Any(static node => node.Name is null)
            && WordsFor(view).FirstOrDefault(word => Find(view, word).Length == 0) is { } unknown
            ? $"corosync has no node '{unknown}', and {pacemaker.Note}"
        : null;

    // Each word is exactly one node, or a usage error: exit code 0 would be wrong if it were about another machine.
    private (List<NodeId> Named, List<PacemakerNode> Remote) Resolve(ClusterView view, PacemakerView? pacemaker)
    {
        List<NodeId> named = [];
        List<PacemakerNode> remote = [];
        IReadOnlyList<PacemakerNode> remoteNodes = pacemaker?.RemoteNodes ?? [];
        foreach (string word in WordsFor(view))
        {
            // The name of a remote node goes before a host name that is only the address of another node.
            PacemakerNode[] remotes = [.. remoteNodes.Where(node => NodeNames.AreSame(node.Name, word))];
            switch (Find(view, word, takesHostNames: remotes.Length == 0))
            {
                case [var node]:
                    named.Add(node.Id);
                    break;
                case [] when remotes is [var node]:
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

    // What follows from the answers of corosync and crm_mon. NoForecast: null if the scheduler has to be asked.
    private sealed record Judgement(
        QuorumForecast Quorum, IReadOnlyList<string> Notes, ServiceForecast.Missing? NoForecast)
    {
        // Pacemaker's names of all nodes that will be gone, and are online now.
        public string[] Down { get; init; } = [];
    }
}
