using Quorum.Managed.Protocol;

namespace Quorum.Managed.Cli;

// What status and check add where Pacemaker can be asked. Quorum alone does not say whether services run: they wait
// for a fencing, and none starts on a node in standby.
internal static class PacemakerText
{
    // Longer lists of services are cut.
    private const int MostNames = 5;

    // On Monday, the weekend's fencing is still news.
    private static readonly TimeSpan FencingNews = TimeSpan.FromDays(3);

    // What an administrator should know besides the problems. Nothing on a healthy cluster.
    public static IEnumerable<string> Sentences(PacemakerAnswer answer, ClusterView view)
    {
        if (answer.Note is { } note)
        {
            yield return $"Pacemaker: not known, because {note}.";
        }

        if (answer.View is not { } pacemaker)
        {
            yield break;
        }

        if (Modes(pacemaker, view) is { } modes)
        {
            yield return modes;
        }

        foreach (PacemakerNode node in pacemaker.AllNodes.Where(IsFencingNews))
        {
            yield return $"{node.Name} was fenced {FencingReasons.Describe(node.Fencings.Last!, pacemaker, view)}.";
        }

        if (!pacemaker.HasFencing && view.Nodes.Count > 1)
        {
            bool isTwoNode = view.Votes?.Flags.HasFlag(VoteQuorumFlags.TwoNode) == true;
            yield return "Pacemaker: fencing is disabled. " + (isTwoNode
                ? "If the two nodes lose sight of each other, both run the services, and data is lost."
                : "If a node hangs or is cut off, its services start on another node while they may still run there.");
        }
    }

    // Whether status shows the node's last fencing: it is recent, or the node has not been back since.
    public static bool IsFencingNews(PacemakerNode node) => node.Fencings.Last is { } last
        && (node is { IsOnline: false, WasBack: false } || DateTimeOffset.UtcNow - last.At < FencingNews);

    // corosync's command alone gives quorum, and leaves each service stopped until the absent nodes count as fenced.
    public static string? Remedy(QuorumExplanation explanation, PacemakerView pacemaker, ClusterView view, bool hasPcs)
    {
        string[] unclean =
        [
            .. view.Nodes.Where(node => explanation.Absent.Contains(node.Id)
                && pacemaker.Find(node.Id) is not { IsOnline: false, IsUnclean: false }).Select(NameOf),
        ];
        string absent = string.Join(
            " and ", view.Nodes.Where(node => explanation.Absent.Contains(node.Id)).Select(NameOf));
        bool isOne = explanation.Absent.Count == 1;
        return hasPcs && explanation.IsWaitingAlone
            ? $"Only if you are sure that {absent} {(isOne ? "is" : "are")} off: 'pcs quorum unblock' gives this side "
                + "quorum, and lets Pacemaker start the services. If "
                + $"{(isOne ? "it still runs" : "one of them still runs")}, both sides may act, and data is lost."
            : explanation.Remedy is { } remedy && unclean.Length > 0 && pacemaker.HasFencing
                ? $"{remedy} Pacemaker then fences {(unclean.Length == 1 ? "it" : "them")} and starts the services. If "
                    + $"the fencing fails, make sure again that {(unclean.Length == 1 ? "it is" : "they are")} off. "
                    + "The services start after "
                    + string.Join(" and ", unclean.Select(Confirm)) + "."
            : explanation.Remedy;

        static string Confirm(string name) => $"'stonith_admin {PlainText.ShellOption("--confirm", name)}'";
    }

    // Why no node would be left to run the services, if these leave; null if one is.
    public static string? WhyIdle(PacemakerView pacemaker, ClusterView view, IReadOnlyCollection<NodeId> leaving)
    {
        ClusterNode[] left =
        [
            .. view.Nodes.Where(node => node.State == ClusterNodeState.Member && !leaving.Contains(node.Id)),
        ];
        return pacemaker.IsInMaintenance
            ? "Pacemaker is in maintenance mode, and moves no service to another node."
            : pacemaker.StopsAll ? "Pacemaker keeps all services stopped (stop-all-resources)."
            : Array.Exists(left, node => pacemaker.Find(node.Id) is { TakesServices: true }) ? null
            : "No node is left that runs Pacemaker's services: " + string.Join(", ", left.Select(node =>
                $"{NameOf(node)} ({pacemaker.Find(node.Id)?.Describe(isMember: true) ?? "not known"})")) + ".";
    }

    // The nodes and services that are not simply online and managed; null if there are none.
    private static string? Modes(PacemakerView pacemaker, ClusterView view)
    {
        (string Who, string? Words)[] all =
        [
            .. view.Nodes.Select(node => (NameOf(node), pacemaker.Find(node.Id)?.Describe(
                node.State is ClusterNodeState.Member or ClusterNodeState.Leaving, pacemaker.HasFencing))),
            .. pacemaker.RemoteNodes.Select(static node => (node.Name, node.DescribeRemote())),
            ("the whole cluster", pacemaker.IsInMaintenance ? "maintenance: no service is started, moved or stopped"
                : pacemaker.StopsAll ? "stop-all-resources: all services are kept stopped"
                : null),
            Services(static service => service.IsDisabled, "disabled"),
            Services(IsUnmanagedItself, "unmanaged"),
            .. pacemaker.Services.Select(KeptDown).OfType<string>().Distinct(StringComparer.Ordinal).Take(MostNames)
                .Select(words => Services(one => string.Equals(KeptDown(one), words, StringComparison.Ordinal), words)),
        ];
        string text = string.Join(
            ", ", all.Where(static one => one.Words is not null).Select(static one => $"{one.Who} ({one.Words})"));
        return text.Length == 0 ? null : $"Pacemaker: {text}.";

        // 'pcs resource manage' would not help the others.
        bool IsUnmanagedItself(PacemakerService service) =>
            service is { IsManaged: false, IsBlocked: false } && !pacemaker.IsInMaintenance
            && !pacemaker.AllNodes.Any(node =>
                node.IsInMaintenance && service.Nodes.Contains(node.Name, StringComparer.Ordinal));

        (string, string?) Services(Func<PacemakerService, bool> isSo, string words) =>
            pacemaker.Services.Where(isSo).Select(static service => service.Name).ToArray() switch
            {
                [] => ("", null),
                [var name] => ("service " + name, words),
                { Length: > MostNames } names => ($"{names.Length} services", words),
                var names => ($"services {string.Join(", ", names[..^1])} and {names[^1]}", words),
            };
    }

    // Null unless the configuration keeps the service stopped or unpromoted on purpose.
    private static string? KeptDown(PacemakerService service) => service.StopReason is { IsIntended: true } reason
        ? $"{(service.IsStopped ? "stopped" : "unpromoted")}: {reason.Text}"
        : null;

    private static string NameOf(ClusterNode node) => node.Name ?? $"node {node.Id}";
}
