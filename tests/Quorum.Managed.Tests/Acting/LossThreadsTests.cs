using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

// The callbacks of one call must not notice those of another.
public sealed class LossThreadsTests
{
    private const int ManyCalls = 2000;

    [Test]
    public void Few_calls_do_not_wait_in_a_queue([Values(1, 2, 10)] int calls) =>
        Assert.That(Stop(calls, static () => Thread.CurrentThread), Is.Unique);

    // Code that catches a ThreadInterruptedException often interrupts its thread again.
    [Test]
    public void Interrupt_that_a_callback_leaves_does_not_reach_the_next()
    {
        using ManualResetEvent idle = new(initialState: false);

        Exception?[] found = Stop(ManyCalls, () =>
        {
            try
            {
                _ = idle.WaitOne(0);
                Thread.CurrentThread.Interrupt();
                return null;
            }
            catch (ThreadInterruptedException e)
            {
                return e;
            }
        });

        Assert.That(found, Is.All.Null);
    }

    [Test]
    public void Contexts_that_a_callback_leaves_do_not_reach_the_next()
    {
        AsyncLocal<object> tenant = new();

        object?[] found = Stop(ManyCalls, () =>
        {
            object? inherited = tenant.Value ?? SynchronizationContext.Current;
            tenant.Value = "another tenant";
            SynchronizationContext.SetSynchronizationContext(new());
            return inherited;
        });

        Assert.That(found, Is.All.Null);
    }

    // Runs the callback once for each of that many running calls, and returns its results.
    private static T[] Stop<T>(int count, Func<T> callback)
    {
        LossThreads threads = new();
        LossThreads.Call[] calls = [.. Enumerable.Range(0, count).Select(_ => threads.AddCall())];
        T[] results = new T[count];
        int ended = 0;
        foreach (int call in Enumerable.Range(0, count))
        {
            threads.Run(() =>
            {
                results[call] = callback();
                _ = Interlocked.Increment(ref ended);
            });
        }

        Wait.Until(() => Volatile.Read(ref ended) == count, "the last callback");
        Array.ForEach(calls, static call => call.Dispose());
        return results;
    }
}
