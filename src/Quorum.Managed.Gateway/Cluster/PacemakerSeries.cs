using System.Globalization;
using System.Xml;
using Prometheus;

namespace Quorum.Managed.Gateway;

// The metrics that begin with ha_cluster_pacemaker_. Names, labels and values are those of ha_cluster_exporter, so that
// its dashboards and alerts work. They are made while an answer of crm_mon is read, and written once for all scrapes.
internal sealed class PacemakerSeries
{
    private static readonly string[] NodeStates =
        ["online", "standby", "standby_onfail", "maintenance", "pending", "unclean", "shutdown", "expected_up"];

    // "Wed Dec  9 00:36:48 2026": the node that changed the configuration writes its local time, without the zone.
    private static readonly string[] TimeFormats = ["ddd MMM d HH:mm:ss yyyy", "ddd MMM d HH:mm:ss yyyy zzz"];

    private readonly CollectorRegistry _registry = Prometheus.Metrics.NewCustomRegistry();

    // The node whose attributes or history the reader is in.
    private string _node = "";

    // When and by whom the configuration was changed last. Null if crm_mon has not reported that.
    public string? LastChange { get; private set; }

    // A number, or +INFINITY. 0 if it is neither.
    public static double Score(string? text) => Cib.Score(text) ?? 0;

    // Takes one element of crm_mon's answer.
    public void Read(string section, XmlReader reader)
    {
        switch (section, reader.Name)
        {
            case ("summary", "last_change"):
                ReadLastChange(reader);
                break;
            case ("nodes", "node") when reader.Depth == 2:
                ReadNode(reader);
                break;
            case ("node_attributes" or "node_history", "node"):
                _node = Text(reader, "name");
                break;
            case ("node_attributes", "attribute"):
                Gauge("node_attributes", "The attributes of each node, in the labels.", "node", "name", "value")
                    .WithLabels(_node, Text(reader, "name"), Text(reader, "value")).Set(1);
                break;
            case ("node_history", "resource_history"):
                string id = Text(reader, "id");
                double count = Score(reader.GetAttribute("fail-count"));
                Gauge("fail_count", "How often a resource has failed on a node.", "node", "resource")
                    .WithLabels(_node, id).Set(count >= Cib.Infinity ? double.PositiveInfinity : count);
                Gauge("migration_threshold", "After how many failures a resource leaves a node.", "node", "resource")
                    .WithLabels(_node, id).Set(Score(reader.GetAttribute("migration-threshold")));
                break;
            default:
                break;
        }
    }

    public void Add(PacemakerView view, IEnumerable<LocationConstraint> constraints)
    {
        Gauge("stonith_enabled", "Whether Pacemaker fences nodes that are lost.").Set(view.HasFencing ? 1 : 0);
        Gauge("maintenance_mode_enabled", "Whether the whole cluster is in maintenance mode.")
            .Set(view.IsInMaintenance ? 1 : 0);
        foreach (PacemakerResource resource in view.Resources)
        {
            Add(resource);
        }

        const string help = "How much a resource wants to run on a node: the score of a location constraint.";
        Gauge scores = Gauge("location_constraints", help, "constraint", "node", "resource", "role");
        foreach (LocationConstraint each in constraints)
        {
            scores.WithLabels(each.Id, each.Node, each.Resource, each.Role).Set(each.Score);
        }
    }

    public async Task<ReadOnlyMemory<byte>> ToTextAsync(CancellationToken cancellationToken)
    {
        using MemoryStream text = new();
        await _registry.CollectAndExportAsTextAsync(text, cancellationToken);
        return text.ToArray();
    }

    private static string Text(XmlReader reader, string attribute) => reader.GetAttribute(attribute) ?? "";

    private static bool Is(XmlReader reader, string attribute) => reader.GetAttribute(attribute) is "true";

    private static DateTimeOffset? Time(string text) =>
        DateTimeOffset.TryParseExact(
            text,
            TimeFormats,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AllowWhiteSpaces | DateTimeStyles.AssumeLocal,
            out DateTimeOffset time)
        || DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeLocal, out time)
            ? time
            : null;

    private void ReadLastChange(XmlReader reader)
    {
        LastChange = string.Join(
            ' ', Text(reader, "time"), Text(reader, "user"), Text(reader, "client"), Text(reader, "origin"));
        if (Time(Text(reader, "time")) is { } time)
        {
            Gauge("config_last_change", "When the configuration was changed last, in seconds since 1970.")
                .Set(time.ToUnixTimeSeconds());
        }
    }

    private void ReadNode(XmlReader reader)
    {
        string name = Text(reader, "name");
        string type = Text(reader, "type");
        const string help = "The status of each node; 1 means the node is in that status.";
        Gauge nodes = Gauge("nodes", help, "node", "type", "status");
        foreach (string state in NodeStates)
        {
            nodes.WithLabels(name, type, state).Set(Is(reader, state) ? 1 : 0);
        }

        nodes.WithLabels(name, type, "dc").Set(Is(reader, "is_dc") ? 1 : 0);
    }

    // Stopped instances of a clone have the same labels. A status is then 1 if it holds for any of them.
    private void Add(PacemakerResource resource)
    {
        const string help = "The status of each resource; 1 means the resource is in that status.";
        Gauge all =
            Gauge("resources", help, "node", "resource", "role", "managed", "status", "agent", "group", "clone");
        string role = resource.Role.ToLowerInvariant();
        string managed = resource.IsManaged ? "true" : "false";
        foreach (string node in resource.Nodes.DefaultIfEmpty(""))
        {
            foreach (string state in PacemakerResource.AllStates)
            {
                Gauge.Child series = all.WithLabels(
                    node, resource.Id, role, managed, state, resource.Agent, resource.GroupId, resource.CloneId);
                series.Set(resource.States.Contains(state, StringComparer.Ordinal) ? 1 : series.Value);
            }
        }
    }

    private Gauge Gauge(string name, string help, params string[] labels) =>
        Prometheus.Metrics.WithCustomRegistry(_registry).CreateGauge("ha_cluster_pacemaker_" + name, help, labels);
}
