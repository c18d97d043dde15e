namespace Quorum.Managed.Programs;

// One of Pacemaker's resources. The instances of a clone count as one service.
internal sealed record PacemakerService(string Name, string Agent)
{
    public IReadOnlyList<ServiceInstance> Instances { get; init; } = [];

    // The failed actions that Pacemaker remembers until somebody cleans up, the newest first.
    public IReadOnlyList<ServiceFailure> Failures { get; init; } = [];

    public bool IsClone { get; init; }

    // A promotable clone that nobody has told to stay unpromoted.
    public bool NeedsPromotion { get; init; }

    // An administrator has stopped it, or one that stands before it in its group.
    public bool IsDisabled { get; init; }

    // Also false while it is blocked, or in maintenance mode of its node or of the cluster.
    public bool IsManaged { get; init; } = true;

    // Its stop has failed without a fencing, so Pacemaker does nothing with it until somebody cleans up.
    public bool IsBlocked => Instances.Any(static instance => instance.IsBlocked);

    public bool IsFencingDevice => Agent.StartsWith("stonith:", StringComparison.Ordinal);

    public IEnumerable<string> Nodes => Instances.SelectMany(static instance => instance.Nodes);

    // The name of a resource in an action, without the number of a clone's instance.
    public static string NameOf(string id) => id.Split(':')[0];
}

// Nodes: where it is active; several only by a fault. IsBusy: Pacemaker is starting, stopping or promoting it.
internal sealed record ServiceInstance(
    IReadOnlyList<string> Nodes, bool IsPromoted, bool IsFailed, bool IsBlocked, bool IsBusy);

// Result: Pacemaker's words, and the agent's own if it has any.
internal sealed record ServiceFailure(string Action, string Node, string Result, DateTimeOffset? At)
{
    // start failed on node1 at 12:35 UTC (not configured: grace is 'x')
    public string Text =>
        $"{Action} failed on {Node}{(At is { } time ? " at " + Fencing.Clock(time) : "")} ({Result})";
}
