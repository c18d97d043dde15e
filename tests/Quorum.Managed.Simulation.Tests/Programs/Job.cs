using System.Runtime.CompilerServices;

namespace Quorum.Managed.Simulation.Tests;

// How a piece of work behaves, as people write it.
internal enum Habit
{
    HeedsToken,

    // Needs most of its grace to end, and three seconds for its batch when the program is stopped.
    EndsSlowly,

    // Outlives its grace.
    Hangs,

    // Answers the cancellation with an exception of its own, as SqlClient does.
    FailsWhenCancelled,

    // Leaves a callback on its token that throws.
    HasBadCallback,

    // Ends when it sees no time left, or no yes, whatever its token says.
    Polls,

    // Waits before each step until there is time for it.
    WaitsForTime,

    // Hears after some seconds that the store has seen its token before, and takes only a higher one.
    IsRefused,

    // These three do so after some seconds.
    Returns,
    Throws,
    Resigns,
}

internal enum Ending
{
    // The work has seen its token cancelled, or the end of its term or of the yes.
    Told,

    // By itself, while the library may just have been about to tell it.
    Finished,

    // By itself, beyond doubt.
    ClearlyFinished,
}

internal sealed class WorkException() : Exception("The work fails.")
{
    public Moment ThrownAt { get; } = Scheduler.Now;

    // Whether UnobservedError has got it.
    public bool IsReported { get; set; }
}

// One piece of work of a process, with the options under which it runs.
internal sealed class Job
{
    public Job(UserProcess process, bool leads)
    {
        (Process, Leads) = (process, leads);
        Setup setup = process.World.Setup;
        Restarts = process is HostedProcess || !Chance.OneIn(8);
        TimeSpan fitting = Min(setup.MinLeaseRemaining, TimeSpan.FromSeconds(2)) * Chance.Between(0.3, 0.6);
        if (leads)
        {
            LeaderOptions = new() { Grace = Chance.OneIn(3) ? fitting : null, Restart = Restarts };
            LeastGrace = LeaderOptions.Grace ?? Min(setup.MinLeaseRemaining / 2, TimeSpan.FromSeconds(1));
            MostGrace = LeaderOptions.Grace ?? TimeSpan.FromSeconds(setup.PacemakerStart is null ? 1 : 5);
        }
        else
        {
            bool isStrict = process.MonitorOptions!.Assurance == QuorumAssurance.Leased && !Chance.OneIn(3);
            LeastGrace = MostGrace = isStrict ? fitting : Chance.Seconds(0.5, 2);
            TimeSpan settle = Chance.OneIn(6) ? Chance.Seconds(0, 1) : TimeSpan.Zero;
            QuorateOptions = new() { Strict = isStrict, Grace = LeastGrace, Restart = Restarts, SettleTime = settle };
        }

        static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;
    }

    public UserProcess Process { get; }

    public bool Leads { get; }

    public bool Restarts { get; }

    public RunWhileLeaderOptions? LeaderOptions { get; }

    public RunWhileQuorateOptions? QuorateOptions { get; }

    // The default of an election depends on the timeouts, and on who chooses the leader.
    public TimeSpan LeastGrace { get; }

    public TimeSpan MostGrace { get; }

    // While nobody else may act, a default grace is longer.
    public TimeSpan PlannedGrace => LeaderOptions is { Grace: null } ? TimeSpan.FromSeconds(30) : MostGrace;

    // The present or last run of the work.
    public Stint? Last { get; private set; }

    // Ends its present call, in a program without a host.
    public CancellationTokenSource? Call { get; set; }

    public Moment CallEndedAt { get; set; }

    // The first error that its background service has logged.
    public Exception? LoggedError { get; set; }

    // Since when that call has been cancelled, or its monitor or election disposed.
    public Moment? CancelledAt { get; set; }

    // The cancellation has begun, and may not have returned yet.
    public bool IsCancelling { get; set; }

    public Stint? Running => Last is { EndedAt: null } ? Last : null;

    private World World => Process.World;

