namespace Quorum.Managed.Simulation.Tests;

// A program without a host. It calls RunWhileQuorateAsync and RunWhileLeaderAsync itself, and calls them again when the
// work has finished.
[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1001", Justification = "Its source owns nothing.")]
internal sealed class PlainProcess : UserProcess
{
    private readonly CancellationTokenSource _stop = new();

    // Some programs never cancel their calls, and only dispose the monitor and the election.
    private readonly bool _onlyDisposes = Chance.OneIn(3);
    private readonly bool _isCurious = Chance.OneIn(10);
    private readonly Questions _questions;
    private Task? _disposal;

    public PlainProcess(World world, Node node, int number)
        : base(world, node, number) => _questions = new Questions(this, _isCurious);

    private bool IsStopping => StoppingSince is not null;

    // The program cancels a call, and makes a new one. Returns whether one was under way.
    public bool TryCancelCall()
    {
        if (StoppingSince is not null || Jobs.Count == 0 || Chance.Of(Jobs) is not { Call: { } call } job)
        {
            return false;
        }

        Post(() => Cancel(job, call), Runner.Thread);
        return true;
    }

    public void Ask() => Post(_questions.AskSoon);

    protected override async Task RunProgramAsync()
    {
        Use(
            MonitorOptions is null ? null : new QuorumMonitor(MonitorOptions),
            ElectionOptions is null ? null : new LeaderElection(ElectionName, ElectionOptions));
        Monitor?.Start();
        if (Chance.OneIn(30))
        {
            await Mistakes.MakeAsync(this);
        }

        if (Monitor is not null)
        {
            Jobs.Add(new Job(this, leads: false));
        }

        // Several calls at a time share one term.
        for (int calls = Election is null ? 0 : Chance.Of(1, 1, 2); calls > 0; calls--)
        {
            Jobs.Add(new Job(this, leads: true));
        }

        if (Monitor is not null && ReadsState)
        {
            Verdict.Watch(WatchAsync(Monitor));
        }

        await Task.WhenAll(
        [
            .. Jobs.Select(CallAsync),
            Chance.OneIn(12) ? AskTooMuchAsync() : Task.CompletedTask,
            _questions.RunAsync(_stop.Token),
            World.Setup.HasSecondMonitors ? new SecondMonitor(this).RunAsync(_stop.Token) : Task.CompletedTask,
            _isCurious && Election is not null ? new Observer(this).RunAsync(_stop.Token) : Task.CompletedTask,
            World.Setup.HasTwoElections ? new SecondElection(this).RunAsync(_stop.Token) : Task.CompletedTask,
        ]);
        await (_disposal ??= DisposeAsync());
        Checker.Require(
            !Sessions.Exists(session => session.Client == MonitorClient && session.Service == Service.Quorum),
            $"the monitor of {this} is disposed, and still connected");
        Checker.Disposed(this);
        if (Chance.OneIn(2))
        {
            Mistakes.MakeAfterDisposal(this);

            // A candidate whose term has lapsed stays in its group for a second.
            Moment disposedAt = Scheduler.Now;
            await Job.PauseAsync(TimeSpan.FromSeconds(1.5), default);
            World.Checker.LivesOn(this, disposedAt);
        }
    }

    protected override void Stop()
    {
        base.Stop();
        if (_onlyDisposes && HasStarted)
        {
            Verdict.Watch(_disposal ??= DisposeAsync());
        }
        else
        {
            Jobs.ForEach(job => Cancel(job, job.Call));
        }

        _stop.Cancel();
    }

    private void Cancel(Job job, CancellationTokenSource? call)
    {
        if (call is not null && call == job.Call)
        {
            Story.Tell($"{this} cancels a call");
            World.Checker.NoteChange();
            job.IsCancelling = true;
            call.Cancel();
            job.CancelledAt ??= call == job.Call ? Scheduler.Now : null;
        }
    }

    private async Task DisposeAsync()
    {
        Moment began = Scheduler.Now;
        World.Checker.Disposes(this);
        Task election = Election?.DisposeAsync().AsTask() ?? Task.CompletedTask;
        Task monitor = Monitor?.DisposeAsync().AsTask() ?? Task.CompletedTask;
        DisposedAt = Scheduler.Now;
        Jobs.ForEach(static job => job.CancelledAt ??= Scheduler.Now);
        await election;
        World.Checker.ElectionDisposed(this, began);
        await monitor;
        Checker.RunsUserCode();
    }

    // With a grace that fits no lease, the work must never begin.
    private async Task AskTooMuchAsync()
    {
        if (MonitorOptions?.Assurance == QuorumAssurance.Leased)
        {
            RunWhileQuorateOptions options = new() { Strict = true, Grace = World.Setup.Longest.Consensus };
            Task call = Monitor!.RunWhileQuorateAsync(static _ => Task.CompletedTask, options, _stop.Token);
            await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (call.Exception?.InnerException is not ObjectDisposedException || StoppingSince is null)
            {
                Checker.AskedTooMuch(this, call);
                Moment leasedSince = Moment.Later(MonitorClient.Steady?.Since ?? Scheduler.Now, WellSince);
                Checker.Require(
                    !call.IsCanceled || !(StoppingSince - leasedSince > TimeSpan.FromSeconds(1)),
                    $"{this} has had a lease, and its grace that fits none was not refused");
            }
        }
    }

    private async Task WatchAsync(QuorumMonitor monitor)
    {
        await foreach (QuorumSnapshot snapshot in monitor.WatchAsync())
        {
            Checker.Watched(this, snapshot);
        }

        Checker.WatchEnded(this);
    }

    private async Task<bool> CallOnceAsync(Job job, CancellationToken cancellationToken) => await (job.Leads
        ? Election!.RunWhileLeaderAsync(job.WorkAsync, job.LeaderOptions, cancellationToken)
        : Monitor!.RunWhileQuorateAsync(lost => job.WorkAsync(null, lost), job.QuorateOptions, cancellationToken));

    private async Task CallAsync(Job job)
    {
        for (bool wasCancelled = false; StoppingSince is null;)
        {
            CancellationTokenSource cancel = new();
            (job.Call, job.CancelledAt, job.IsCancelling) = (cancel, null, false);
            if (wasCancelled && World.HasWhims && !Chance.OneIn(4))
            {
                // Just when the work is to begin, or the candidate to join or to claim.
                Post(() => Cancel(job, cancel), Runner.Thread, Chance.Milliseconds(0, Chance.Of(0.1, 0.3, 30, 3000)));
            }

            Task<bool> call = CallOnceAsync(job, cancel.Token);
            await ((Task)call).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            (job.Call, job.CallEndedAt, wasCancelled) = (null, Scheduler.Now, call.IsCanceled);
            Exception? error = call.Exception?.InnerException;
            Checker.CheckEnd(job, call, cancel.IsCancellationRequested, isDisposed: _onlyDisposes && IsStopping);
            error = error is ObjectDisposedException ? null : error;
            World.Checker.CallEnded(job, hasFinished: call.IsCompletedSuccessfully && call.Result, error);
            if (error is not (null or WorkException))
            {
                Story.Tell($"{this} stops, because of: {error.Message}");
                Stop();
            }

            await Job.PauseAsync(Chance.Seconds(0, Chance.Of(0, 1.8)), _stop.Token);
        }
    }
}
