using Quorum.Managed.Protocol;

namespace Quorum.Managed.Cli;

// Why nobody leads an election on a quorate node. It has only what corosync, Pacemaker and the processes have said.
// Cause: a word of the JSON, docs/command-json.md. Explanation: whole sentences, with the cure.
internal sealed record NoLeader(string Cause, string Explanation, IReadOnlyList<NamedProcess> Processes)
{
    private const string BecomeCandidate =
        "A program becomes one with RunWhileLeaderAsync, a LeaderBackgroundService or 'quorum exec --leader', and is "
        + "none any more after its work has returned or thrown.";

    private const string WhySilent = "A process does not answer if it is suspended or hangs.";

    // processes: only those on members, because a group can keep processes of a node that has long gone.
    // hasResource: whether Pacemaker has a leader resource for this election; null if Pacemaker does not run.
    public static NoLeader Of(IReadOnlyList<NamedProcess> processes, bool? hasResource)
    {
        (string cause, string explanation) = Explain(processes, hasResource);
        return new(cause, explanation, processes);
    }

    // The explanation, and then a line for each process.
    public IEnumerable<string> Lines => Processes.Select(static one => $"  {one}: {one.State}").Prepend(Explanation);

    private static (string Cause, string Explanation) Explain(IReadOnlyList<NamedProcess> processes, bool? hasResource)
    {
        if (Those(static one => one.Role == ElectionRole.Stuck) is { } stuck)
        {
            return ("stuck", $"The work of a former leader was told to stop, and still runs after its grace: {stuck}. "
                + "That can hold the election up forever. End that process, and make its work honour its "
                + "cancellation token.");
        }

        if (Those(static one => one.Role == ElectionRole.Stopping) is { } stopping)
        {
            return ("stopping", $"A former leader has not ended its term yet: {stopping}. That can hold the election "
                + "up. If it lasts, end that process.");
        }

        // Candidates that elect do not wait for Pacemaker.
        bool? resource = Those(static one => one.Elects) is null ? hasResource : null;
        if (resource is true)
        {
            return ("resourceNotStarted", "Pacemaker runs, but has not started this election's leader resource on one "
                + "node. See 'quorum status' and 'crm_mon -1r'.");
        }

        if (processes.All(static one => one.Process.Role == ElectionRole.Observer))
        {
            return ("noCandidate", $"There is no candidate: all processes only observe. {BecomeCandidate}");
        }

        if (resource is false)
        {
            return ("noResource", "Pacemaker runs, but chooses no leader, because it has no resource "
                + "ocf:quorum:leader for this election. Create one, and set Source to Pacemaker in all candidates. Or "
                + "set Source to Election in all of them, to elect without Pacemaker (quorum exec: --leader-source).");
        }

        if (Those(static one => one is { Role: ElectionRole.Candidate, Answer: null }) is { } silent)
        {
            return ("silentCandidate", $"No answer from a candidate: {silent}. {WhySilent} If a suspended process has "
                + "led, another candidate takes over when its lease has ended. Wait for that, or continue or end the "
                + "process.");
        }

        return Those(static one => one.Role == ElectionRole.Candidate) is null
            ? ("unknown", $"No process is known to be a candidate. {BecomeCandidate} {WhySilent}")
            : ("waiting", "The candidates run, and wait for the reasons that they give.");

        string? Those(Func<ElectionProcess, bool> isMeant) =>
            string.Join(", ", processes.Where(one => isMeant(one.Process))) is { Length: > 0 } list ? list : null;
    }
}

// NodeName: null if corosync.conf has none.
internal sealed record NamedProcess(ElectionProcess Process, string? NodeName)
{
    public CpgMember Member => Process.Member;

    public string Node => PrintableText.Of(NodeName ?? $"node {Member.NodeId}");

    // A word of the JSON too.
    public string? Role => Process.Role switch
    {
        ElectionRole.Observer => "observer",
        ElectionRole.Candidate => "candidate",
        ElectionRole.Stopping => "stopping",
        ElectionRole.Stuck => "stuck",
        ElectionRole.Leader => "leader",
        _ => null,
    };

    public string State => Process.Answer switch
    {
        null when Process.NamesLeader => Role ?? "does not give its role",
        null => Role is null ? "does not answer" : $"{Role}, does not answer",
        { Reason: { } reason } => $"{Role}, says: {PrintableText.Of(reason)}",
        _ => $"{Role}",
    };

    // The processes that the list has found. A group can keep processes of a node that has long gone.
    public static IEnumerable<NamedProcess> OnMembers(LeaderList list, string election, Func<NodeId, bool> isMember) =>
        list.ProcessesOf(election)!
            .Where(one => one.HasAnswered || isMember(one.Member.NodeId))
            .Select(one => new NamedProcess(one, list.Configuration.Nodes.GetValueOrDefault(one.Member.NodeId)?.Name));

    public override string ToString() =>
        (Process.ProcessId is { } id ? $"process {id}" : "a process with an unknown id")
        + (Process.Answer is { IsInContainer: true } ? " of a container" : "")
        + $" on {Node}";
}
