using System.Globalization;
using System.Xml;

namespace Quorum.Managed.Cli;

// The leaders that Pacemaker has chosen, by Pacemaker's own word. The resource agent tells corosync on its own node
// only, so without this the other nodes learn of a leader only from a program that runs there.
internal static class PacemakerLeaders
{
    // What the resource agent keeps in the configuration, with the election's name at the end.
    private const string Since = "leader-since-";
    private const string Resource = "leader-resource-";

    private const string Query = "//primitive[@provider='quorum'] | //crm_config//nvpair[starts-with(@name,'leader-')]";

    public static async Task<Answer> ReadAsync(
        PacemakerView pacemaker, ClusterView view, TimeSpan timeout, CancellationToken cancellationToken)
    {
        // Pacemaker 2.1 dropped one of the two colons.
        PacemakerService[] resources =
            [.. pacemaker.Services.Where(static one => one.Agent is "ocf:quorum:leader" or "ocf::quorum:leader")];
        Dictionary<string, string> names = new(StringComparer.Ordinal);
        Dictionary<string, string> stored = new(StringComparer.Ordinal);
        (string Id, int Depth)? primitive = null;
        string? whyNot = pacemaker.IsStarting ? "Pacemaker is starting"
            : !pacemaker.ListsServices ? "Pacemaker did not list its resources"
            : resources.Length == 0 ? null
            : view.Nodes.Any(static node => node.State == ClusterNodeState.Unknown)
                ? "corosync did not report its members"
            : (await CrmMon.QueryAsync(["--xpath", Query], Read, timeout, cancellationToken))?.Note;
        if (whyNot is not null)
        {
            return new([with(StringComparer.Ordinal)], [], whyNot);
        }

        Dictionary<string, LeaderInfo?> leaders = new(StringComparer.Ordinal);
        List<string> lost = [];
        foreach (PacemakerService resource in resources)
        {
            // A resource that is made from a template can have its name from there.
            string name = names.GetValueOrDefault(resource.Name)
                ?? stored.Keys.FirstOrDefault(key => key.StartsWith(Resource, StringComparison.Ordinal)
                    && string.Equals(stored[key], resource.Name, StringComparison.Ordinal))?[Resource.Length..]
                ?? resource.Name;
            leaders[name] = leaders.GetValueOrDefault(name)
                ?? LeaderOf(name, resource, stored.GetValueOrDefault(Since + name), pacemaker, view);
            if (resource.Nodes.Any(place => IsLost(place, pacemaker, view)))
            {
                lost.Add(name);
            }
        }

        return new(leaders, lost, null);

        void Read(XmlReader element)
        {
            primitive = element.Name is "primitive" ? (element.GetAttribute("id") ?? "", element.Depth)
                : element.Depth > primitive?.Depth ? primitive
                : null;
            if (element.Name is "nvpair" && element.GetAttribute("name") is { } key
                && element.GetAttribute("value") is { Length: > 0 } value)
            {
                _ = primitive is { } owner ? key is "name" && names.TryAdd(owner.Id, value) : stored.TryAdd(key, value);
            }
        }
    }

    // A node that is lost and not fenced yet still has the resource. But nobody here knows what it does. corosync
    // reports the loss before Pacemaker calls the node unclean.
    private static bool IsLost(string place, PacemakerView pacemaker, ClusterView view) => pacemaker.AllNodes.Any(
        known => string.Equals(known.Name, place, StringComparison.Ordinal) && (known.IsUnclean
            || view.Nodes.Any(node => node.Id == known.Id && node.State == ClusterNodeState.Absent)));

    private static LeaderInfo? LeaderOf(
        string name, PacemakerService resource, string? since, PacemakerView pacemaker, ClusterView view) =>
        resource.Instances.Where(static one => one is { IsFailed: false, IsBusy: false })
            .SelectMany(static one => one.Nodes).ToArray() is [var place]
        && pacemaker.AddNames(view).Nodes.FirstOrDefault(node => node.State == ClusterNodeState.Member
            && pacemaker.Find(node.Id) is { IsOnline: true } known
            && string.Equals(known.Name, place, StringComparison.Ordinal)) is { } leader
            ? new LeaderInfo(name, leader.Id, LeaderSource.Pacemaker)
            {
                NodeName = leader.Name,
                IsThisNode = leader.IsLocal,
                // A stored entry can lack the time.
                Since = uint.TryParse(since, NumberStyles.None, CultureInfo.InvariantCulture, out uint seconds)
                    ? DateTimeOffset.FromUnixTimeSeconds(seconds)
                    : default,
            }
            : null;

    // Chosen: each election that has a resource, with null where no leader is known. Lost: those whose resource is on a
    // lost node. WhyNot: ends a sentence if Pacemaker's answer is missing.
    public sealed record Answer(Dictionary<string, LeaderInfo?> Chosen, List<string> Lost, string? WhyNot);
}
