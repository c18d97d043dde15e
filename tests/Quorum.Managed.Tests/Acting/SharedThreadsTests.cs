using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>All monitors and elections of a process share the library's threads, on the real clock.</summary>
[NonParallelizable]
[Category(Lane.Slow)]
public sealed class SharedThreadsTests : SimulatorFixture
{
    private TaskCompletionSource _blocked = null!;
    private TaskCompletionSource _unblock = null!;

    [SetUp]
    public void Create() => (_blocked, _unblock) = (new(), new());

    [TearDown]
    public void Unblock() => _unblock.TrySetResult();

    [Test]
    public async Task Yes_ends_while_the_renewal_thread_hangs(
        [Values(QuorumAssurance.Live, QuorumAssurance.Leased)] QuorumAssurance assurance)
    {
        await using QuorumMonitor monitor = Start(1, new() { Assurance = assurance });
        RunWhileQuorateOptions options = new() { Restart = false, Strict = false };
        await AssertStopsWithoutRenewalAsync(work => monitor.RunWhileQuorateAsync(work, options));
    }

    [Test]
    public async Task Term_ends_while_the_renewal_thread_hangs(
        [Values(LeaderSource.Election, LeaderSource.Pacemaker)] LeaderSource source)
    {
        await using LeaderElection election = CreateElection(source);
        await AssertStopsWithoutRenewalAsync(
            work => election.RunWhileLeaderAsync((_, lost) => work(lost), new() { Restart = false }));
    }

