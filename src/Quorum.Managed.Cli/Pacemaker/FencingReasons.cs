using System.Xml;

namespace Quorum.Managed.Cli;

// Finds out why Pacemaker had a node fenced. Its history has no reason, and the fencing erases the node's failures. But
// the node that asked keeps the input of each decision in a file, and crm_simulate comes to the same decision again.
internal static class FencingReasons
{
    private const string Inputs = "/var/lib/pacemaker/pengine";

    // Other warnings can have come between the decision and the end of the fencing.
    private const int MostInputs = 3;

    // No fencing takes longer. An older file is of another event.
    private static readonly TimeSpan LongestFencing = TimeSpan.FromMinutes(15);

    // Adds the reason to the node's last fencing, if this node asked for that fencing. Never throws.
    public static async Task<PacemakerNode> AddAsync(
        PacemakerNode node,
        PacemakerView pacemaker,
        ClusterView view,
        TimeSpan timeout,
        CancellationToken cancellationToken)
    {
        if (node.Fencings.Last is not { IsByPacemaker: true, At: { } end } last
            || !IsLocal(pacemaker, view, last.Origin))
        {
            return node;
        }

        await using CrmSimulate scheduler = new(timeout, cancellationToken);
        try
        {
            foreach (FileInfo input in InputsBefore(end, Inputs))
            {
                FencingDecision decision = new(node.Name);
                if (await scheduler.RunAsync(input.FullName, decision.Read) && decision.Reason is { } reason)
                {
                    return node with { Fencings = node.Fencings with { Last = last with { Reason = reason } } };
                }
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or OperationCanceledException)
        {
            // The fencing is shown without its reason.
        }

        return node;
    }

    // The last fencing in words, with the place to look if the reason is not known here.
    public static string Describe(Fencing fencing, PacemakerView pacemaker, ClusterView view) =>
        fencing.Text + (fencing is not { IsByPacemaker: true, Reason: null } ? ""
            : IsLocal(pacemaker, view, fencing.Origin) ? "; for the reason, search Pacemaker's log for 'will be fenced'"
            : $"; 'quorum nodes' on {fencing.Origin} has the reason");

    // A decision to fence is a warning, or an error. The history has whole seconds.
    public static IEnumerable<FileInfo> InputsBefore(DateTimeOffset end, string folder) =>
        ((string[])["pe-warn-*.bz2", "pe-error-*.bz2"]).SelectMany(new DirectoryInfo(folder).EnumerateFiles)
            .Where(file => file.LastWriteTimeUtc < end.UtcDateTime.AddSeconds(1)
                && file.LastWriteTimeUtc > end.UtcDateTime - LongestFencing)
            .OrderByDescending(static file => file.LastWriteTimeUtc)
            .Take(MostInputs);

    private static bool IsLocal(PacemakerView pacemaker, ClusterView view, string node) =>
        view.LocalNode is { } local && string.Equals(pacemaker.Find(local)?.Name, node, StringComparison.Ordinal);
}

// Reads from crm_simulate's answer why the scheduler fences this node.
internal sealed class FencingDecision(string node)
{
    private readonly List<(string Service, ServiceFailure Failure)> _failures = [];
    private string? _reason;

    // "web failed there; its stop failed on node3 at 12:35 UTC (timed out)". Null if the node is not fenced.
    public string? Reason => _reason is not { } reason ? null : reason + _failures
        .Where(one => string.Equals(one.Service, reason.Split(' ', ':')[0], StringComparison.Ordinal))
        .OrderByDescending(static one => one.Failure.At)
        .Select(static one => "; its " + one.Failure.Text)
        .FirstOrDefault();

    public void Read(XmlReader element)
    {
        bool isOfNode = string.Equals(element.GetAttribute("node"), node, StringComparison.Ordinal);
        if (isOfNode && element.Name is "failure")
        {
            _failures.Add(CrmMonReader.FailureOf(element));
        }
        else if (isOfNode && element.Name is "node_action"
            && element.GetAttribute("task")?.StartsWith("Fence", StringComparison.Ordinal) == true)
        {
            _reason = element.GetAttribute("reason");
        }
    }
}
