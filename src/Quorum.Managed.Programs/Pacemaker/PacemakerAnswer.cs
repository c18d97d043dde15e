namespace Quorum.Managed.Programs;

// Callers switch over these without a default, so that the compiler finds a case that they have forgotten.
internal enum PacemakerOutcome
{
    NotInstalled,
    NotRunning,
    Refused,
    TooOld,

    // crm_mon cannot be started, failed, hangs, or wrote something that cannot be read.
    Silent,

    // The asked corosync can be that of a container or a simulator, and Pacemaker that of the host.
    OtherCluster,
    Answered,
}

// What came of a question to Pacemaker. View: null unless it has answered.
internal sealed record PacemakerAnswer(PacemakerOutcome Outcome, PacemakerView? View = null)
{
    // There is no Pacemaker, or nobody has asked it.
    public static PacemakerAnswer None { get; } = new(PacemakerOutcome.NotInstalled);

    // pacemakerd runs, or has refused the question. Root needs CAP_DAC_OVERRIDE for the other daemons' shared memory,
    // and without it crm_mon 2.1.5 reports the code 0 and no cluster.
    public bool WasReached { get; init; }

    // Why the outcome is Silent. Null means that the time was over.
    public ToolFailure? Failure { get; init; }

    // Whether corosync has a trace of Pacemaker, or could not be asked for one. Only PacemakerQuestion looks for it.
    public bool IsInUse { get; init; }

    // Why there is no view, as the end of a sentence.
    public string? WhyNot => Outcome switch
    {
        PacemakerOutcome.Refused or PacemakerOutcome.Silent when WasReached && OwnRights.IsRootWithoutCapability() =>
            "Pacemaker refuses root without the capability CAP_DAC_OVERRIDE. For a service, run 'systemctl edit', add "
            + "CapabilityBoundingSet=CAP_DAC_OVERRIDE below [Service], and restart it",
        PacemakerOutcome.NotInstalled => "Pacemaker was not asked: its program crm_mon is not installed here",
        PacemakerOutcome.NotRunning => "Pacemaker does not run on this node",
        PacemakerOutcome.Refused when OwnRights.IsRootOrInHaclient() =>
            "Pacemaker refuses this process, although its user has the right to ask. Look for a denial by SELinux or "
            + "AppArmor in the audit log, and check Pacemaker's ACLs if they are enabled",
        PacemakerOutcome.Refused => "Pacemaker refuses this process: only root and the group haclient may ask it",
        PacemakerOutcome.TooOld =>
            "the program crm_mon on this machine cannot answer in XML. Pacemaker 2.0.3 and later can",
        PacemakerOutcome.Silent when Failure is { Kind: ToolFailureKind.NotStarted } =>
            "Pacemaker was not asked: " + Failure.Text,
        PacemakerOutcome.Silent when Failure is { Kind: ToolFailureKind.Failed } => Failure.Text,
        PacemakerOutcome.Silent => "Pacemaker does not answer on this node. 'crm_mon -1' shows why",
        PacemakerOutcome.OtherCluster =>
            "Pacemaker's nodes are not those that corosync has, or corosync did not report its nodes in time. Compare "
            + "'crm_mon -1' and 'quorum nodes'",
        PacemakerOutcome.Answered => null,
    };

    // The same for a command. It is also null if the cluster has no Pacemaker, because then nothing is missing.
    public string? Note => Outcome switch
    {
        PacemakerOutcome.NotInstalled or PacemakerOutcome.NotRunning or PacemakerOutcome.Refused =>
            IsInUse ? WhyNot : null,
        PacemakerOutcome.Silent when Failure is { Kind: not ToolFailureKind.Late } => IsInUse ? WhyNot : null,
        PacemakerOutcome.Silent => IsInUse ? WhyNot + ". If it is only slow, give a longer --timeout" : null,
        PacemakerOutcome.TooOld or PacemakerOutcome.OtherCluster or PacemakerOutcome.Answered => WhyNot,
    };

    // Takes the view away if it is not about corosync's cluster. The lists of nodes may differ, as they do while a node
    // is added or replaced. But the two must have a node in common, and no member may have another's name.
    public PacemakerAnswer For(ClusterView cluster) =>
        View is not { } view || (cluster.Nodes.Any(view.Knows) && cluster.Nodes.All(node =>
            view.Knows(node) || view.Find(node.Id) is null || node.State == ClusterNodeState.Absent))
            ? this
            : new(PacemakerOutcome.OtherCluster);
}
