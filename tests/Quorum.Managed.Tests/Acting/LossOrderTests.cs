using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Tests;

/// <summary>Whoever acts hears of a loss first, and in time.</summary>
public sealed class LossOrderTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Test]
    public async Task Finished_work_hears_after_running_work_and_takes_no_time_of_the_thread_that_ends_the_period()
    {
        using MonitorIdentity identity = MonitorIdentity.Take("period");
        using MonitorCore core = new(new(), identity, new SuspendableTimeProvider(), static _ => { });
        QuoratePeriod period = new(core, default, null);
        KeepTokenThatReportsItsTurn(period.Finished);
        TaskCompletionSource<(bool, bool)> seen = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Thread closing = Thread.CurrentThread;
        CancellationToken[] running = [period.Lost, period.Users];

        period.Close(isLost: true, _ => seen.SetResult(
            (running.All(static lost => lost.IsCancellationRequested), Thread.CurrentThread != closing)));

        Assert.That(await Wait.ForAsync(seen.Task), Is.EqualTo((true, true)));
    }

    [Test]
    public void Work_that_finishes_while_finished_work_is_being_told_hears_of_the_loss_too()
    {
        using CancellationTokenSource late = new();
        FinishedWork finished = new();
        KeepTokenThatReportsItsTurn(finished);
        finished.Lose(_ => finished.Keep(late, null));
        Assert.That(late.IsCancellationRequested);
    }

    [Test]
    public async Task QuorumLost_and_all_work_hear_of_a_loss_although_the_process_can_start_no_thread()
    {
        CommandResult end = await RunThreadlessAsync();
        Assert.That(end.Output.Trim(), Is.EqualTo("False False\nTrue True"), end.Error);
    }

    [Test]
    public async Task Pool_keeps_a_yes_alive_if_the_process_can_start_no_thread()
    {
        using RawOldDaemon daemon = new(is2x: false);
        CommandResult end = await RunThreadlessAsync(daemon.Path);
        Assert.That(end.Output.Trim(), Is.EqualTo("quorate"), end.Error);
    }

    [Test]
    public void Finished_work_costs_no_wait_handle()
    {
        FinishedWork finished = new();
        CancellationTokenSource[] calls = [.. Enumerable.Range(0, 1500).Select(_ => new CancellationTokenSource())];
        Array.ForEach(calls, call => finished.Keep(call, null));

        // A token makes its handle when it is first asked for it.
        Assert.That(BytesForHandleOf(calls[^1]), Is.Positive);
        Assert.That(BytesForHandleOf(calls[0]), Is.Positive);

        static long BytesForHandleOf(CancellationTokenSource call)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            _ = call.Token.WaitHandle;
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    // That thread has yet to tell other work, and the caller's code may block.
    [Test]
    public async Task Caller_of_stopped_work_does_not_continue_on_the_thread_that_reports_the_loss()
    {
        SharedTerm term = new("billing", new FakeTerm(1, null));
        TaskCompletionSource started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        PeriodWork work = new(Hang, TimeSpan.Zero, false, TimeProvider.System, null) { Owner = term };
        Task<Thread> caller = CallAsync();
        await Wait.ForAsync(started.Task);

        Thread reporting = new(term.StopWork);
        reporting.Start();

        Assert.That(await Wait.ForAsync(caller), Is.Not.SameAs(reporting));

        async Task<Thread> CallAsync()
        {
            await ((Task)work.RunAsync(term, default)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return Thread.CurrentThread;
        }

        Task Hang(CancellationToken lost)
        {
            started.SetResult();
            return new TaskCompletionSource().Task;
        }
    }

    [Test]
    public async Task Work_keeps_its_grace_if_the_end_of_its_period_moves_closer()
    {
        SuspendableTimeProvider time = new();
        Moment end = time.Now() + TimeSpan.FromHours(1);
        SharedTerm term = new("billing", new FakeTerm(1, end) { End = () => end });
        using EndAlarm alarm = new(term, time, static _ => Second);

        end = time.Now() + (1.5 * Second);
        time.Advance(0.5 * Second);

        await Wait.UntilAsync(() => alarm.Token.IsCancellationRequested, "the alarm");
    }

    [Test]
    public void Suspension_while_the_end_of_a_term_is_read_leaves_no_time([Values] bool isReadByWork)
    {
        SuspendableTimeProvider time = new();
        Moment end = time.Now() + (2 * Second);
        SharedTerm term = new("billing", new FakeTerm(1, end) { End = ReadAndSuspend });
        PeriodWork work = new(static _ => Task.CompletedTask, Second, true, time, null) { Owner = term };
        Leadership leadership = new(term, time, static _ => { }, default);

        Assert.That(isReadByWork ? leadership.Remaining == TimeSpan.Zero : work.RenewOrExpireAndCheckEnding(term));

        Moment? ReadAndSuspend()
        {
            time.Jump(5 * Second);
            return end;
        }
    }

    private static async Task<CommandResult> RunThreadlessAsync(params string[] arguments)
    {
        string program = Path.Combine(AppContext.BaseDirectory, "Quorum.Managed.TestPeer.dll");
        await using NodeProcess peer = NodeProcess.Start(
            ["dotnet", program, "threadless", .. arguments],
            [
                new("DOTNET_Thread_DefaultStackSize", "0x20000000"),

                // The runtime would want threads of its own later.
                new("DOTNET_TieredCompilation", "0"),
                new("DOTNET_ThreadPool_ThreadsToKeepAlive", "-1"),
            ]);
        return await peer.WaitAsync(Wait.Bound);
    }

    // Cancelling this token fails, and the error is reported at once, on the same thread.
    private static void KeepTokenThatReportsItsTurn(FinishedWork finished)
    {
        CancellationTokenSource source = new();
        source.Token.WaitHandle.Dispose();
        finished.Keep(source, null);
    }
}
