namespace Quorum.Managed.Simulation.Tests;

// The promises about work: it is told in time and not without need, finished work runs once, and the library ends a
// process only to keep it from acting beside another one.
internal sealed partial class Checker
{
    private static readonly TimeSpan ExitDelay = TimeSpan.FromSeconds(1);

    // The library waits this long for the handlers of the exit.
    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromSeconds(0.5);

    // LeaderElection.DisposeAsync waits this long at most.
    private static readonly TimeSpan DisposeTimeout = TimeSpan.FromSeconds(5);

    public bool MayAct(Stint stint) => stint.Job.Leads ? ReadTerm(stint) : ReadYes(stint.Process);

    public void Begins(Stint stint)
    {
        Stint? last = stint.Job.Last;
        Story.Tell($"{stint} begins");
        Require(last is not { EndedAt: null }, $"{stint} runs twice at the same time");
        Require(last is not { Ending: Ending.ClearlyFinished, HasCallEnded: false }, $"{stint} had finished");
        Require(last is not { HasCallEnded: false } || stint.Job.Restarts, $"{stint} starts again without Restart");

        Require(stint.Term is null || stint.Term.Lost == stint.Lost, $"the term of {stint} has another token");

        // The library looks at the state in this same step.
        Moment looked = Scheduler.StepBeganAt;
        Require(
            !(stint.Job.CancelledAt < looked - (stint.Job.IsCancelling ? TimeSpan.Zero : Slack))
                || (!stint.Job.IsCancelling && stint.Process.WellSince > stint.Job.CancelledAt),
            $"{stint} begins after its call was cancelled");
        Client client = stint.Client;
        bool isElected = stint.Job.Leads && world.Setup.PacemakerStart is null;
        Require(stint.Job.Leads || looked <= YesEnds(client), $"{stint} begins without a yes");
        Require(
            !(isElected || stint.Job.QuorateOptions is { Strict: true }) || looked + stint.Job.LeastGrace - (Slack / 10)
                <= (isElected ? TermEnds(client) : LeaseEnds(client, isRelied: true)),
            $"{stint} begins with less time left than its grace");
        Require(
            stint.Job.Leads || WithDrift(Now - client.YesSince) >= stint.Job.QuorateOptions!.SettleTime
                || client.YesSince >= looked,
            $"{stint} begins before its SettleTime is over");
        stint.Lost.UnsafeRegister(_ => Cancelled(stint), null);
        Cluster.Note(Occasion.WorkBegins, stint.Process.Node);
    }

    public void Ends(Stint stint)
    {
        Story.Tell($"{stint} {(stint.Ending == Ending.Told ? "ends" : "has finished")}");
        _leaders.RemoveAll(leader => leader == stint && !stint.Process.IsDead);
        NoteChange();
        Cluster.Note(Occasion.WorkEnds, stint.Process.Node);
    }

    public void Resigns(UserProcess process)
    {
        Story.Tell($"{process} resigns");
        foreach (Job job in process.Jobs.Where(static job => job.Leads))
        {
            job.Running?.ResignedAt ??= Now;
            if (job.Running is not null)
            {
                NoteChange();
            }
        }
    }

    public void Disposes(UserProcess process)
    {
        if (process.Monitor is not null)
        {
            (Moment At, string Why) loss = LossOfQuorum(process.MonitorClient, null, process.MonitorClient.YesSince);
            process.LossBeforeDisposal = HadTime(process.Expiry.OnTimeSince, loss.At, Now) ? loss : null;
        }
    }

    // The library starts a thread to tell work to stop.
    public static void ReportedLate(Stint stint) =>
        Require(!stint.Process.HasNewThreads, $"the refusal of an earlier token stops {stint}");

    // The step must fit, at the least if it began at once. The wait can notice its monitor's disposal before that has
    // cancelled the work.
    public void WaitedForTime(Stint stint, Task waiting, Moment stepEnds)
    {
        bool isDisposed = waiting.Exception?.InnerException is ObjectDisposedException
            && stint is { Job.Leads: false, Process.StoppingSince: not null };
        Require(!waiting.IsFaulted || isDisposed, $"{stint} cannot wait for time: {waiting.Exception}");
        Require(
            !waiting.IsCompletedSuccessfully || stint.Source != LeaderSource.Election && stint.Job.Leads
                || stepEnds <= LeaseEnds(stint.Client) + Slack,
            $"{stint} begins a step that can outlast the lease");
    }

