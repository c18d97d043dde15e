using System.Xml;

namespace Quorum.Managed.Cli;

// What becomes of one service if nodes leave. To: where it runs afterwards. IsStranded: it runs nowhere then, or it is
// promoted nowhere.
internal sealed record ServiceMove(string Service, IReadOnlyList<string> To, bool IsStranded, string Text);

// Reads the actions that crm_simulate plans when these nodes are down, and says what they mean for each service.
internal sealed class ServicePlan(IReadOnlyList<string> nodes)
{
    private readonly List<Step> _steps = [];

    // Source: the schema crm_simulate-2.24.rng, and answers of Pacemaker 2.1.5.
    public void Read(XmlReader element)
    {
        if (element.Name is not "rsc_action" || element.GetAttribute("blocked") is "true"
            || element.GetAttribute("resource") is not { } resource)
        {
            return;
        }

        string service = PacemakerService.NameOf(resource);
        string? node = element.GetAttribute("node");
        string? source = element.GetAttribute("source");
        string? destination = element.GetAttribute("dest");
        string? place = destination ?? node ?? source;
        _steps.Add(element.GetAttribute("action") switch
        {
            "stop" => new Step(service) { From = node ?? source },
            "promote" => new Step(service) { From = source, To = place, Promoted = place },
            "demote" => new Step(service) { From = source, To = place, Demoted = source ?? node },
            // start, move, migrate, restart, recover
            _ => new Step(service) { From = source, To = place },
        });
    }

    // The services of the nodes, and others that move or stop with them. The stranded ones come first.
    public IReadOnlyList<ServiceMove> MovesOf(PacemakerView pacemaker)
    {
        ILookup<string, Step> steps = _steps.ToLookup(static step => step.Service, StringComparer.Ordinal);
        return
        [
            .. pacemaker.Services.Where(static service => !service.IsFencingDevice && service.Nodes.Any())
                // The connection to a remote node has that node's name, and ends with it.
                .Where(service => !service.Agent.EndsWith(":pacemaker:remote", StringComparison.Ordinal)
                    || !nodes.Contains(service.Name, StringComparer.Ordinal))
                .Select(service => MoveOf(service, [.. steps[service.Name]]))
                .OfType<ServiceMove>()
                .OrderByDescending(static move => move.IsStranded),
        ];
    }

    // Null if the service stays as it is.
    private ServiceMove? MoveOf(PacemakerService service, Step[] steps)
    {
        string[] before = [.. service.Nodes];
        string[] after =
        [
            .. before.Except(steps.Select(static step => step.From).OfType<string>(), StringComparer.Ordinal)
                .Union(steps.Select(static step => step.To).OfType<string>(), StringComparer.Ordinal)
                .Except(nodes, StringComparer.Ordinal)
                .Order(StringComparer.Ordinal),
        ];
        string[] promoted =
            [.. service.Instances.Where(static one => one.IsPromoted).SelectMany(static one => one.Nodes)];
        string[] promotedAfter =
        [
            .. promoted.Intersect(after, StringComparer.Ordinal)
                .Except(steps.Select(static step => step.Demoted).OfType<string>(), StringComparer.Ordinal)
                .Union(steps.Select(static step => step.Promoted).OfType<string>(), StringComparer.Ordinal),
        ];
        bool isThere = before.Intersect(nodes, StringComparer.Ordinal).Any();
        bool losesPromoted = promoted.Except(promotedAfter, StringComparer.Ordinal).Any();
        if (!losesPromoted && !before.Except(after, StringComparer.Ordinal).Any())
        {
            return null;
        }

        string places = string.Join(", ", after);
        (bool isStranded, string words) = service switch
        {
            { IsManaged: false } when !service.IsClone || after.Length == 0 || losesPromoted =>
                (true, $"is {(service.IsBlocked ? "blocked" : "unmanaged")}, so Pacemaker does not move it"),
            { IsDisabled: true } => (false, "is being stopped anyway"),
            _ when after.Length == 0 => (true, isThere ? "has nowhere to go" : $"stops on {before[0]} too"),
            _ when losesPromoted && promotedAfter.Length == 0 => (true, $"runs on {places}, and is promoted nowhere"),
            _ when losesPromoted => (false, $"is promoted on {string.Join(", ", promotedAfter)}"),
            { IsClone: true } => (false, $"runs on {places}"),
            _ => (false, isThere ? $"moves to {places}" : $"moves from {before[0]} to {places}"),
        };
        return new ServiceMove(service.Name, isStranded && !service.IsClone ? [] : after, isStranded, words);
    }

    private sealed record Step(string Service)
    {
        public string? From { get; init; }

        public string? To { get; init; }

        public string? Promoted { get; init; }

        public string? Demoted { get; init; }
    }
}
