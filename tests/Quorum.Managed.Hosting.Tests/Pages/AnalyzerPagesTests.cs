using System.Threading.Channels;
using Microsoft.Extensions.Hosting;
using Pages;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>The form that docs/analyzers.md shows.</summary>
public sealed class AnalyzerPagesTests
{
    [Test]
    public async Task Worker_is_stopped_after_each_term_and_its_job_is_waited_for()
    {
        Channel<string> steps = Channel.CreateUnbounded<string>();
        Task run;
        await using (FakeLeaderElection election = new())
        {
            run = AnalyzerPages.StopInFinallyAsync(election, () => new SlowToEnd(steps.Writer));
            for (int term = 0; term < 2; term++)
            {
                election.Lead();
                Assert.That(await NextAsync(), Is.EqualTo("job runs"));
                election.Follow();
                Assert.That(await NextAsync(), Is.EqualTo("stop has waited for the job"));
            }
        }

        Assert.That(async () => await Wait.ForAsync(run), Throws.InstanceOf<ObjectDisposedException>());

        Task<string> NextAsync() => Wait.ForAsync(steps.Reader.ReadAsync().AsTask());
    }

    // Its job ends only after StopAsync has begun to wait, or has returned without waiting.
    private sealed class SlowToEnd(ChannelWriter<string> steps) : BackgroundService
    {
        private readonly TaskCompletionSource _mayEnd = new();

        public override async Task StopAsync(CancellationToken cancellationToken)
        {
            Task stop = base.StopAsync(cancellationToken);
            bool waits = !stop.IsCompleted;
            _mayEnd.SetResult();
            await stop;
            await steps.WriteAsync(waits ? "stop has waited for the job" : "job was left", CancellationToken.None);
        }

        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await steps.WriteAsync("job runs", stoppingToken);
            await Task.Delay(Timeout.Infinite, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await _mayEnd.Task;
        }
    }
}