    // A step or a grace of this length can never fit.
    public static void AskedTooMuch(UserProcess process, Task call) => Require(
        call.IsCanceled || call.Exception?.InnerException is InvalidOperationException,
        $"{process} asks for more time than a lease or a term has, and is not refused");

    // Errors of the user's own code, and a file of tokens that cannot be used. Each is reported once.
    public static void Unobserved(UserProcess process, Exception error)
    {
        RunsUserCode();
        if (error is IOException && process.Machine.FileTrouble != FileTrouble.None)
        {
            Require(
                Says(error, "quorum_managed.election.")
                    && Says(error, "only read") == (process.Machine.FileTrouble == FileTrouble.ReadOnly),
                $"{process} does not name the file of tokens, or what is wrong with it");
            Require(process.FileErrors++ == 0 || process.World.Setup.HasTwoElections, $"{process} repeats: {error}");
            return;
        }

        foreach (Exception one in error is AggregateException many ? many.Flatten().InnerExceptions : [error])
        {
            Require(one is WorkException { IsReported: false }, $"an error is unobserved: {error}");
            (one as WorkException)?.IsReported = true;
        }
    }

    // The work must have outlived its grace, and either its right to act or the host's ShutdownTimeout.
    public void EndedByLibrary(UserProcess process)
    {
        Require(
            process.Jobs.Exists(job => job.Last is { } last && IsTooLate(last))
                || (process.SecondWork.IsCancellationRequested && !WasCalm(process, Now)),
            $"{process} is ended without need");

        bool IsTooLate(Stint stint) => !(stint.EndedAt < Now - Slack)
            && (process.AwakeSince > stint.BeganAt || Now - stint.ToldAt > stint.Job.LeastGrace + ExitDelay - Slack)
            && (!WasCalm(process, stint.ToldAt ?? Now) || stint.RefusedAt is not null
                || (stint.Job.QuorateOptions is { Strict: true } && process.DisposedAt is not null)
                || Now - process.StoppingSince > HostedProcess.ShutdownTimeout - Slack
                    || Now - stint.ToldAt > HostedProcess.ShutdownTimeout - Slack);
    }

    // docs/stopping-work.md, "If cancelled work does not end": a service manager must start such a process again.
    public static void Exits(UserProcess process, int code)
    {
        ExitPath path = process.ExitPath;
        bool mustFail = path.ForcedAt is not null || process.HasFailed;
        Moment? stopsWaiting = process.StoppingSince + HostedProcess.ShutdownTimeout - Slack;
        bool mayFail = process.World.HasHadBursts
            || process.Jobs.Exists(job => job.Last is { EndedAt: null } || job.Last?.EndedAt > stopsWaiting);
        Require(
            process.IsRefused ? code == RefusedCode || (mustFail && code == 1)
                : mustFail ? code == 1
                : code == 0 || mayFail,
            $"{process} ends with {code}");
        Require(
            path.ForcedAt is not { } forced || path.Trouble == ExitTrouble.NoThreads || process.AwakeSince > forced
                || (path.HasHandled && (path.HasReason || Now - forced < Slack / 100)),
            $"the library ends {process} without a reason, or without its handlers");
    }

    // Runs in the process, several times a second.
    public void Audit(UserProcess process)
    {
        foreach (Job job in process.Jobs)
        {
            if (job.Last is { } stint)
            {
                CheckTold(stint);
                CheckOverdue(stint);
                CheckPresence(stint);
            }

            CheckCancelled(job);
        }

        CheckQuestions(process);
        process.Thrown.RemoveAll(static error => error.IsReported);
        Require(
            process.Thrown.TrueForAll(error => !HadTime(process.WellSince, error.ThrownAt, Now)),
            $"an error of the program of {process} is lost");
        if (process is ExecProcess { Command: { } command })
        {
            AuditCommand(command);
        }

        if (process.ReadsState && process.StoppingSince is null)
        {
            _ = process.Monitor is not null && ReadYes(process);
            process.Jobs.ForEach(static job => _ = job.Leads && job.Look());
            CheckCurrent(process);
            if (process.Election is not null)
            {
                CheckAbsence(process);
                CheckGauges(process);
                CheckError(process);
            }
        }
    }