    // Ends early, and without an exception, if the token is cancelled.
    public static ConfiguredTaskAwaitable PauseAsync(TimeSpan time, CancellationToken token) =>
        Scheduler.DelayAsync(time, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    // What running work does before each write. Returns whether it may write.
    public bool Look() => Running is { } stint && World.Checker.MayAct(stint);

    public async Task WorkAsync(Leadership? term, CancellationToken lost)
    {
        Stint stint = new(this, term, lost);
        World.Checker.Begins(stint);
        (Leadership? before, Last) = (Last?.Term, stint);
        Habit habit = Chance.Of(World.Setup.Habits);
        habit = Process.IsBlind && habit is Habit.Polls or Habit.WaitsForTime ? Habit.HeedsToken : habit;
        if (before?.FencingToken < term?.FencingToken && !Process.HasNewThreads && Chance.OneIn(4))
        {
            ReportLate(stint, before);
        }

        if (habit == Habit.HasBadCallback && !lost.IsCancellationRequested)
        {
            lost.Register(() => throw Process.CreateError());
        }

        try
        {
            if (await StepsAsync(stint, habit))
            {
                // From here to the library's judgement nothing may come between, or the ending would be in doubt.
                Scheduler.IsAtomic = true;
                bool isTold = !Look() || lost.IsCancellationRequested;
                bool mayBeTold = Process.Interrupted > 0 || Process.HasNewThreads || Process.StoppingSince is not null;
                stint.Ending = isTold ? Ending.Told : mayBeTold ? Ending.Finished : Ending.ClearlyFinished;
                if (habit == Habit.Throws)
                {
                    throw new WorkException();
                }
            }
            else if (habit != Habit.Polls)
            {
                habit = World.WorkHangs ? Habit.Hangs : World.HasWhims ? habit : Habit.HeedsToken;
                await WindDownAsync(habit, lost.IsCancellationRequested);
            }
        }
        finally
        {
            stint.EndedAt = Scheduler.Now;
            World.Checker.Ends(stint);
        }
    }

    // The store has refused a write of the term before, because of the present token or of a higher one.
    private void ReportLate(Stint stint, Leadership before)
    {
        Scheduler.IsAtomic = true;
        ulong token = stint.Term!.FencingToken;
        if (World.HasWhims && Chance.OneIn(3) && World.Store(token + 1))
        {
            Process.ReportRefusal(before, token + 1);
            return;
        }

        before.TokenRefused(token);
        Checker.ReportedLate(stint);
    }

    // Returns whether the work is done.
    private async Task<bool> StepsAsync(Stint stint, Habit habit)
    {
        (Leadership? term, CancellationToken lost) = (stint.Term, stint.Lost);
        Moment whimAt = Scheduler.Now + Chance.Seconds(0, Chance.Of(0.2, 8, 20));
        TimeSpan interval = Chance.Milliseconds(60, 250) * (Process.IsBlind ? 4 : 1);
        while (!lost.IsCancellationRequested)
        {
            if (habit == Habit.WaitsForTime && !await WaitForTimeAsync(stint))
            {
                break;
            }

            Process.BeginCall();

            // The checker learns of a term when the work first reads it.
            bool looks = !Process.IsBlind || (Leads && stint.Source is null);
            if (looks && !Look() && habit == Habit.Polls)
            {
                break;
            }

            if (term is not null && !World.Store(term.FencingToken))
            {
                Process.ReportRefusal(term, World.HighestStoredToken);
            }

            bool hasWhim = Scheduler.Now > whimAt && World.HasWhims;
            if (hasWhim && habit == Habit.IsRefused && stint is { Source: LeaderSource.Election, RefusedAt: null })
            {
                Process.ReportRefusal(term!, term!.FencingToken);
            }

            if (World.WorkIsDone && Leads)
            {
                return true;
            }

            if (hasWhim && habit is Habit.Returns or Habit.Throws or Habit.Resigns)
            {
                if (habit != Habit.Resigns || term is null)
                {
                    return true;
                }

                Process.Resign();
            }

            await PauseAsync(interval, lost);
        }

        return false;
    }

    private async Task<bool> WaitForTimeAsync(Stint stint)
    {
        if (!Leads && Process.MonitorOptions!.Assurance != QuorumAssurance.Leased)
        {
            return true;
        }

        (TimeSpan step, Moment began) =
            (LeastGrace < World.Setup.MinLeaseRemaining ? LeastGrace : default, Scheduler.Now);
        if (Chance.OneIn(8) && (!Leads || stint.Source == LeaderSource.Election))
        {
            TimeSpan tooLong = World.Setup.Longest.Consensus;
            Task refused =
                stint.Term?.WaitForTimeAsync(tooLong) ?? Process.Monitor!.WaitForLeaseAsync(tooLong, stint.Lost);
            Checker.Require(
                refused.IsCompleted || stint.Client.Steady is null || !Process.IsUndisturbedSince(began - tooLong),
                $"{stint} waits for more time than a lease has");
            await refused.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Checker.AskedTooMuch(Process, refused);
        }

        Task waiting = stint.Term?.WaitForTimeAsync(step) ?? Process.Monitor!.WaitForLeaseAsync(step, stint.Lost);
        await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        World.Checker.WaitedForTime(stint, waiting, began + step);
        if (waiting.IsFaulted)
        {
            // Users' work does not catch this, and the library must not report it.
            await waiting;
        }

        return waiting.IsCompletedSuccessfully;
    }

    private async Task WindDownAsync(Habit habit, bool isCancelled)
    {
        await PauseAsync(
            habit switch
            {
                Habit.EndsSlowly when Process.StoppingSince is not null => TimeSpan.FromSeconds(3),
                Habit.EndsSlowly => LeastGrace * Chance.Between(0.4, 0.8),
                Habit.Hangs => MostGrace + Chance.Seconds(0, Chance.Of(1, 12)),
                _ => Chance.Milliseconds(0, 20),
            },
            CancellationToken.None);
        if (habit == Habit.FailsWhenCancelled)
        {
            throw isCancelled ? Process.CreateError() : new WorkException();
        }
    }
}

// One run of a piece of work, from its start to its end, and what the checker notes of it.
internal sealed class Stint(Job job, Leadership? term, CancellationToken lost)
{
    public Job Job => job;

