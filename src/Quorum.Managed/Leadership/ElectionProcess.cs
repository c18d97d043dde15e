using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// A process of an election. Answer: null if it has not said what it does. Elects: it is in the candidates' group.
// HasPacemakersTerm: it is in the group of those that lead by Pacemaker's choice.
internal sealed record ElectionProcess(
    CpgMember Member, Standing? Answer, bool Elects = false, bool HasPacemakersTerm = false)
{
    // It has answered with a notice, as a leader does, and each process on the node that Pacemaker has chosen.
    public bool NamesLeader { get; init; }

    // Its notice only reports Pacemaker's choice, and is not of a term of its own.
    public bool IsIdle { get; init; }

    public bool Leads { get; init; }

    public bool HasAnswered => Answer is not null || NamesLeader;

    // Null if it is not known. A process that Pacemaker may choose is in no group but the board, like an observer.
    public ElectionRole? Role => Leads
        ? ElectionRole.Leader
        : Answer?.Role ?? (HasPacemakersTerm ? ElectionRole.Stopping : Elects ? ElectionRole.Candidate : null);

    // The operating system's id; null if it is not known.
    public uint? ProcessId => Answer?.ProcessId ?? (IsRandom(Member) ? null : Member.ProcessId);

    // Makes one list of the members of the election's three groups.
    public static ElectionProcess[] Merge(
        IEnumerable<ElectionProcess> board, IEnumerable<CpgMember> electing, IEnumerable<CpgMember> chosen)
    {
        List<ElectionProcess> processes = [.. board];
        foreach (CpgMember member in electing.OrderBy(IsRandom))
        {
            processes.Add(Take(processes, member) with { Elects = true });
        }

        foreach (CpgMember member in chosen.OrderBy(IsRandom))
        {
            processes.Add(Take(processes, member) with { HasPacemakersTerm = true });
        }

        return [.. processes.OrderBy(static one => (one.Member.NodeId.Value, one.ProcessId))];
    }

    // See CpgConnectionOptions.ProcessId.
    private static bool IsRandom(CpgMember member) => member.ProcessId > int.MaxValue;

    // Removes the process that this member of another group is, or makes a new one. A process in a container has
    // another random number in each group, so such members of a node can only be paired off.
    private static ElectionProcess Take(List<ElectionProcess> processes, CpgMember member)
    {
        // One that only reports Pacemaker's choice comes last, so that the leader beside it gets the term.
        ElectionProcess[] free = [.. processes
            .Where(one => one.Member.NodeId == member.NodeId && one is { Elects: false, HasPacemakersTerm: false })
            .OrderBy(static one => one.IsIdle)];
        ElectionProcess? same = IsRandom(member)
            ? Array.Find(free, static one => one.Answer is { IsInContainer: true, Role: not ElectionRole.Observer })
                ?? Array.Find(free, static one => one is { NamesLeader: true, ProcessId: null })
                ?? Array.Find(free, static one => one.ProcessId is null)
                ?? Array.Find(free, static one => one.Answer is { Role: not ElectionRole.Observer })
            : Array.Find(free, one => one.ProcessId == member.ProcessId && one.Answer is not { IsInContainer: true })
                ?? Array.Find(free, static one => one is { NamesLeader: true, ProcessId: null });
        _ = same is not null && processes.Remove(same);
        return same ?? new(member, null);
    }
}
