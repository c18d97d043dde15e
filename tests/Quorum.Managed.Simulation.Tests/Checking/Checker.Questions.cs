namespace Quorum.Managed.Simulation.Tests;

// The promises about the answer to a single question, as quorum check asks it: docs/design.md, "After a gap".
internal sealed partial class Checker
{
    // The two notifications of a change are this far apart at most, without a quorum device.
    private static readonly TimeSpan ChangeTime = TimeSpan.FromSeconds(0.3);
    private static readonly TimeSpan QuickAnswer = TimeSpan.FromSeconds(0.7);

    private (Daemon? Daemon, Symptom How, Moment From, Moment Until)? _cmapAlone;

    // Nothing is wrong in this time but the service cmap of one daemon. If its node is fenced, the next daemon is well.
    public void ExpectOnlyCmap(Node node, Symptom how, TimeSpan time) =>
        _cmapAlone = (node.Daemon, how, Now, Now + time);

    // single: null if it has failed.
    public void Ended(Question question, SingleAnswer? single)
    {
        (UserProcess process, Moment asked) = (question.Process, question.AskedAt);
        if (single is not null)
        {
            CheckAnswer(question, single);
        }

        if (process is not { StoppingSince: null, Node.Daemon: { } daemon })
        {
            return;
        }

        if (IsCalmSince(process, asked))
        {
            Require(
                single?.Snapshot.State == TrueState(daemon) && Now - asked < QuickAnswer,
                $"{process} asks once while all is well, and gets {single?.Snapshot} after {Now - asked}");
            Require(
                single is { IsOfOlderRing: false, Facts: { Newest: { } ring, Answer: not null } }
                    && NodeSet.Of(ring.Members) == daemon.Totem.Ring.Members
                    && (ring.Id is null) == Cluster.Configuration.IsOld,
                $"{process} asks once while all is well, and does not get the ring or corosync's answer");
            Require(
                question.Blamed is ["cmap", "quorum", "quorum"],
                $"{process} asks once while all is well, and would blame {string.Join(", then ", question.Blamed)}");
        }
        else if (TroubleOfCmapSince(process, asked) is { } how && TrueState(daemon) == QuorumState.Quorate)
        {
            CheckWithoutCmap(question, single, how);
        }

        // A quorum device can take seconds.
        Require(
            !daemon.IsSynchronising || daemon.Totem.EnteredAt > asked || daemon.HasStalled || !daemon.Runs
                || Moment.Later(daemon.TroubledUntil, process.WellSince) > asked - Slack || Scheduler.IsBusy
                || daemon.ServesSince > asked || !daemon.IsListening || Cluster.Configuration.IsOld
                || TokenAfterClearingBy(daemon) > asked
                || process.Machine.Suspended > TimeSpan.Zero || (single is not null && Now - asked < QuickAnswer * 1.5),
            $"{process} asks once while a ring is being finished, and waits for {Now - asked}");
    }

    public void QuestionFailed(UserProcess process, Moment asked, Exception error) => Require(
        process.StoppingSince is not null || !IsCalmSince(process, asked),
        $"a question of {process} fails while all is well: {error.Message}");

    private void CheckQuestions(UserProcess process)
    {
        Require(
            process.AskingSince is not { } since
                || Now < Moment.Later(process.WellSince, since) + WithDrift(Questions.Timeout) + Slack,
            $"a request of {process} has not ended at its timeout");

        // An answer in one election gives the leader of the other one its full time again.
        Moment? newLeaderAt = world.Setup.HasTwoElections ? Moment.Later(_secondLeaderBeganAt, _leaderBeganAt) : null;
        Require(
            process.ListingSince is not { } asked || Now - Moment.Later(newLeaderAt, asked) < Questions.Timeout * 2
            || !IsCalmSince(process, asked) || process.Node.Daemon!.Totem.Ring.WholeAt < asked + Questions.Timeout,
            $"{process} asks who leads while all is well, and gets no answer");
    }

    private static void CheckAnswer(Question question, SingleAnswer single)
    {
        (UserProcess process, QuorumSnapshot answer) = (question.Process, single.Snapshot);
        TimeSpan time = WithDrift(Now - question.AskedAt);
        Require(
            !answer.IsQuorate || answer.Basis == QuorumBasis.None
                || process.QuestionClient.CurrentYesAskedAt > question.AskedAt,
            $"{process} asks once, and gets a yes that is outdated");
        Require(
            answer.UnknownReason != QuorumUnknownReason.Settling || process.StoppingSince is not null
                || time > Questions.Timeout * (answer.Error is null ? 1.9 : 1),
            $"{process} asks once, and gives up the proof of a yes after {time}");
        Require(
            answer.UnknownReason switch
            {
                QuorumUnknownReason.Stale when time > Questions.Timeout * 2 => true,
                QuorumUnknownReason.Settling or QuorumUnknownReason.NoQuorumProvider => true,
                _ when answer.IsChanging => time > ChangeTime && single.IsOfOlderRing == (single.Facts.Answer != false),
                QuorumUnknownReason.Stale or QuorumUnknownReason.Starting => false,
                _ => !single.IsOfOlderRing,
            },
            $"{process} asks once, and gets {answer} after {time}");
    }

    // A daemon that does not let this process read its record is taken at its word. One that is silent may be stalled.
    private void CheckWithoutCmap(Question question, SingleAnswer? single, Symptom how)
    {
        TimeSpan time = Now - question.AskedAt;
        Require(
            how == Symptom.Hangs
                ? question.Blamed[^1] is "cmap" && (question.WantsMembers || Cluster.Configuration.IsOld
                    || single?.Snapshot is { UnknownReason: QuorumUnknownReason.Settling, Error: not null })
                : single is { Snapshot: { IsQuorate: true, Basis: QuorumBasis.None }, Facts.Newest: { } ring }
                    && time < QuickAnswer && question.Blamed[^1] is "quorum"
                    && (ring.Id is not null) == (question.WantsMembers && !Cluster.Configuration.IsOld),
            $"{question.Process} asks once while cmap {how}, and gets {single?.Snapshot} after {time}");
    }

    private Symptom? TroubleOfCmapSince(UserProcess process, Moment time) =>
        _cmapAlone is var (daemon, how, from, until) && daemon == process.Node.Daemon && from <= time && Now < until
            ? how
            : null;
}
