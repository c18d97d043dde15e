using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// Why a monitor says LeaseUnavailable, and what to do about it.
internal static class LeaseErrors
{
    private static string OrLive => $", or {OptionNames.UseLive}";

    private static string OrSmallerMargin => $", or a smaller {OptionNames.LeaseMargin}";

    public static QuorumException NoVotes() => Refuse(
        "corosync.conf has no node list with the votes of all nodes, or it cannot be read",
        "Add the node list, and let this process reach corosync's cmap service");

    public static QuorumException ClusterOfPackage() => NoLease(ConfiguredVotes.PackageProblem, cause: null);

    public static QuorumException NoTiming() => Refuse(
        "the daemon's totem timeouts cannot be read",
        "Let this process reach corosync's cmap service beside the quorum service");

    public static QuorumException NoStatistics() => Refuse(
        "the daemon's statistics cannot be read",
        "Let this process reach the cmap service of a corosync 3 beside the quorum service");

    // The quorum service answers, so corosync runs. If only cpg is absent, the transport's guess would mislead.
    public static QuorumException NoGroup(Exception cause)
    {
        const string Why = "it needs corosync's service of groups (cpg), which cannot be used.";
        if (QuorumErrors.WithOwnRemedy(cause) is not null || cause is QuorumException { Error: CorosyncError.TryAgain })
        {
            return NoLease($"{Why} {cause.Message}", cause);
        }

        string problem = (cause.InnerException as IpcException)?.Problem ?? cause.Message;
        return Refuse(
            $"{Why} {problem.TrimEnd('.')}", "Let this process reach the cpg service beside the quorum service", cause);
    }

    public static QuorumException TooShort(TimeSpan consensus, TimeSpan margin, TimeSpan renewal) => Refuse(
        $"the consensus timeout ({Text(consensus)}) less the margin ({Text(margin)}) leaves "
        + $"{Text(consensus - margin)}, and its renewal takes up to {Text(renewal)}",
        "Set a longer totem.consensus" + OrSmallerMargin);

    // The error's text without the remedies that an election lacks: it always needs a lease, and its margin is fixed.
    public static string? ForElection(Exception? error) => error?.Message
        .Replace(OrSmallerMargin, "", StringComparison.Ordinal).Replace(OrLive, "", StringComparison.Ordinal);

    private static string Text(TimeSpan time) =>
        time.TotalMilliseconds.ToString("F0", Invariant.Numbers) + " ms";

    private static QuorumException Refuse(string why, string remedy, Exception? cause = null) =>
        NoLease($"{why}. {remedy}{OrLive}.", cause);

    private static QuorumException NoLease(string text, Exception? cause) =>
        new(CorosyncError.NotSupported, 0, IpcStage.Request, "There is no lease: " + text, cause);
}