    public UserProcess Process => job.Process;

    public Client Client => job.Leads ? Process.ElectionClient : Process.MonitorClient;

    public Leadership? Term => term;

    public CancellationToken Lost => lost;

    public Moment BeganAt { get; } = Scheduler.Now;

    // Its token must be higher than all that the store had named until then.
    public ulong TokenFloor { get; } = job.Process.TokenFloor;

    public Moment? ToldAt { get; set; }

    public Moment? EndedAt { get; set; }

    public Ending Ending { get; set; }

    // Whether the call that ran it has returned or thrown.
    public bool HasCallEnded { get; set; }

    // Whether that was a TimeoutException.
    public bool IsOverdue { get; set; }

    // Who has chosen this leader; null before it has acted.
    public LeaderSource? Source { get; set; }

    // The connection to the candidates on which it was elected.
    public Session? Group { get; set; }

    // For Pacemaker's leader: the tokens of the elected leaders that were cut off before it could see them.
    public HashSet<ulong> CutOffTerms { get; } = [];

    // The library has said that nobody else leads before this.
    public Moment PromisedUntil { get; set; }

    // When the checker first saw that no lease of its node could run.
    public Moment? LapsedAt { get; set; }

    // Since when it has had no right to act, as far as the checker knows, and why.
    public (Moment At, string Why)? Loss { get; set; }

    // When its process reported that the store has refused its token.
    public Moment? RefusedAt { get; set; }

    // The default depends on who has chosen the leader.
    public TimeSpan LeastGrace =>
        Source == LeaderSource.Pacemaker && job.LeaderOptions!.Grace is null ? job.MostGrace : job.LeastGrace;

    // When its process resigned.
    public Moment? ResignedAt { get; set; }

    public override string ToString() => $"the {(job.Leads ? "leader's " : "")}work of {Process}";
}
