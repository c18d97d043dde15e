namespace Quorum.Managed.Cli;

// One of the scheduler's actions: an instance leaves the node From, and is on the node To afterwards.
internal sealed record ServiceStep(
    string? From, string? To, bool Restarts = false, bool Promotes = false, bool Demotes = false);

// Where a service runs, and where it is promoted. Both lists are sorted.
internal sealed record Placement(string[] Nodes, string[] Promoted)
{
    public static Placement Of(PacemakerService service) => new(
        Sorted(service.Nodes), Sorted(service.Instances.SelectMany(static one => one.IsPromoted ? one.Nodes : [])));

    public static string[] Sorted(IEnumerable<string?> names) =>
        [.. new SortedSet<string>(names.OfType<string>(), StringComparer.Ordinal)];

    public bool IsSameAs(Placement other) =>
        Nodes.SequenceEqual(other.Nodes, StringComparer.Ordinal)
        && Promoted.SequenceEqual(other.Promoted, StringComparer.Ordinal);

    // The placement after these steps, once the leaving nodes are gone.
    public Placement After(IReadOnlyList<ServiceStep> steps, IEnumerable<string> leaving)
    {
        HashSet<string?> nodes = [with(StringComparer.Ordinal), .. Nodes];
        nodes.ExceptWith(steps.Select(static step => step.From));
        nodes.UnionWith(steps.Select(static step => step.To));
        nodes.ExceptWith(leaving);

        HashSet<string?> promoted = [with(StringComparer.Ordinal), .. Promoted];
        promoted.ExceptWith(steps.Where(static step => step.Demotes).Select(static step => step.From));
        promoted.UnionWith(steps.Where(static step => step.Promotes).Select(static step => step.To));
        promoted.IntersectWith(nodes);
        return new Placement(Sorted(nodes), Sorted(promoted));
    }
}

internal enum ServiceChangeKind
{
    None,
    PromotedAgain,
    Starts,
    NotManaged,
    Disabled,
    Stops,
    PromotedNowhere,
    PromotedElsewhere,
    OtherInstances,
    Moves,
}

// Decides what the scheduler's steps mean for one service when these nodes leave.
internal sealed class ServiceChange
{
    public ServiceChange(PacemakerService service, IReadOnlyList<ServiceStep> steps, IReadOnlyList<string> leaving)
    {
        Service = service;
        Before = Placement.Of(service);
        After = Before.After(steps, leaving);
        RunsOnLeavingNode = Before.Nodes.Intersect(leaving, StringComparer.Ordinal).Any();
        Demoted = Placement.Sorted(steps.Where(static step => step.Demotes).Select(static step => step.From));
        Restarted = Placement.Sorted(steps.Where(static step => step.Restarts).Select(static step => step.To)
            .Intersect(Before.Nodes, StringComparer.Ordinal)
            .Intersect(After.Nodes, StringComparer.Ordinal));
    }

    public PacemakerService Service { get; }

    public Placement Before { get; }

    public Placement After { get; }

    public bool RunsOnLeavingNode { get; }

    public string[] Demoted { get; }

    // The nodes on which it stops and starts again.
    public string[] Restarted { get; }

    public ServiceChangeKind Kind => Service switch
    {
        _ when Before.IsSameAs(After) =>
            Demoted.Length > 0 && Restarted.Length == 0 ? ServiceChangeKind.PromotedAgain : ServiceChangeKind.None,
        _ when Before.Nodes.Length == 0 => ServiceChangeKind.Starts,
        { IsManaged: false } when !Service.IsClone || After.Nodes.Length == 0 || LosesPromotedInstance =>
            ServiceChangeKind.NotManaged,
        { IsDisabled: true } => ServiceChangeKind.Disabled,
        _ when After.Nodes.Length == 0 => ServiceChangeKind.Stops,
        _ when LosesPromotedInstance && After.Promoted.Length == 0 => ServiceChangeKind.PromotedNowhere,
        _ when !Before.Promoted.SequenceEqual(After.Promoted, StringComparer.Ordinal) =>
            ServiceChangeKind.PromotedElsewhere,
        { IsClone: true } => ServiceChangeKind.OtherInstances,
        _ => ServiceChangeKind.Moves,
    };

    public bool IsNoticeable => Kind != ServiceChangeKind.None || Restarted.Length > 0;

    public bool IsStranded =>
        Kind is ServiceChangeKind.NotManaged or ServiceChangeKind.Stops or ServiceChangeKind.PromotedNowhere;

    private bool LosesPromotedInstance => Before.Promoted.Except(After.Promoted, StringComparer.Ordinal).Any();
}
