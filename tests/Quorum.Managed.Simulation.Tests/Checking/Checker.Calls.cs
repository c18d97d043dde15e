namespace Quorum.Managed.Simulation.Tests;

// The promises about how the calls that run work end, and about the disposal of an election.
internal sealed partial class Checker
{
    // RunWhileQuorateAsync, RunWhileLeaderAsync or a background service has returned or thrown.
    public void CallEnded(Job job, bool hasFinished, Exception? error)
    {
        RunsUserCode();
        (Stint? last, UserProcess process) = (job.Last, job.Process);
        if (hasFinished || error is WorkException)
        {
            Require(
                last is { HasCallEnded: false, EndedAt: not null, Ending: not Ending.Told },
                $"{last} counts as finished, although it ended because its time had");
        }
        else if (error is TimeoutException)
        {
            Require(
                last is { HasCallEnded: false } && !((last.EndedAt ?? Now) - last.ToldAt < last.LeastGrace - Slack
                    && process.AwakeSince < last.ToldAt - Slack),
                $"{last} is said to have outlived its grace, and has not");
            if (last is not null)
            {
                CheckTimeoutMessage(last, error);
                last.IsOverdue = true;
            }
        }
        else if (error is MissingSourceException)
        {
            Require(job.Leads && StartsBesidePacemaker(process), $"a call of {process} is refused: {error.Message}");
        }
        else
        {
            Require(error is null, $"a call of {process} fails: {error}");
            Require(last is not { EndedAt: null } || process is HostedProcess, $"the call ends before {last}");
        }

        last?.HasCallEnded = true;
    }

    // How a call without a host may end.
    public static void CheckEnd(Job job, Task<bool> call, bool isCancelled, bool isDisposed)
    {
        bool isFalse = call is { IsCompletedSuccessfully: true, Result: false };
        Require(!isFalse || !job.Restarts, $"a call of {job.Process} returns false, although it has Restart");
        Require(
            !isFalse || !(job.CancelledAt < job.Last!.EndedAt) || !(job.Leads || job.IsCancelling),
            $"a call of {job.Process} returns false, although it was cancelled");
        Require(!call.IsCanceled || isCancelled, $"a call of {job.Process} ends as cancelled, and was not");
        Require(
            call.Exception?.InnerException is not ObjectDisposedException || isDisposed,
            $"a call of {job.Process} ends as disposed, and was not");
    }

    // DisposeAsync waits for the work, and for nothing else while all is well.
    public void ElectionDisposed(UserProcess process, Moment began)
    {
        RunsUserCode();
        Stint[] stints =
            [.. process.Jobs.Where(static job => job.Leads).Select(static job => job.Last).OfType<Stint>()];
        Moment ended = stints.Aggregate(
            began,
            static (latest, stint) => Moment.Later(stint.EndedAt ?? stint.ToldAt + stint.Job.PlannedGrace, latest));
        Require(
            Array.TrueForAll(stints, static stint => stint.EndedAt is not null)
                || Array.Exists(
                    stints, static stint => !(Now - stint.ToldAt < stint.LeastGrace - Slack) || stint.IsOverdue)
                || WithDrift(Now - began) >= DisposeTimeout || process.AwakeSince > began - DisposeTimeout,
            $"{process} has disposed its election, and its work still runs");
        Require(
            !IsCalmSince(process, began - Slack) || world.Setup.HasTwoElections || !process.Sessions.Exists(session =>
                session is { Purpose: Purpose.Board } or CpgSession { Purpose: Purpose.Candidacy, HasClaimed: false }),
            $"{process} has disposed its election, and is still in one of its groups");
        Require(
            Now < ended + (Slack * 3) || !IsCalmSince(process, began),
            $"{process} needs {Now - ended} more than its work to dispose its election");
    }

    // The process may end now. If a connection closes while its join waits, corosync can keep a dead member forever.
    // A candidate whose term has lapsed keeps its lease for a second more. The end of the process gives up that join.
    public static void Disposed(UserProcess process) => Require(
        !process.Sessions.Exists(session => session is CpgSession { IsJoining: true } joining
                && !(joining.IsOfLease && process.Election is not null)
                && Now - joining.MadeAt < DisposeTimeout - Slack)
            || Now - process.StoppingSince > DisposeTimeout - Slack
            || process.Jobs.Exists(static job => job.Last is { IsOverdue: true } or { EndedAt: null }),
        $"{process} has disposed its election while a join waits");

    private void CheckCancelled(Job job) => Require(
        job is not { Call: not null, Running: null, CancelledAt: { } cancelled }
            || !HadTime(Moment.Later(job.Last?.EndedAt, cancelled), cancelled + (Slack * 2), Now)
            || !IsCalmSince(job.Process, cancelled),
        $"a call of {job.Process} goes on after it was cancelled");
}
