using System.Runtime.CompilerServices;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

// A monitor with its own clock, connected to a fake daemon.
public abstract class MonitorFixture
{
    private protected static readonly TimeSpan Bound = Wait.Bound;
    private protected static readonly RingId Ring = new(new NodeId(1), 0xd);
    private protected static readonly NodeList All = NodeList.Create([new(1), new(2), new(3)]);

    private protected SuspendableTimeProvider Time { get; private set; } = null!;

    private protected FakeDaemon Daemon { get; private set; } = null!;

    private protected QuorumMonitor Monitor { get; private set; } = null!;

    private protected virtual QuorumMonitorOptions Options => new()
    {
        RecoverySettleTime = TimeSpan.FromSeconds(5),
        UnobservedError = Daemon.Errors.Add,
    };

    [SetUp]
    public void CreateMonitor()
    {
        Time = new SuspendableTimeProvider();
        Daemon = new FakeDaemon();
        Monitor = new QuorumMonitor(Options, Time, Daemon.ConnectAsync);
    }

    [TearDown]
    public async Task DisposeMonitor() => await Monitor.DisposeAsync().AsTask().WaitAsync(Bound);

    private protected static QuorumConnectionClosedException Gone() =>
        new(CorosyncError.Library, Errno.ENOTCONN, IpcStage.Event, "The daemon went away.");

    private protected async Task<QuorumSnapshot> WaitAsync(Predicate<QuorumSnapshot> condition)
    {
        using CancellationTokenSource limit = new(Bound);
        try
        {
            await foreach (QuorumSnapshot snapshot in Monitor.WatchAsync(limit.Token))
            {
                if (condition(snapshot))
                {
                    return snapshot;
                }
            }
        }
        catch (OperationCanceledException e)
        {
            throw new TimeoutException($"The expected snapshot did not come. The monitor says: {Monitor.Current}", e);
        }

        throw new InvalidOperationException($"The monitor ended before the expected snapshot: {Monitor.Current}");
    }

    private protected async Task MakeQuorateAsync()
    {
        // In this order the monitor sets its timer only after its yes. Tests take that timer as the sign that it rests.
        Daemon.Say(true, Ring, All);
        Monitor.Start();
        await WaitAsync(snapshot => snapshot.IsQuorate);
    }

    // Moves the clock in steps. The monitor asks the daemon once in each of them.
    private protected async Task PassAsync(TimeSpan time)
    {
        TimeSpan step = TimeSpan.FromMilliseconds(500);
        for (TimeSpan passed = TimeSpan.Zero; passed < time; passed += step)
        {
            await StepAsync(step, shortest: step);
        }
    }

    // Moves the clock once the monitor has set its timer for the next question, to a time between the shortest and the
    // step, and waits for the question.
    private protected async Task StepAsync(TimeSpan step, TimeSpan shortest)
    {
        await Wait.UntilAsync(() => Time.IsArmed(shortest, step), "the timer of the monitor's next question");
        int answered = Daemon.Answers;
        Time.Advance(step);
        await Daemon.WaitAnswersAsync(answered + 1);
    }

    // The clock moves on while what runs on other threads has time to do its part.
    private protected async Task PassUntilAsync(
        Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string what = "")
    {
        using CancellationTokenSource limit = new(Wait.Bound);
        using PeriodicTimer pause = new(TimeSpan.FromMilliseconds(1));
        while (!condition())
        {
            Assert.That(limit.IsCancellationRequested, Is.False, what);
            await PassAsync(TimeSpan.FromSeconds(0.5));
            await pause.WaitForNextTickAsync();
        }
    }
}
