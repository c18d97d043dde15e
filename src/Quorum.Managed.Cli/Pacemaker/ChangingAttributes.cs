using System.Xml.Linq;

namespace Quorum.Managed.Cli;

// The node attributes that constraints use and that a move can change, each with the nodes on which it can change.
// Pacemaker does not record who has set an attribute, so in doubt an attribute counts.
internal sealed class ChangingAttributes(XElement cib, Dictionary<string, string[]> nodesByName)
{
    private const string Agents = "/usr/lib/ocf/resource.d";

    public IReadOnlyList<string> Names { get; } = Placement.Sorted(nodesByName.Keys);

    // Those that count only because no node has them.
    public IReadOnlyList<string> Unset { get; private init; } = [];

    // All nodes on which one of them can change.
    public string[] Nodes => Placement.Sorted(nodesByName.Values.SelectMany(static nodes => nodes));

    // changes: what the scheduler plans for each service.
    public static ChangingAttributes Find(
        XElement cib, PacemakerView pacemaker, IReadOnlyList<ServiceChange> changes, string[] leaving)
    {
        StringComparer same = StringComparer.Ordinal;
        string[] staying = [.. OnlineNodesOf(pacemaker).Except(leaving, same)];
        ServiceChange[] acting = [.. changes.Where(static change => change.IsNoticeable)];
        Dictionary<string, string[]?> calls = pacemaker.Services.Select(static one => one.Agent).Distinct(same)
            .ToDictionary(static agent => agent, AttributeCallsOf, same);

        // An attribute can also appear where it is not yet, if an agent that may set attributes runs there.
        string[] reached = Placement.Sorted(
            acting.Where(change => calls[change.Service.Agent] is not []).SelectMany(static one => one.After.Nodes));
        ILookup<string?, string> setters =
            cib.Descendants("primitive").ToLookup(one => AttributeSetBy(cib, one), static one => one.Text("id"), same);
        HashSet<string> keepers = setters.Where(static one => one.Key is not null).SelectMany(static ids => ids)
            .ToHashSet(StringComparer.Ordinal);
        bool maySetAny = acting.Any(one => calls[one.Service.Agent] is not [] && !keepers.Contains(one.Service.Name));
        List<string> unset = [];
        Dictionary<string, string[]> nodesByName = Cib.Constraints(cib)
            .SelectMany(constraint => UsedBy(cib, constraint))
            .Distinct(same)
            .Select(name => (name, nodes: NodesOf(name).Intersect(staying, same).ToArray()))
            .Where(static one => one.nodes.Length > 0)
            .ToDictionary(same);
        return new ChangingAttributes(cib, nodesByName) { Unset = unset };

        bool Sets(string agent, string name) => calls[agent]?.Contains(name, same) == true;

        IEnumerable<string> NodesOf(string name)
        {
            // Pacemaker's own attributes describe the node, except the one that marks the coordinator.
            if (name is ['#', ..])
            {
                return name is "#is_dc" ? staying : [];
            }

            if (setters.Contains(name))
            {
                return acting.Where(change => setters[name].Any(change.Service.IsNamed)).SelectMany(NodesWithActions);
            }

            string[] transient = NodesWith(cib.Elements("status").Elements("node_state"), name);
            string[] permanent = NodesWith(cib.Elements("configuration").Elements("nodes").Elements("node"), name);

            // It is an administrator's switch, unless there is an agent that may set it.
            if (permanent.Length == 0 && transient.Length == 0 && !calls.Keys.Any(agent => Sets(agent, name)))
            {
                unset.Add(name);
                return maySetAny ? staying : [];
            }

            // No node that stays has it yet, so nothing shows where it belongs.
            if (permanent.Length == 0 && !transient.Intersect(staying, same).Any())
            {
                return staying;
            }

            // Administrators set permanent attributes, such as a node's site. Few agents do.
            return transient.Length > 0 || acting.Any(change => Sets(change.Service.Agent, name))
                ? [.. transient, .. permanent, .. reached]
                : [];
        }
    }

    // The rules of a location constraint. A rule can stand for one that is defined elsewhere.
    public static IEnumerable<XElement> RulesOf(XElement cib, XElement parent) =>
        parent.Elements("rule").Select(rule => Cib.Resolve(cib, rule));