    private bool GivesWayToPacemaker(bool leads, LeaderSource? source) =>
        leads && source != LeaderSource.Pacemaker && world.Pacemaker.HasStarted;

    private void Cancelled(Stint stint)
    {
        RunsUserCode();
        UserProcess process = stint.Process;
        stint.ToldAt = Now;

        // The callbacks of finished work run on the pool. While they wait for it, the lost yes can come back, or the
        // program can stop.
        bool hasWaited = Now - process.WellSince < Slack
            && (stint.Client.YesSince > stint.EndedAt || process.StoppingSince < process.WellSince);
        Require(
            stint is not { Ending: Ending.ClearlyFinished, Job.Leads: false } || MayPause(stint.Client) || hasWaited
                || (process.StoppingSince is not null && process is HostedProcess)
                || (Now - stint.EndedAt < Slack && (process.StoppingSince is not null || stint.Job.IsCancelling)),
            $"{stint} has finished, and its token is cancelled while all is well");
        if (stint.EndedAt is null)
        {
            Story.Tell($"{stint} is told to stop");

            Require(
                MayPause(stint.Client) || GivesWayToPacemaker(stint.Job.Leads, stint.Source)
                    || process.StoppingSince is not null || stint.Job.IsCancelling
                    || process.ResignedAt > stint.BeganAt - Slack
                    || stint.Term?.FencingToken < world.HighestStoredToken
                    || (stint.Job.Leads && HasLowToken(process)),
                $"{stint} is told to stop while all is well");
            Cluster.Note(Occasion.WorkIsTold, process.Node);
        }
    }

    private void CheckTold(Stint stint)
    {
        UserProcess process = stint.Process;
        (Moment At, string Why) loss = stint.Job.Leads && stint.Source is null
            ? (Now + DisposeTimeout, "")
            : LossOf(stint.Client, stint.Source, stint.BeganAt, stint.Term?.FencingToken ?? 0, stint.Group);

        // After a suspension a new yes can come before anything has noticed that the last one was too old.
        stint.Loss = stint.ToldAt is null ? null : stint.Loss;
        stint.Loss ??= loss.At < Now ? loss : null;
        stint.Loss ??= stint.RefusedAt is { } refused ? (refused, "the store has refused its token") : null;
        Require(
            stint.EndedAt is not null || stint.Lost.IsCancellationRequested
                || stint.Job.CancelledAt is not { } cancelled
                || !HadTime(stint.Job.IsCancelling ? process.AwakeSince : process.WellSince, cancelled, Now),
            $"{stint} is not told to stop, although its call was cancelled");
        if (stint.Lost.IsCancellationRequested || (stint.EndedAt is not null && process.StoppingSince is not null))
        {
            return;
        }

        // What finished work has left running hears of a loss too, but has no grace.
        bool stopsInTime = stint.EndedAt is null
            && (stint.Source == LeaderSource.Election || stint.Job.QuorateOptions is { Strict: true });
        Moment runs = Moment.Later(process.Expiry.OnTimeSince, stint.BeganAt);
        Require(!HadTime(runs, loss.At, Now), $"{stint} is not told to stop, although {loss.Why}");
        Moment end = stint.Job.Leads ? TermEnds(stint.Client) : LeaseEnds(stint.Client, isRelied: true);
        Require(
            !stopsInTime || !HadTime(runs, end - stint.Job.LeastGrace, Now),
            $"{stint} is not told to stop, although less than its grace is left of any lease");
        Require(
            stint.ResignedAt is not { } resigned || !HadTime(runs, resigned, Now),
            $"{stint} is not told to stop, although its process has resigned");
        Require(
            !stint.Job.Leads || stint.EndedAt is not { } ended || !HadTime(runs, ended, Now),
            $"{stint} has ended, and its token is not cancelled");
    }

