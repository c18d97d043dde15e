using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Threading.Channels;

namespace Quorum.Managed.TestSupport;

/// <summary>
/// The one bounded wait of the tests. A wait returns when what it waits for is there. Otherwise it throws: a <see
/// cref="TimeoutException"/> when the time is over, an <see cref="EndOfStreamException"/> when the stream ends first.
/// Both messages name what is missing. Thread-safe.
/// </summary>
public static class Wait
{
    // A pause between two looks is twice as long as the last one, up to the longest. Some conditions read all of /proc,
    // and many tests wait at once.
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(16);

    private static readonly TimeSpan PauseBetweenQuestions = TimeSpan.FromMilliseconds(200);

    /// <summary>The bound of each wait that names no other: long enough for a loaded machine.</summary>
    public static TimeSpan Bound { get; } = TimeSpan.FromMinutes(2);

    /// <summary>The bound of a wait for a compiler. Beside other tests it gets a small share of the processors.</summary>
    public static TimeSpan BuildBound { get; } = TimeSpan.FromMinutes(20);

    /// <summary>Waits for the end of a task. What the task throws comes out unchanged.</summary>
    public static async Task ForAsync(
        Task task, [CallerArgumentExpression(nameof(task))] string what = "", TimeSpan? bound = null)
    {
        ArgumentNullException.ThrowIfNull(task);
        using CancellationTokenSource limit = new(bound ?? Bound);
        try
        {
            await task.WaitAsync(limit.Token);
        }
        catch (OperationCanceledException e) when (e.CancellationToken == limit.Token && !task.IsCompleted)
        {
            throw Missing(what, bound, inner: e);
        }
    }

    /// <summary>
    /// Waits for the end of a task, and returns its error. So a <see cref="TimeoutException"/> that a test expects of
    /// the task cannot be the one of this wait.
    /// </summary>
    public static async Task<Exception?> ForErrorAsync(
        Task task, [CallerArgumentExpression(nameof(task))] string what = "")
    {
        await ForAsync(Task.WhenAny(task), what);
        return task.IsCanceled ? new TaskCanceledException(task) : task.Exception?.InnerException;
    }

    /// <summary>As <see cref="ForAsync(Task, string, TimeSpan?)"/>, for a task whose every step is bounded.</summary>
    public static async Task ForStepsAsync(Task task, Func<int> steps, string what)
    {
        ArgumentNullException.ThrowIfNull(task);
        ArgumentNullException.ThrowIfNull(steps);
        while (true)
        {
            int before = steps();
            try
            {
                await ForAsync(task, what);
                return;
            }
            catch (TimeoutException) when (!task.IsCompleted && steps() != before)
            {
                // It is slow, and goes on.
            }
        }
    }

    /// <summary>Waits for the result of a task. What the task throws comes out unchanged.</summary>
    public static async Task<T> ForAsync<T>(
        Task<T> task, [CallerArgumentExpression(nameof(task))] string what = "", TimeSpan? bound = null)
    {
        await ForAsync((Task)task, what, bound);
        return await task;
    }

    /// <summary>Reads a stream up to the first item that satisfies the condition, and returns that item.</summary>
    public static async Task<T> ForAsync<T>(
        IAsyncEnumerable<T> stream, Predicate<T> condition, string what, TimeSpan? bound = null)
    {
        ArgumentNullException.ThrowIfNull(condition);
        using CancellationTokenSource limit = new(bound ?? Bound);
        string last = "";
        try
        {
            await foreach (T item in stream.WithCancellation(limit.Token))
            {
                if (condition(item))
                {
                    return item;
                }

                last = $"; the last item was {item}";
            }
        }
        catch (OperationCanceledException e) when (limit.IsCancellationRequested)
        {
            throw Missing(what, bound, last, e);
        }

        throw new EndOfStreamException($"The stream ended without {what}{last}.");
    }

    /// <summary>Reads a channel up to the first item that satisfies the condition, and returns that item.</summary>
    public static Task<T> ForAsync<T>(
        ChannelReader<T> reader, Predicate<T> condition, string what, TimeSpan? bound = null)
    {
        ArgumentNullException.ThrowIfNull(reader);
        return ForAsync(reader.ReadAllAsync(), condition, what, bound);
    }

    /// <summary>
    /// Polls a condition until it holds. Only for the state of another process or of the kernel, which nothing
    /// announces, such as an entry of /proc or a file that disappears.
    /// </summary>
    public static async Task UntilAsync(Func<bool> condition, string what, TimeSpan? bound = null)
    {
        ArgumentNullException.ThrowIfNull(condition);
        using CancellationTokenSource limit = new(bound ?? Bound);
        using PeriodicTimer timer = new(ShortestPause);
        try
        {
            while (!condition())
            {
                await timer.WaitForNextTickAsync(limit.Token);
                timer.Period = Longer(timer.Period);
            }
        }
        catch (OperationCanceledException e) when (limit.IsCancellationRequested)
        {
            throw Missing(what, bound, inner: e);
        }
    }

    /// <summary>As <see cref="UntilAsync"/>, on the calling thread. Needs no thread of the pool.</summary>
    public static void Until(Func<bool> condition, string what, TimeSpan? bound = null)
    {
        ArgumentNullException.ThrowIfNull(condition);
        long start = Stopwatch.GetTimestamp();
        for (TimeSpan pause = ShortestPause; !condition(); pause = Longer(pause))
        {
            if (Stopwatch.GetElapsedTime(start) > (bound ?? Bound))
            {
                throw Missing(what, bound);
            }

            Thread.Sleep(pause);
        }
    }

    /// <summary>
    /// The pause in a loop that asks another process until the answer is as wanted. Without it the loop takes a whole
    /// processor from the other tests. Returns true, so that it can be the last part of the loop's condition.
    /// </summary>
    public static async Task<bool> BeforeAskingAgainAsync()
    {
        await Task.Delay(PauseBetweenQuestions);
        return true;
    }

    private static TimeSpan Longer(TimeSpan pause) => pause < LongestPause ? 2 * pause : pause;

    private static TimeoutException Missing(string what, TimeSpan? bound, string last = "", Exception? inner = null) =>
        new($"{(bound ?? Bound).TotalSeconds} s passed without {what}{last}.", inner);
}
