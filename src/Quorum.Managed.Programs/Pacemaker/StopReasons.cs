using System.Xml.Linq;

namespace Quorum.Managed.Programs;

// Why the configuration keeps a service stopped or unpromoted. Text follows "it is stopped, and". IsIntended:
// that is what the administrator wants, so it is no problem. A ban is not, because it is often a forgotten one.
internal sealed record StopReason(string Text, bool IsIntended);

// Finds these reasons. crm_mon shows only that a service is stopped.
internal sealed class StopReasons
{
    private const string Query = "/cib/configuration/constraints | /cib/configuration/tags | /cib/status/tickets | "
        + "/cib/configuration/resources/*[self::clone or self::master or descendant-or-self::primitive[@template]]";

    private readonly PacemakerView _view;
    private readonly XElement _cib;
    private readonly ILookup<string, PacemakerService> _servicesById;
    private readonly ILookup<string, string> _idsByTag;
    private readonly ILookup<string, string> _idsByTemplate;
    private readonly ILookup<string, string> _constraintByRule;
    private readonly Dictionary<string, StopReason> _reasons = new(StringComparer.Ordinal);
    private readonly ILookup<string, XElement> _ticketStates;
    private readonly HashSet<string> _availableNodes;

    // For each service, the roles that others need and that it lacks. For each of these roles, who needs it.
    private readonly ILookup<string, ResourceRole> _lackedRoles;
    private readonly ILookup<ResourceRole, ResourceRole[]> _dependents;

    // The first reason counts, so nothing is followed twice. That keeps the work linear with large sets and tags.
    private readonly HashSet<ResourceRole> _followedRoles = [];
    private readonly HashSet<ResourceRole[]> _followedSets = [];
    private readonly HashSet<ResourceRole> _explainedRoles = [];

    private StopReasons(PacemakerView view, XElement cib)
    {
        _view = view;
        _cib = cib;
        _servicesById = view.Services.SelectMany(static service => service.Ids, static (service, id) => (service, id))
            .ToLookup(static one => one.id, static one => one.service, StringComparer.Ordinal);
        _idsByTag = cib.Descendants("obj_ref")
            .ToLookup(static one => one.Parent!.Text("id"), static one => one.Text("id"), StringComparer.Ordinal);
        _idsByTemplate = cib.Descendants("primitive").Attributes("template")
            .ToLookup(static one => one.Value, static one => one.Parent!.Text("id"), StringComparer.Ordinal);
        _constraintByRule = Cib.Constraints(cib).Elements("rule")
            .ToLookup(static rule => rule.Text("id"), static rule => rule.Parent!.Text("id"), StringComparer.Ordinal);
        _ticketStates = cib.Descendants("ticket_state").ToLookup(static one => one.Text("id"), StringComparer.Ordinal);
        _availableNodes = view.AllNodes.Where(static node => node.TakesServices).Select(static node => node.Name)
            .ToHashSet(StringComparer.Ordinal);
        _dependents = Cib.Constraints(cib).SelectMany(ServiceDependencies.Of).Concat(OfGroups(view))
            .SelectMany(static one => one.Needed, static (one, needed) => (needed, one.Dependents))
            .ToLookup(static one => one.needed, static one => one.Dependents);
        _lackedRoles = _dependents.Select(static one => one.Key)
            .SelectMany(Lacking, static (role, service) => (role, service))
            .ToLookup(static one => one.service.Name, static one => one.role, StringComparer.Ordinal);
    }

    // Asks cibadmin only if a service is stopped or unpromoted. Without an answer, such a service stays a problem.
    // Throws OperationCanceledException only.
    public static async Task<PacemakerView> AddAsync(
        PacemakerView view, TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (view.IsStarting || view.StopsAll || !view.Services.Any(IsIdle))
        {
            return view;
        }

        ToolResult<XElement> result = await PacemakerTool.AskAsync(
            ["cibadmin", "--query", "--xpath", Query], XElement.Load, timeout, cancellationToken).ConfigureAwait(false);
        if (result.Answer is { } cib)
        {
            return Add(view, cib);
        }

        StopReason unknown = new($"whether that is intended is not known: {result.Failure!.Text}", false);
        return view with
        {
            Services = [.. view.Services.Select(one => IsIdle(one) ? one with { StopReason = unknown } : one)],
        };
    }

    public static PacemakerView Add(PacemakerView view, XElement cib)
    {
        Dictionary<string, StopReason> reasons = new StopReasons(view, cib).Find();
        return view with
        {
            Services = [.. view.Services.Select(one => one with { StopReason = reasons.GetValueOrDefault(one.Name) })],
        };
    }

    private static bool IsIdle(PacemakerService service) =>
        !service.IsDisabled && (service.IsStopped || service.LacksPromotion);

    // A member of a group needs the member before it.
    private static IEnumerable<ServiceDependency> OfGroups(PacemakerView view) =>
        from pair in view.Services.Skip(1).Zip(view.Services)
        let name = pair.First.Instances[0].GroupId
        where name.Length > 0 && string.Equals(name, pair.Second.Instances[0].GroupId, StringComparison.Ordinal)
        select ServiceDependency.Of(new(pair.First.Name, false), new(pair.Second.Name, false));

