using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

public sealed class ChangeDispatcherTests
{
    [Test]
    public async Task Handler_that_is_far_behind_gets_the_last_loss_and_the_newest_changes([Values] bool hasLosses)
    {
        TaskCompletionSource entered = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource last = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using ManualResetEventSlim released = new();
        List<int> raised = [];
        ChangeDispatcher<object> dispatcher = new(change =>
        {
            entered.TrySetResult();
            released.Wait();
            raised.Add((int)change);
            _ = change is 2000 && last.TrySetResult();
        })
        {
            IsLoss = change => hasLosses && change is 5 or 7,
        };

        dispatcher.Post(0);
        await Wait.ForAsync(entered.Task);
        foreach (int change in Enumerable.Range(1, 2000))
        {
            dispatcher.Post(change);
        }

        released.Set();
        await Wait.ForAsync(last.Task);
        int[] first = hasLosses ? [0, 7] : [0];
        Assert.That(raised, Is.EqualTo(first.Concat(Enumerable.Range(2000 - 1023, 1024))));
    }
}
