using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

public sealed class ChangeDispatcherTests
{
    [TestCase(null, 2000)]
    [TestCase(1024, 1024)]
    public async Task Handler_that_is_far_behind_gets_all_changes_unless_the_queue_has_a_limit(int? limit, int kept)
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
            LongestQueue = limit,
        };

        dispatcher.Post(0);
        await Wait.ForAsync(entered.Task);
        foreach (int change in Enumerable.Range(1, 2000))
        {
            dispatcher.Post(change);
        }

        released.Set();
        await Wait.ForAsync(last.Task);
        Assert.That(raised, Is.EqualTo(Enumerable.Range(2001 - kept, kept).Prepend(0)));
    }
}
