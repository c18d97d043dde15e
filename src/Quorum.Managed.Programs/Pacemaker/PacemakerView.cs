using System.Text.Json;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Programs;

// What Pacemaker knows of the cluster, and corosync does not: whether an absent node was fenced or stopped cleanly,
// which nodes run no services, and the state of the services. check --without and exec --pacemaker decide by it. No
// claim that a node is or stays quorate may rest on it, because a node can be alive while Pacemaker takes it for gone.
internal sealed record PacemakerView
{
    // The nodes that corosync has too.
    public IReadOnlyList<PacemakerNode> Nodes { get; init; } = [];

    // Remote nodes and guest nodes. They run services, and have neither corosync, nor an id, nor a vote.
    public IReadOnlyList<PacemakerNode> RemoteNodes { get; init; } = [];

    public IReadOnlyList<PacemakerService> Services { get; init; } = [];

    // What the services consist of, as crm_mon lists it.
    public IReadOnlyList<PacemakerResource> Resources { get; init; } = [];

    public IReadOnlyList<ServiceBan> Bans { get; init; } = [];

    // Whether services run only on nodes that a constraint allows (symmetric-cluster=false).
    public bool IsOptIn { get; init; }

    // False if the answer lacks the list of resources. An empty list would mean that nothing runs.
    public bool ListsServices { get; init; }

    // Whether Pacemaker leaves all services as they are, whatever happens (maintenance-mode).
    public bool IsInMaintenance { get; init; }

    // Whether Pacemaker keeps all services stopped (stop-all-resources).
    public bool StopsAll { get; init; }

    // Whether it fences lost nodes at all: fencing-enabled, which was stonith-enabled before Pacemaker 3.
    public bool HasFencing { get; init; } = true;

    // Pacemaker has chosen no coordinator yet. Until then it calls all nodes unclean and all services stopped.
    public bool IsStarting { get; init; }

    // Why it is not known whether yellow health keeps services away from a node. Null if that is known or not needed.
    public ToolFailure? HealthFailure { get; init; }

    public IEnumerable<PacemakerNode> AllNodes => Nodes.Concat(RemoteNodes);

    public PacemakerNode? Find(NodeId id) => Nodes.FirstOrDefault(node => node.Id == id);

    // Whether Pacemaker has this node of corosync, under the same id and name.
    public bool Knows(ClusterNode node) =>
        Find(node.Id) is { } known && (node.Name is null || NodeNames.AreSame(node.Name, known.Name));

    public PacemakerView WithEachNode(Func<PacemakerNode, PacemakerNode> change) =>
        this with { Nodes = [.. Nodes.Select(change)], RemoteNodes = [.. RemoteNodes.Select(change)] };

    // The view of a cluster in which nodes with yellow health take services.
    public PacemakerView WithoutYellow() =>
        WithEachNode(static node => node.BadHealth is "yellow" ? node with { BadHealth = null } : node);

    // corosync's view, with Pacemaker's name for each node that corosync.conf does not name.
    public ClusterView AddNames(ClusterView view) => view with
    {
        Nodes = [.. view.Nodes.Select(node => node with { Name = node.Name ?? Find(node.Id)?.Name })],
    };

    // Whether Pacemaker is going to cut the node's power, whatever corosync says about the node now.
    public bool WillFence(PacemakerNode node) =>
        node.Fencings.IsPending || (node.IsUnclean && HasFencing && !IsStarting);

    // What Pacemaker adds to corosync's state of a node, in a few words. Null if there is nothing.
    public string? Describe(ClusterNode node) => Find(node.Id) is { } known
        ? (known with { IsInMaintenance = known.IsInMaintenance || IsInMaintenance }).Describe(
            node.State is ClusterNodeState.Member or ClusterNodeState.Leaving, HasFencing)
        : "not known to Pacemaker";

    // The field "pacemaker" of a node, the same wherever nodes are written as JSON.
    public void Write(Utf8JsonWriter json, ClusterNode node)
    {
        if (Find(node.Id) is { } known)
        {
            Write(json, known, Describe(node));
        }
    }

    public void Write(Utf8JsonWriter json, PacemakerNode node, string? text)
    {
        json.WriteStartObject("pacemaker");
        json.WriteBoolean("online", node.IsOnline);
        json.WriteBoolean("standby", node.IsStandby);
        json.WriteBoolean("maintenance", node.IsInMaintenance || IsInMaintenance);
        json.WriteBoolean("unclean", node.IsUnclean);
        if (node.FencedAt is { } time)
        {
            json.WriteString("fencedAt", time.UtcDateTime);
        }

        json.WriteString("text", text);
        node.Fencings.Last?.Write(json);
        json.WriteEndObject();
    }
}