    // The first reason that is found for a service counts, so the intended ones come first.
    private Dictionary<string, StopReason> Find()
    {
        foreach (XElement constraint in Cib.Constraints(_cib).Where(static one => one.Name.LocalName is "rsc_ticket"))
        {
            if (TicketState(constraint.Text("ticket")) is { } state)
            {
                StopReason reason = new($"needs the ticket {constraint.Text("ticket")}, which {state}", true);
                Explain(TakeHeldBack(ServiceDependencies.OfTicket(constraint)), reason);
            }
        }

        foreach (XElement clone in _cib.Descendants("clone").Concat(_cib.Descendants("master")).Where(static clone =>
            Cib.Number(Cib.ValueOf(clone, "meta_attributes", "promoted-max")
                ?? Cib.ValueOf(clone, "meta_attributes", "master-max")) is 0))
        {
            Explain(HeldBack(new(clone.Text("id"), IsPromoted: true)), new("has promoted-max=0", true));
        }

        foreach (PacemakerService service in _view.Services.Where(static one =>
            one.IsDisabled || (!one.IsStopped && one.Instances.All(static each => each.IsKeptUnpromoted))))
        {
            string state = service.IsDisabled ? "disabled" : "kept unpromoted";
            Explain(TakeWaiting(service), new($"needs {service.Name}, which is {state}", true));
        }

        ILookup<string, ServiceBan> bans = _view.Bans.ToLookup(static ban => ban.Resource, StringComparer.Ordinal);
        foreach (PacemakerService service in _view.Services.Where(IsIdle))
        {
            if (BanOf(service, bans) is { } ban)
            {
                _reasons.TryAdd(service.Name, ban);
            }
        }

        foreach (PacemakerService needed in _view.Services.Where(IsIdle))
        {
            string state = needed.IsStopped ? "stopped" : "promoted on no node";
            foreach (PacemakerService service in TakeWaiting(needed))
            {
                _reasons.TryAdd(service.Name, new($"needs {needed.Name}, which is {state}", false));
            }
        }

        return _reasons;
    }

    // Gives the reason to these services, and to all that wait for them.
    private void Explain(IEnumerable<PacemakerService> services, StopReason reason)
    {
        Queue<PacemakerService> open = new(services);
        while (open.TryDequeue(out PacemakerService? service))
        {
            if (_reasons.TryAdd(service.Name, reason))
            {
                foreach (PacemakerService next in TakeWaiting(service))
                {
                    open.Enqueue(next);
                }
            }
        }
    }

    // The services that are stopped or unpromoted because this one is. The caller must give each of them a reason,
    // because a later call can leave them out.
    private IEnumerable<PacemakerService> TakeWaiting(PacemakerService needed) => _lackedRoles[needed.Name]
        .Where(_followedRoles.Add)
        .SelectMany(role => _dependents[role])
        .Where(_followedSets.Add)
        .SelectMany(TakeHeldBack);

    private IEnumerable<PacemakerService> TakeHeldBack(IEnumerable<ResourceRole> roles) =>
        roles.Where(_explainedRoles.Add).SelectMany(HeldBack);

    // Null if this site may use the ticket.
    private string? TicketState(string ticket)
    {
        XElement? state = _ticketStates[ticket].FirstOrDefault();
        return state?.Flag("granted") != true ? "is not granted here"
            : state.Flag("standby") == true ? "is in standby"
            : null;
    }

    // Null unless the service is banned from every node that could run it.
    private StopReason? BanOf(PacemakerService service, ILookup<string, ServiceBan> bans)
    {
        HashSet<string> nodes = service.IsStopped ? _availableNodes : [with(StringComparer.Ordinal), .. service.Nodes];
        ServiceBan[] own =
        [
            .. service.Ids.SelectMany(id => bans[id])
                .Where(ban => nodes.Contains(ban.Node) && !(ban.IsOfPromotion && service.IsStopped)),
        ];
        if (own.Length == 0 || !nodes.SetEquals(own.Select(static ban => ban.Node)))
        {
            return null;
        }

        string ids = string.Join(", ", own.Select(ConstraintOf).Distinct(StringComparer.Ordinal));
        return new StopReason($"is banned from every available node (constraint {ids})", IsIntended: false);
    }

    // crm_mon names the rule of a constraint that has one.
    private string ConstraintOf(ServiceBan ban) => _constraintByRule[ban.Id].FirstOrDefault(ban.Id);

    // The services with this id that are not in this role on any node.
    private IEnumerable<PacemakerService> Lacking(ResourceRole role) => ServicesOf(role.Id).Where(service =>
        service.IsStopped || (role.IsPromoted && !service.Instances.Any(static one => one.IsPromoted)));

    // The services with this id whose present state is explained if they may not have this role.
    private IEnumerable<PacemakerService> HeldBack(ResourceRole role) =>
        ServicesOf(role.Id).Where(service => IsIdle(service) && service.IsStopped != role.IsPromoted);

    private IEnumerable<PacemakerService> ServicesOf(string id) =>
        _idsByTag[id].Prepend(id)
            .SelectMany(one => _idsByTemplate[one].Prepend(one))
            .SelectMany(one => _servicesById[one]);
}

// A location constraint that keeps a resource away from a node now, or only keeps it from being promoted there.
internal sealed record ServiceBan(string Id, string Resource, string Node, bool IsOfPromotion);
