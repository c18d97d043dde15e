using System.Xml;

namespace Quorum.Managed.Cli;

// Reads the actions that crm_simulate plans when these nodes stop, and assigns them to the services.
//
// Source: the schema crm_simulate-2.24.rng, and answers of Pacemaker 2.1.5 and 3.0.0.
internal sealed class ServicePlan(IReadOnlyList<string> nodes)
{
    private readonly Dictionary<string, List<ServiceStep>> _steps = new(StringComparer.Ordinal);
    private readonly HashSet<string?> _stopping = [with(StringComparer.Ordinal)];
    private bool _hasActions;
    private bool _hasUnknownAction;
    private bool _isOk;

    // False if the answer lacks a part or has an unknown action: "nothing moves" would be a guess then.
    public bool IsComplete => _isOk && _hasActions && !_hasUnknownAction && _stopping.IsSupersetOf(nodes);

    // The services that change, the stranded ones first.
    public static IEnumerable<ServiceMove> MovesOf(IEnumerable<ServiceChange> changes) => changes
        .Where(static change => change.IsNoticeable)
        .Select(ServiceMove.Of)
        .OrderByDescending(static move => move.IsStranded);

    // Fencing devices are left out: any node can use one, whether it is started or not. So is the connection to a
    // remote node that leaves, which has that node's name.
    public IEnumerable<PacemakerService> ServicesOf(PacemakerView pacemaker) => pacemaker.Services.Where(service =>
        !service.IsFencingDevice
        && !(service.Agent.EndsWith(":pacemaker:remote", StringComparison.Ordinal) && Leaves(service.Name)));

    // Whether the service runs on a node that leaves.
    public bool Affects(PacemakerService service) => service.Nodes.Any(Leaves)
        || service.Instances.Any(one => one.Replica is { } replica && Leaves(replica.Guest));

    public void Read(XmlReader xml)
    {
        _hasActions |= xml.Name is "actions";
        _isOk |= xml.Name is "status" && xml.GetAttribute("code") is "0";
        if (xml.Name is "node" && xml.GetAttribute("shutdown") is "true")
        {
            _stopping.Add(xml.GetAttribute("name"));
        }
        else if (xml.Name is "rsc_action" && xml.GetAttribute("blocked") is not "true")
        {
            if (xml.GetAttribute("resource") is { } resource && StepOf(xml) is { } step)
            {
                string name = PacemakerService.NameOf(resource);
                _steps.TryAdd(name, []);
                _steps[name].Add(step);
            }
            else
            {
                _hasUnknownAction = true;
            }
        }
    }

    // One for each service, even if it stays as it is. Null if the answer is not complete.
    public IReadOnlyList<ServiceChange>? ChangesOf(PacemakerView pacemaker) => IsComplete
        ? [.. ServicesOf(pacemaker).Select(service => new ServiceChange(service, StepsOf(service), nodes))]
        : null;

    // The resource inside a bundle runs on guest nodes. Its steps are given the nodes of their containers.
    public ServiceStep[] StepsOf(PacemakerService service)
    {
        return
        [
            .. service.Instances.Select(static one => PacemakerService.NameOf(one.Id)).Distinct(StringComparer.Ordinal)
                .SelectMany(StepsOfResource)
                .Select(step => step with
                {
                    From = ReplicaOn(step.From)?.Host ?? step.From,
                    To = ReplicaOn(step.To) is { } replica
                        ? StepsOfResource(replica.Container).Select(static one => one.To).FirstOrDefault(replica.Host)
                        : step.To,
                }),
        ];

        Replica? ReplicaOn(string? node) =>
            service.Instances.Select(static one => one.Replica).FirstOrDefault(one => one?.IsGuest(node) == true);
    }

    private static ServiceStep? StepOf(XmlReader xml)
    {
        string? source = xml.GetAttribute("source") ?? xml.GetAttribute("node");
        string? place = xml.GetAttribute("dest") ?? source;
        bool isPromoted = (xml.GetAttribute("next-role") ?? xml.GetAttribute("role")) is "Promoted" or "Master";
        return place is null ? null : xml.GetAttribute("action") switch
        {
            "start" or "reload" => new ServiceStep(null, place),
            "stop" => new ServiceStep(source, null),
            "move" or "migrate" => new ServiceStep(source, place, Promotes: isPromoted),
            "restart" or "recover" => new ServiceStep(source, place, Restarts: true),
            "promote" => new ServiceStep(source, place, Promotes: true),
            "re-promote" => new ServiceStep(source, place, Promotes: true, Demotes: true),
            "demote" => new ServiceStep(source, place, Demotes: true),
            _ => null,
        };
    }

    private List<ServiceStep> StepsOfResource(string name) => _steps.GetValueOrDefault(name) ?? [];

    private bool Leaves(string node) => nodes.Contains(node, StringComparer.Ordinal);
}
