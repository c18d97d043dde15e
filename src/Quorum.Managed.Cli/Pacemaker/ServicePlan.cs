using System.Xml;

namespace Quorum.Managed.Cli;

// What becomes of one service if nodes leave. To: where it runs afterwards. IsStranded: it runs nowhere then, or it is
// promoted nowhere.
internal sealed record ServiceMove(string Service, IReadOnlyList<string> To, bool IsStranded, string Text);

// Reads the actions that crm_simulate plans when these nodes stop, and says what they mean for each service.
//
// Source: the schema crm_simulate-2.24.rng, and answers of Pacemaker 2.1.5 and 3.0.0.
internal sealed class ServicePlan(IReadOnlyList<string> nodes)
{
    private readonly List<(string Resource, Step? Step)> _steps = [];
    private readonly HashSet<string?> _stopping = [];
    private bool _hasActions;
    private bool _isOk;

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
            string? resource = xml.GetAttribute("resource");
            _steps.Add((PacemakerService.NameOf(resource ?? ""), resource is null ? null : StepOf(xml)));
        }
    }

    // The services that change, the stranded ones first. Null if the answer lacks a part or has an unknown action:
    // "nothing moves" would be a guess then.
    public IReadOnlyList<ServiceMove>? MovesOf(PacemakerView pacemaker)
    {
        ILookup<string, Step> steps =
            _steps.ToLookup(static one => one.Resource, static one => one.Step!, StringComparer.Ordinal);
        return !_isOk || !_hasActions || !_stopping.IsSupersetOf(nodes) || _steps.Exists(static one => one.Step is null)
            ? null
            : [
                .. ServicesOf(pacemaker).Select(service => MoveOf(service, [.. StepsOf(service, steps)]))
                    .OfType<ServiceMove>().OrderByDescending(static move => move.IsStranded),
            ];
    }

    private static Step? StepOf(XmlReader xml)
    {
        string? source = xml.GetAttribute("source") ?? xml.GetAttribute("node");
        string? place = xml.GetAttribute("dest") ?? source;
        bool isPromoted = (xml.GetAttribute("next-role") ?? xml.GetAttribute("role")) is "Promoted" or "Master";
        return place is null ? null : xml.GetAttribute("action") switch
        {
            "start" or "reload" => new Step(null, place),
            "stop" => new Step(source, null),
            "move" or "migrate" => new Step(source, place, Promotes: isPromoted),
            "restart" or "recover" => new Step(source, place, Restarts: true),
            "promote" => new Step(source, place, Promotes: true),
            "re-promote" => new Step(source, place, Promotes: true, Demotes: true),
            "demote" => new Step(source, place, Demotes: true),
            _ => null,
        };
    }

    // The resource inside a bundle runs on guest nodes. Its steps are given the nodes of their containers.
    private static IEnumerable<Step> StepsOf(PacemakerService service, ILookup<string, Step> steps)
    {
        return service.Instances.Select(static one => PacemakerService.NameOf(one.Id)).Distinct(StringComparer.Ordinal)
            .SelectMany(name => steps[name])
            .Select(step => step with
            {
                From = ReplicaOn(step.From)?.Host ?? step.From,
                To = ReplicaOn(step.To) is { } replica
                    ? steps[replica.Container].Select(static one => one.To).FirstOrDefault(replica.Host)
                    : step.To,
            });

        Replica? ReplicaOn(string? node) =>
            service.Instances.Select(static one => one.Replica).FirstOrDefault(one => one?.IsGuest(node) == true);
    }

    private static string[] Set(IEnumerable<string?> names) =>
        [.. new SortedSet<string>(names.OfType<string>(), StringComparer.Ordinal)];

    private bool Leaves(string node) => nodes.Contains(node, StringComparer.Ordinal);

    // Null if the service stays as it is.
    private ServiceMove? MoveOf(PacemakerService service, Step[] steps)
    {
        StringComparer same = StringComparer.Ordinal;
        string[] before = Set(service.Nodes);
        string[] after = Set(before.Except(steps.Select(static step => step.From), same)
            .Concat(steps.Select(static step => step.To)).Except(nodes, same));
        string[] promoted = Set(service.Instances.SelectMany(static one => one.IsPromoted ? one.Nodes : []));
        string[] demoted = Set(steps.Where(static step => step.Demotes).Select(static step => step.From));
        string[] promotedAfter = Set(promoted.Except(demoted, same)
            .Concat(steps.Where(static step => step.Promotes).Select(static step => step.To)).Intersect(after, same));
        string restarted = string.Join(", ", Set(steps.Where(static step => step.Restarts)
            .Select(static step => step.To).Intersect(before, same).Intersect(after, same)));
        bool isThere = before.Any(Leaves);
        bool losesPromoted = promoted.Except(promotedAfter, same).Any();
        string places = string.Join(", ", after);
        (bool isStranded, string? words) = service switch
        {
            _ when promoted.SequenceEqual(promotedAfter, same) && before.SequenceEqual(after, same) => (false,
                demoted.Length > 0 && restarted.Length == 0 ? $"is demoted and promoted again on {demoted[0]}" : null),
            _ when before.Length == 0 => (false, $"starts on {places}"),
            { IsManaged: false } when !service.IsClone || after.Length == 0 || losesPromoted =>
                (true, $"is {(service.IsBlocked ? "blocked" : "unmanaged")}, so Pacemaker does not move it"),
            { IsDisabled: true } => (false, "is being stopped anyway"),
            _ when after.Length == 0 => (true, isThere ? "has nowhere to go" : $"stops on {before[0]} too"),
            _ when losesPromoted && promotedAfter.Length == 0 => (true, $"runs on {places}, and is promoted nowhere"),
            _ when !promoted.SequenceEqual(promotedAfter, same) =>
                (false, $"is promoted on {string.Join(", ", promotedAfter)}"),
            { IsClone: true } => (false, $"runs on {places}"),
            _ => (false, isThere ? $"moves to {places}" : $"moves from {before[0]} to {places}"),
        };
        words = restarted.Length == 0 ? words : $"{(words is null ? "" : words + ", and ")}is restarted on {restarted}";
        return words is null ? null : new(service.Name, isStranded && !service.IsClone ? [] : after, isStranded, words);
    }

    // One action: an instance leaves the node From, and is on the node To afterwards.
    private sealed record Step(
        string? From, string? To, bool Restarts = false, bool Promotes = false, bool Demotes = false);
}