    // The comparisons with node attributes in a rule and in the rules inside of it.
    public static IEnumerable<XElement> ExpressionsOf(XElement cib, XElement rule)
    {
        List<XElement> rules = [rule];
        for (int i = 0; i < rules.Count; i++)
        {
            rules.AddRange([.. RulesOf(cib, rules[i]).Except(rules)]);
        }

        return rules.Elements("expression");
    }

    // The attributes whose values a constraint uses as they are: as a score, or to say which nodes are together.
    public static IEnumerable<string> ValuesUsedBy(XElement cib, XElement constraint) =>
        RulesOf(cib, constraint).Attributes("score-attribute")
            .Concat(constraint.Attributes("node-attribute"))
            .Select(static attribute => attribute.Value);

    // Empty if the attribute does not change.
    public string[] NodesOf(string name) => nodesByName.GetValueOrDefault(name, []);

    // The attributes in the service's own constraints. If it has none, it depends on another service's.
    public IReadOnlyList<string> NamesFor(PacemakerService service)
    {
        IEnumerable<string> used = Cib.Constraints(cib)
            .Where(constraint => service.IsNamed(constraint.Text("rsc"))
                || service.Ids.Any(id => constraint.Has("rsc-pattern", PlainConstraints.PatternFor(id))))
            .SelectMany(constraint => UsedBy(cib, constraint));
        return Names.Intersect(used, StringComparer.Ordinal).ToArray() is [_, ..] own ? own : Names;
    }

    public static IEnumerable<string> UsedBy(XElement cib, XElement constraint) => RulesOf(cib, constraint)
        .SelectMany(rule => ExpressionsOf(cib, rule))
        .Select(static expression => expression.Text("attribute"))
        .Concat(ValuesUsedBy(cib, constraint));

    // These agents exist to keep one attribute, on the node that they run on. Null for other agents.
    private static string? AttributeSetBy(XElement cib, XElement primitive)
    {
        XElement template = primitive.Attribute("template") is { } id
            ? cib.Descendants("template").FirstOrDefault(one => one.Has("id", id.Value), primitive)
            : primitive;
        string? defaultName = template.Text("type") switch
        {
            "ping" or "pingd" => "pingd",
            "attribute" => "opa-" + primitive.Text("id"),
            "ifspeed" => "ifspeed",
            "ethmonitor" => "ethmonitor-" + Parameter("interface"),
            _ => null,
        };
        return defaultName is null ? null : Parameter("name") ?? defaultName;

        string? Parameter(string name) =>
            Cib.ValueOf(primitive, "instance_attributes", name) ?? Cib.ValueOf(template, "instance_attributes", name);
    }

    private static IEnumerable<string> OnlineNodesOf(PacemakerView pacemaker) =>
        pacemaker.AllNodes.Where(static node => node.IsOnline).Select(static node => node.Name);

    private static IEnumerable<string> NodesWithActions(ServiceChange change)
    {
        HashSet<string> nodes = [with(StringComparer.Ordinal), .. change.Before.Nodes];
        nodes.SymmetricExceptWith(change.After.Nodes);
        return nodes.Concat(change.Restarted);
    }

    private static string[] NodesWith(IEnumerable<XElement> nodes, string name) =>
    [
        .. from node in nodes
           where node.Elements("transient_attributes").Append(node)
               .Any(owner => Cib.ValueOf(owner, "instance_attributes", name) is not null)
           select node.Text("uname"),
    ];

    // The words of the lines in which the agent's script calls a tool that sets attributes, also as $CRM_ATTR. Null if
    // the agent has no script that can be read. agent: ocf:PROVIDER:TYPE.
    private static string[]? AttributeCallsOf(string agent)
    {
        if (agent.Split(':', StringSplitOptions.RemoveEmptyEntries) is not ["ocf", var provider, var type])
        {
            return null;
        }

        try
        {
            return
            [
                .. File.ReadLines(Path.Join(Agents, provider, type))
                    .Where(static line => line.Contains("crm_attr", StringComparison.OrdinalIgnoreCase)
                        || line.Contains("attrd_updater", StringComparison.OrdinalIgnoreCase))
                    .SelectMany(static line => line.Split(' ', '\t', '"', '\'', '=', ';')),
            ];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
