using Quorum.Managed.Protocol;
using Quorum.Managed.Tests;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>
/// Programs without a host whose work hangs, and that get the TimeoutException. Each moves its own clock, and no
/// further. It then stays, throws, or returns 0 from Main, which an exit that the library has begun must turn into 1.
/// </summary>
[Parallelizable(ParallelScope.Children)]
public sealed class ExitWithoutHostTests
{
    public const string Argument = "--exit-without-host";

    private const int Aborted = 134;

    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(0.7);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    [TestCase("leader", "lose overdue wait stay", 1)]
    [TestCase("leader", "lose overdue", 0)]
    [TestCase("leader", "lose overdue end wait", 0)]
    [TestCase("leader", "cancel overdue wait", 0)]
    [TestCase("leader", "cancel overdue wait lose wait stay", 1)]
    [TestCase("leader", "cancel overdue dispose wait", 0)]
    [TestCase("leader", "cancel overdue dispose lose wait stay", 1)]
    [TestCase("leader-never", "lose overdue wait", 0)]
    [TestCase("monitor", "lose overdue wait stay", 1)]
    [TestCase("monitor", "lose regain overdue wait", 0)]
    [TestCase("monitor", "lose overdue regain wait", 0)]
    [TestCase("monitor", "lose regain overdue wait lose wait stay", 1)]
    [TestCase("monitor", "cancel overdue wait", 0)]
    [TestCase("monitor", "cancel overdue wait lose wait stay", 1)]
    [TestCase("monitor", "dispose overdue wait", 0)]
    [TestCase("monitor", "lose overdue dispose wait stay", 1)]
    [TestCase("monitor", "lose dispose overdue wait stay", 1)]
    [TestCase("monitor", "lose regain dispose overdue wait", 0)]
    [TestCase("monitor", "lose overdue regain dispose wait", 0)]
    [TestCase("monitor-never", "lose overdue wait", 0)]
    public async Task Process_is_ended_only_if_overdue_work_may_act_beside_another(string kind, string story, int code)
    {
        await using NodeProcess program = NodeProcess.Start(
            ["dotnet", typeof(HungHost).Assembly.Location, Argument, kind, story]);
        CommandResult end = await program.WaitAsync(Wait.Bound);
        Assert.That(end.ExitCode, Is.EqualTo(code), end.Error);
    }

    // An abort can begin with a crash dump, after which the work would continue beside the next leader.
    [TestCase("leader", "lose overdue throw", 1)]
    [TestCase("leader", "cancel overdue throw", 1)]
    [TestCase("monitor", "lose overdue throw", 1)]
    [TestCase("monitor", "dispose overdue throw", 1)]
    [TestCase("leader", "lose overdue end throw", Aborted)]
    [TestCase("leader-never", "lose overdue throw", Aborted)]
    public async Task Unhandled_exception_is_shown_and_aborts_no_process_whose_work_is_overdue(
        string kind, string story, int code)
    {
        await using NodeProcess program = NodeProcess.Start(
            ["prlimit", "--core=0", "dotnet", typeof(HungHost).Assembly.Location, Argument, kind, story]);
        CommandResult end = await program.WaitAsync(Wait.Bound);
        Assert.That(end.ExitCode, Is.EqualTo(code), end.Error);
        Assert.That(end.Error, Does.Contain("Unhandled exception. System.TimeoutException: The work still runs"));
    }

    [Test]
    public async Task Main_that_returns_0_while_the_library_ends_the_process_gives_1()
    {
        await using NodeProcess program = NodeProcess.Start(["dotnet", typeof(HungHost).Assembly.Location, Argument]);
        CommandResult end = await program.WaitAsync(Wait.Bound);
        Assert.That(end.ExitCode, Is.EqualTo(1), end.Error);
    }

    // The program's side. Standard error blocks, so that Main returns first.
    internal static void BeginExit()
    {
        Console.SetError(new BlockedWriter());
        FailureExit.Force("The work hangs.");
    }

    // The program's side.
    internal static async Task PlayAsync(string kind, string story)
    {
        bool leads = kind.StartsWith("leader", StringComparison.Ordinal);
        TimeSpan delay = kind.EndsWith("never", StringComparison.Ordinal)
            ? Timeout.InfiniteTimeSpan
            : TimeSpan.FromSeconds(1);
        SuspendableTimeProvider time = new();
        ExitDelayTests.RealTerm term = new(new FakeTerm(token: 7, end: null));
        FakeDaemon daemon = new() { IsSimulated = false };
        await using LeaderElection election =
            new("billing", new() { ExitDelay = delay }, time, (_, _, _) => term) { Observes = false };
        await using QuorumMonitor monitor = new(
            new() { Assurance = QuorumAssurance.None, MaxStaleness = TimeSpan.FromHours(1), ExitDelay = delay },
            time,
            daemon.ConnectAsync);
        using CancellationTokenSource stop = new();
        TaskCompletionSource<PeriodWork> started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource end = new();
        monitor.Start();
        await SayAsync(true);
        Task call = leads
            ? election.RunWhileLeaderAsync((_, _) => HangAsync(), new() { Grace = Grace }, stop.Token)
            : monitor.RunWhileQuorateAsync(_ => HangAsync(), new() { Grace = Grace }, stop.Token);
        PeriodWork work = await started.Task;
        foreach (string step in story.Split(' '))
        {
            await (step switch
            {
                "lose" => leads ? Task.Run(term.Fake.Lose) : SayAsync(false),
                "stay" => Task.Delay(Timeout.Infinite, CancellationToken.None),
                "regain" => SayAsync(true),
                "cancel" => stop.CancelAsync(),
                "dispose" => leads ? election.DisposeAsync().AsTask() : monitor.DisposeAsync().AsTask(),
                "overdue" => PassGraceAsync(time, call),
                "throw" => call,
                "end" => Task.WhenAll(Task.Run(end.SetResult), work.Ended),
                _ => Task.Run(() => PassExitDelay(time)),
            });
        }

        Task HangAsync()
        {
            started.SetResult(PeriodWork.Current!);
            return end.Task;
        }

        Task SayAsync(bool isQuorate)
        {
            daemon.Say(isQuorate, new RingId(new NodeId(1), 0xd), NodeList.Create([new(1), new(2), new(3)]));
            return Wait.UntilAsync(() => monitor.Current.IsQuorate == isQuorate, "the monitor's state");
        }
    }

    private static async Task PassGraceAsync(SuspendableTimeProvider time, Task call)
    {
        await Wait.UntilAsync(() => time.IsArmed(Grace, Grace), "the grace");
        time.Advance(Grace);
        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Assert.That(call.Exception?.InnerException, Is.InstanceOf<TimeoutException>());
    }

    // The library can be late by one interval at the loss, and by another one at the end of the delay.
    private static void PassExitDelay(SuspendableTimeProvider time)
    {
        for (TimeSpan passed = default; passed < TimeSpan.FromSeconds(1) + (2 * Interval); passed += Interval)
        {
            time.Advance(Interval);
        }
    }

    private sealed class BlockedWriter : StringWriter
    {
        public override void WriteLine(string? value) => new TaskCompletionSource().Task.Wait();
    }
}