    [TestCase("quorum.request.duration", "getquorate")]
    [TestCase("quorum.monitor.transitions", "quorate")]
    public async Task Listener_of_a_metric_that_blocks_stops_no_monitor(string metric, string tag)
    {
        using MeterListener listener = new();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == metric)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, _, tags, _) => BlockIf(tag.Equals(tags[^1].Value)));
        listener.SetMeasurementEventCallback<double>((_, _, tags, _) => BlockIf(tag.Equals(tags[^1].Value)));
        listener.Start();
        using QuorumMonitor monitor = Start(1, new());
        await AssertOthersContinueAsync();
    }

    [Test]
    public async Task Listener_of_traces_that_blocks_stops_no_monitor()
    {
        using QuorumMonitor monitor = Start(1, new());
        await Wait.ForAsync(monitor.WaitForQuorumAsync());
        using ActivityListener listener = new()
        {
            ShouldListenTo = static source => source.Name == QuorumTelemetry.ActivitySourceName,
            Sample = static (ref _) => ActivitySamplingResult.AllData,
            ActivityStarted = span => BlockIf(span.OperationName == "quorum getquorate"),
        };
        ActivitySource.AddActivityListener(listener);
        using IDisposable fault = Nodes[1].Inject(SimulatorFault.AnswerError(CorosyncError.TryAgain));
        await AssertOthersContinueAsync();
    }

    // The host's logger hears of the obstacle that the candidate finds.
    [Test]
    public async Task Log_of_an_election_that_blocks_stops_no_monitor()
    {
        await using CpgConnection rival = await JoinAsync(3, ElectionGroups.NamedByPacemaker(Name));
        await using LeaderElection election = CreateElection(LeaderSource.Election);
        election.Status.FailureChanged += error => BlockIf(error?.Message.Contains("Pacemaker has chosen") == true);
        using CancellationTokenSource stop = new();
        Task run = election.RunWhileLeaderAsync(static (_, _) => Task.CompletedTask, null, stop.Token);
        await AssertOthersContinueAsync();
        await stop.CancelAsync();
        await run.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    [Test]
    public async Task Handler_of_errors_that_blocks_stops_no_monitor()
    {
        RenewalThread.Post(() => UserCode.Report(_ => BlockIf(true), new IOException()));
        await AssertOthersContinueAsync();
    }

    // The monitor's last step is then one of the renewal thread: it gives up the question.
    [Test]
    public async Task Code_after_a_disposal_that_blocks_stops_no_monitor()
    {
        QuorumMonitor monitor = Start(1, new());
        await Wait.ForAsync(monitor.WaitForQuorumAsync());
        using IDisposable fault = Nodes[1].Inject(SimulatorFault.Hang());
        await Wait.UntilAsync(() => monitor.Current.Error is not null, "a timeout");
        Task user = Task.Run(async () =>
        {
            await monitor.DisposeAsync();
            BlockIf(true);
        });
        await AssertOthersContinueAsync();
        await user;
    }

    [Test]
    public async Task Daemon_that_hangs_stops_no_monitor_of_another_one()
    {
        QuorumMonitor[] monitors = await StartManyAsync();
        using (Nodes[1].Inject(SimulatorFault.Hang()))
        {
            _blocked.SetResult();
            await AssertOthersContinueAsync();
        }

        await DisposeAsync(monitors);
    }

    [Test]
    public async Task Monitors_share_one_renewal_thread_which_ends_with_the_last()
    {
        QuorumMonitor[] monitors = await StartManyAsync();
        Thread? first = null;
        Thread? second = null;
        RenewalThread.Post(() => Volatile.Write(ref first, Thread.CurrentThread));
        await DisposeAsync(monitors[1..]);
        RenewalThread.Post(() => Volatile.Write(ref second, Thread.CurrentThread));
        await Wait.UntilAsync(() => Volatile.Read(ref second) is not null, "the step");
        await DisposeAsync(monitors);

        Assert.That(second, Is.SameAs(first));
        await Wait.UntilAsync(() => !first!.IsAlive, "the end of the thread");
    }

    [Test]
    public async Task Calls_of_many_monitors_share_the_threads_that_cancel_them()
    {
        QuorumMonitor[] monitors = await StartManyAsync();
        ConcurrentBag<Thread> threads = [];
        int started = 0;
        RunWhileQuorateOptions options = new() { Restart = false, Grace = Wait.Bound };
        Task[] calls =
        [
            .. from monitor in monitors
               from call in Enumerable.Range(0, 16)
               select monitor.RunWhileQuorateAsync(WorkAsync, options),
        ];
        await Wait.UntilAsync(() => Volatile.Read(ref started) == calls.Length, "the start of all work");

        Nodes.Cluster.Partition([1]);
        await Wait.UntilAsync(() => calls.All(static call => call.IsCompletedSuccessfully), "the end of the calls");
        await DisposeAsync(monitors);

        Assert.That(threads.Distinct().Count(), Is.LessThan(calls.Length / 2));

        Task WorkAsync(CancellationToken lost)
        {
            TaskCompletionSource ended = new();
            _ = lost.Register(() =>
            {
                threads.Add(Thread.CurrentThread);
                ended.SetResult();
            });
            _ = Interlocked.Increment(ref started);
            return ended.Task;
        }
    }

    private static async Task AssertStopsWithoutRenewalAsync(Func<Func<CancellationToken, Task>, Task> run)
    {
        TaskCompletionSource<CancellationToken> started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task call = run(lost =>
        {
            started.SetResult(lost);
            return new TaskCompletionSource().Task.WaitAsync(lost);
        });
        CancellationToken lost = await Wait.ForAsync(started.Task);
        using (new HeldRenewalThread())
        {
            await Wait.UntilAsync(() => lost.IsCancellationRequested, "the cancellation");
        }

        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static Task DisposeAsync(QuorumMonitor[] monitors) =>
        Wait.ForAsync(Task.WhenAll(monitors.Select(static monitor => monitor.DisposeAsync().AsTask())));

    // Only the first caller is blocked.
    private void BlockIf(bool isWanted)
    {
        if (isWanted && _blocked.TrySetResult())
        {
            _unblock.Task.Wait();
        }
    }

    private async Task AssertOthersContinueAsync()
    {
        await Wait.UntilAsync(() => _blocked.Task.IsCompleted, "the code that blocks");
        using QuorumMonitor other = Start(2, new());
        HashSet<DateTimeOffset?> answers = [];
        await Wait.UntilAsync(
            () => other.Current is { IsQuorate: true } now && answers.Add(now.LastConfirmed) && answers.Count == 3,
            "the answers of another monitor");
        Unblock();
    }

    private QuorumMonitor Start(uint node, QuorumMonitorOptions options)
    {
        QuorumMonitor monitor = new(options with { Connection = At(node) });
        monitor.Start();
        return monitor;
    }

    private async Task<QuorumMonitor[]> StartManyAsync()
    {
        QuorumMonitorOptions patient = new()
        {
            Assurance = QuorumAssurance.None,
            MaxStaleness = 5 * Wait.Bound,
            ProbeInterval = TimeSpan.FromMilliseconds(300),
        };
        QuorumMonitor[] monitors = [.. Enumerable.Range(0, 30).Select(_ => Start(1, patient))];
        await Wait.ForAsync(Task.WhenAll(monitors.Select(static monitor => monitor.WaitForQuorumAsync())));
        return monitors;
    }

    private LeaderElection CreateElection(LeaderSource source)
    {
        Nodes[1].SetKey(
            ElectionGroups.NamedByPacemaker(Name),
            source == LeaderSource.Pacemaker ? CmapValue.Of("version=1 token=7 since=1") : null);
        return new(Name, OptionsAt(1) with { Source = source });
    }
}
