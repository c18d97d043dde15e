using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>An elected leader whose host stops, and whose work takes longer than its grace.</summary>
[NonParallelizable]
public sealed class PlannedStopTests : HostFixture
{
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(0.7);

    public enum Then
    {
        WorkEnds,
        NodeIsCutOff,
        ShutdownTimeoutPasses,
        HostStopsWaiting,
    }

    [TestCase(Then.WorkEnds, 0)]
    [TestCase(Then.NodeIsCutOff, 1)]
    [TestCase(Then.ShutdownTimeoutPasses, 1)]
    [TestCase(Then.HostStopsWaiting, 1)]
    public async Task Host_waits_for_the_work_while_the_term_lasts(Then then, int exitCode)
    {
        await using FakeLeaderElection election = new("billing", Time);
        using SlowJob job = new(election);
        using IHost host = Build(builder => WithHostClock(builder.Services).AddHostedService(_ => job)
            .Configure<HostOptions>(static options => options.ShutdownTimeout = TimeSpan.FromMinutes(10)));
        using CancellationTokenSource impatience = new();
        Environment.ExitCode = 0;
        try
        {
            await host.StartAsync();
            election.Lead(TimeSpan.FromSeconds(2));
            await Wait.ForAsync(job.Started.Task);
            Task stopping = host.StopAsync(impatience.Token);
            await Wait.UntilAsync(() => Time.IsArmed(Grace, Grace), "the grace");
            Time.Advance(Grace);
            await LoggedAsync(
                "SlowJob takes longer than its grace to stop. The host waits for it while its quorum or its term lasts, "
                + "up to ShutdownTimeout");
            Time.Advance(TimeSpan.FromMinutes(9));
            Assert.That(stopping.IsCompleted, Is.False);
            Assert.That(election.Leader, Is.Not.Null);

            switch (then)
            {
                case Then.WorkEnds:
                    job.Batch.SetResult();
                    break;
                case Then.NodeIsCutOff:
                    election.CutOff();
                    Time.Advance(TimeSpan.FromSeconds(1.5));
                    break;
                case Then.ShutdownTimeoutPasses:
                    Time.Advance(TimeSpan.FromMinutes(1.1));
                    break;
                default:
                    await impatience.CancelAsync();
                    break;
            }

            await Wait.ForAsync(StoppedAsync(stopping, then));
            Assert.That(Environment.ExitCode, Is.EqualTo(exitCode));
            Assert.That(job.ExecuteTask!.IsCompletedSuccessfully, Is.EqualTo(then == Then.WorkEnds));
            Assert.That(election.Leader is not null || then == Then.WorkEnds, "work that runs keeps its term");
        }
        finally
        {
            _ = job.Batch.TrySetResult();
            await job.ExecuteTask!.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Environment.ExitCode = 0;
        }
    }

    // From .NET 11 on, StopAsync throws the exception of a service that has failed.
    private static async Task StoppedAsync(Task stopping, Then then)
    {
        try
        {
            await stopping;
        }
        catch (TimeoutException) when (then != Then.WorkEnds && Environment.Version.Major >= 11)
        {
        }
    }

    private sealed class SlowJob(ILeaderElection election) : LeaderBackgroundService(election, new() { Grace = Grace })
    {
        public TaskCompletionSource Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Batch { get; } = new();

        protected override Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost)
        {
            Started.SetResult();
            return Batch.Task;
        }
    }
}
