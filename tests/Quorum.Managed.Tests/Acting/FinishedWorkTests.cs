using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>What becomes of the cancellation tokens of many calls of RunWhileQuorateAsync in one quorate period.</summary>
public sealed class FinishedWorkTests
{
    // More than a monitor keeps alive.
    private const int ManyCalls = 1500;

    private FakeQuorumMonitor _monitor = null!;

    [SetUp]
    public void MakeQuorate()
    {
        _monitor = new FakeQuorumMonitor();
        _monitor.SetQuorate();
    }

    [TearDown]
    public void DisposeMonitor() => _monitor.Dispose();

    [Test]
    public async Task Callback_that_old_work_has_left_behind_is_collected()
    {
        WeakReference job = new(null);
        await RunAsync(lost => _ = lost.Register(GC.KeepAlive, job.Target = new byte[1000]));
        await RunManyAsync();
        GC.Collect();
        Assert.That(job.IsAlive, Is.False);
    }

    [Test]
    public async Task Caller_that_gives_up_cancels_no_token_of_another_call()
    {
        List<CancellationToken> finished = [];
        await RunManyAsync(finished.Add);
        using CancellationTokenSource caller = new();
        Task<bool> run = _monitor.RunWhileQuorateAsync(
            _ => caller.CancelAsync(), new() { Grace = Wait.Bound }, caller.Token);
        await Assert.ThatAsync(() => Wait.ForAsync(run), Throws.InstanceOf<OperationCanceledException>());
        Assert.That(finished.Count(static token => token.IsCancellationRequested), Is.Zero);
    }

    [Test]
    public async Task What_old_work_has_left_running_learns_of_the_loss(
        [Values("token", "linked source", "registration")] string holds)
    {
        TaskCompletionSource stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
        object? held = null;
        WaitHandle? handle = null;
        await RunAsync(lost =>
        {
            CancellationTokenRegistration registration = lost.Register(stopped.SetResult);
            handle = lost.WaitHandle;
            held = holds switch
            {
                "token" => lost,
                "linked source" => CancellationTokenSource.CreateLinkedTokenSource(lost),
                _ => registration,
            };
        });
        await RunManyAsync();
        GC.Collect();
        _monitor.SetInquorate();
        await Wait.ForAsync(stopped.Task);
        Assert.That(handle!.WaitOne(Wait.Bound));
        GC.KeepAlive(held);
    }

    private async Task RunManyAsync(Action<CancellationToken>? work = null)
    {
        for (int call = 0; call < ManyCalls; call++)
        {
            await RunAsync(work);
        }
    }

    private Task<bool> RunAsync(Action<CancellationToken>? work) => Wait.ForAsync(_monitor.RunWhileQuorateAsync(lost =>
    {
        work?.Invoke(lost);
        return Task.CompletedTask;
    }));
}
