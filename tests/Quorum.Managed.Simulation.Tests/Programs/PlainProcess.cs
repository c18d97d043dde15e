namespace Quorum.Managed.Simulation.Tests;

// A program without a host. It calls RunWhileQuorateAsync and RunWhileLeaderAsync itself, and calls them again when the
// work has finished.
[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1001", Justification = "Its source owns nothing.")]
internal sealed class PlainProcess : UserProcess
{
    private readonly CancellationTokenSource _stop = new();

    public PlainProcess(World world, Node node, int number)
        : base(world, node, number) => HasQuestions = Chance.OneIn(12);

    protected override async Task RunProgramAsync()
    {
        Use(
            MonitorOptions is null ? null : new QuorumMonitor(MonitorOptions),
            ElectionOptions is null ? null : new LeaderElection(ElectionName, ElectionOptions));
        Monitor?.Start();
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
            HasQuestions ? new Questions(this).RunAsync(_stop.Token) : Task.CompletedTask,
            HasQuestions && Election is not null ? new Observer(this).RunAsync(_stop.Token) : Task.CompletedTask,
            World.Setup.HasTwoElections ? new SecondElection(this).RunAsync(_stop.Token) : Task.CompletedTask,
        ]);
        await (Election?.DisposeAsync() ?? default);
        await (Monitor?.DisposeAsync() ?? default);
        Checker.Require(
            !Sessions.Exists(session => session.Client == MonitorClient && session.Service == Service.Quorum),
            $"the monitor of {this} is disposed, and still connected");
        Checker.Disposed(this);
        if (Chance.OneIn(3))
        {
            // A candidate whose term has lapsed stays in its group for a second.
            Moment disposedAt = Scheduler.Now;
            await Job.PauseAsync(TimeSpan.FromSeconds(1.5), default);
            World.Checker.LivesOn(this, disposedAt);
        }
    }

    protected override void Stop()
    {
        base.Stop();
        _stop.Cancel();
    }

    // With a grace that fits no lease, the work must never begin.
    private async Task AskTooMuchAsync()
    {
        if (MonitorOptions?.Assurance == QuorumAssurance.Leased)
        {
            RunWhileQuorateOptions options = new() { Strict = true, Grace = World.Setup.Longest.Consensus };
            Task call = Monitor!.RunWhileQuorateAsync(static _ => Task.CompletedTask, options, _stop.Token);
            await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Checker.AskedTooMuch(this, call);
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

    private async Task CallAsync(Job job)
    {
        while (!_stop.IsCancellationRequested)
        {
            Task<bool> call = job.Leads
                ? Election!.RunWhileLeaderAsync(job.WorkAsync, job.LeaderOptions, _stop.Token)
                : Monitor!.RunWhileQuorateAsync(lost => job.WorkAsync(null, lost), job.QuorateOptions, _stop.Token);
            await ((Task)call).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Exception? error = call.Exception?.InnerException;
            Checker.Require(
                call is not { IsCompletedSuccessfully: true, Result: false } || !job.Restarts,
                $"a call of {this} returns false, although it has Restart");
            World.Checker.CallEnded(job, hasFinished: call.IsCompletedSuccessfully && call.Result, error);
            if (error is not (null or WorkException))
            {
                Story.Tell($"{this} stops, because of: {error.Message}");
                Stop();
            }

            await Job.PauseAsync(Chance.Seconds(0, Chance.Of(0, 1.5)), _stop.Token);
        }
    }
}