    // When the work loses its right to act at the latest, by what is known now. group: that of an elected leader.
    private (Moment At, string Why) LossOf(
        Client client, LeaderSource? source, Moment beganAt, ulong token, Session? group)
    {
        (Moment At, string Why) loss = source == LeaderSource.Election
            ? (TermEnds(client), "every lease of its node has ended, or no message has come back in time")
            : LossOfQuorum(client, source, beganAt);
        Moment well = client.Process.RenewsSince;
        if (group?.EndedAt is { } ended && Moment.Later(ended, well) < loss.At)
        {
            loss = (Moment.Later(ended, well), "its connection to the candidates has ended");
        }

        // Its loop can be waiting for corosync to take a message.
        if (client.Outbid is var (higher, heardOn, at) && heardOn == group && higher > token
            && HeardSince(client.Process) is { } served && Moment.Later(at, served) < loss.At)
        {
            loss = (Moment.Later(at, served), "it has heard of a higher token");
        }

        return source is { } chooser && PacemakerEnds(client.Process, chooser, token) is { } end && end < loss.At
            ? (end, "Pacemaker does not let it lead")
            : loss;
    }

    private (Moment At, string Why) LossOfQuorum(Client client, LeaderSource? source, Moment beganAt)
    {
        // A no has to be read, which takes the renewal thread. The end of a time does not.
        (Moment At, string Why) loss = (YesEnds(client), "corosync's last current yes is too old");
        if (client.RefusedAt > beganAt && Moment.Later(client.RefusedAt, client.Process.RenewsSince) is var read
            && read < loss.At)
        {
            loss = (read, "corosync has said no, or has ended the connection");
        }

        return source is null && client.Process.MonitorOptions!.Assurance == QuorumAssurance.Leased
            && LeaseEnds(client) < loss.At
                ? (LeaseEnds(client), "every lease of its node has ended")
                : loss;
    }

    private void CheckOverdue(Stint stint)
    {
        UserProcess process = stint.Process;
        if (stint is not { EndedAt: null, ToldAt: { } told })
        {
            return;
        }

        NoteChange();
        Moment overdue = Moment.Later(process.Expiry.OnTimeSince, told) + WithDrift(stint.Job.MostGrace) + Slack;
        if (process is not HostedProcess)
        {
            // While nobody else may act, the grace begins when the pool has a thread for the work.
            Moment planned = Moment.Later(process.WellSince, told) + WithDrift(stint.Job.PlannedGrace) + Slack;
            Require(
                Now < Moment.Later(overdue, Moment.Earlier(LastingLossOf(stint)?.At + Slack, planned))
                    || stint.HasCallEnded,
                $"{stint} outlives its grace without an exception");
        }

        if (LastingLossOf(stint) is var (lostAt, why))
        {
            Require(
                Now < Moment.Later(overdue, lostAt) + ExitDelay + Slack
                    + (process.ExitPath.Trouble == ExitTrouble.HandlerBlocks ? CleanupTimeout : TimeSpan.Zero),
                $"{stint} has outlived its grace, {why}, and the library does not end the process");
        }
    }

    // Quorate work without Strict does harm only while its node has no yes. A disposed monitor knows only of a
    // loss that came before.
    private (Moment At, string Why)? LastingLossOf(Stint stint)
    {
        if (stint.Job.QuorateOptions is not { Strict: false })
        {
            return stint.Loss;
        }

        if (stint.Process.DisposedAt is not null)
        {
            (Moment At, string Why)? before = stint.Process.LossBeforeDisposal;
            return stint.Client.YesSince < before?.At - Slack ? before : null;
        }

        (Moment At, string Why) loss = LossOfQuorum(stint.Client, null, stint.Client.YesSince);
        return loss.At < Now ? loss : null;
    }

    // Whether nothing had happened for so long before that time, or has happened since, that could end a yes or a term.
    private bool WasCalm(UserProcess process, Moment time) =>
        time - Moment.Later(Cluster.DisturbedUntil, KeepsSince(process)) > world.Setup.TimeToCalm
        && !Scheduler.IsBusy;
}
