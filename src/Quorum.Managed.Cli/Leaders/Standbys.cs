namespace Quorum.Managed.Cli;

// The processes of an election that has a leader, and which of them would take over. It has only what corosync and the
// processes have said. Processes: only those on members.
internal sealed record Standbys(LeaderInfo Leader, IReadOnlyList<NamedProcess> Processes)
{
    // Pacemaker chooses a node whether or not a program runs there.
    public bool ProgramLeads => IsElected || Processes.Any(static one => one.Process.Leads);

    // Null if none is known, but a process that does not answer may be one.
    public int? Count => Processes.Count(IsStandby) is var count and > 0 ? count
        : Processes.Any(MayBeStandby) ? null
        : 0;

    // Whether the leading process itself has said that it leads. Others on Pacemaker's node name that node too.
    public bool HasLeaderAnswered =>
        Processes.Any(static one => one.Process is { Leads: true, NamesLeader: true, IsIdle: false });

    public bool HasSuccessor => Successor is not null;

    // A standby that is ready, on another node than the leader's. If no program leads on Pacemaker's node, each standby
    // gives that as its reason to wait, but would lead as soon as the resource moved.
    public NamedProcess? Successor => Processes.FirstOrDefault(one =>
        IsStandby(one) && one.Member.NodeId != Leader.NodeId
        && one.Process.Answer is { IsBusy: false } answer && (answer.Reason is null || !ProgramLeads));

    // A summary, and then a line for each other process that wants to lead, or may want to.
    public IEnumerable<string> Lines => Processes
        .Where(one => !one.Process.Leads
            && (one.Process.Role is not (null or ElectionRole.Observer) || MayBeStandby(one)))
        .Select(static one => $"  {one}: {one.State}")
        .Prepend(Summary)
        .Prepend(ProgramLeads
            ? null
            : $"Pacemaker has chosen {LeaderText.NameOf(Leader)}, but no program leads there.")
        .OfType<string>();

    private bool IsElected => Leader.Source == LeaderSource.Election;

    // On the node that Pacemaker has chosen, each process answers with that choice, and not with its role.
    private string Summary => Count switch
    {
        null => "No standby is known, but a process does not answer.",
        0 when IsElected => "No standby. If the leader ends, no process takes over.",
        0 => "No standby on another node. If the resource moves, no process takes over.",
        var count => (count == 1 ? "1 standby" : $"{count} standbys")
            + (HasSuccessor ? "." : ", but none is ready to take over on another node."),
    };

    public static Standbys Of(LeaderInfo leader, IEnumerable<NamedProcess> processes) => new(
        leader,
        [.. processes.Select(one => one with { Process = one.Process with { Leads = Leads(one.Process, leader) } })]);

    private static bool Leads(ElectionProcess process, LeaderInfo leader) => process.Member.NodeId == leader.NodeId
        && (leader.Source == LeaderSource.Election
            ? process is { NamesLeader: true, IsIdle: false }
            : process.HasPacemakersTerm);

    // A candidate that has another source than the leader does not follow it.
    private bool IsStandby(NamedProcess one) => one.Process.Role == ElectionRole.Candidate
        && (IsElected ? one.Process.Elects : one.Process is { Elects: false, Answer: not { IgnoresPacemaker: true } });

    // Pacemaker's standbys are in no group of their own, so only their answers tell them from observers.
    private bool MayBeStandby(NamedProcess one) => !IsElected && one.Process is { Role: null, HasAnswered: false };
}
