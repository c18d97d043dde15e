using System.Collections.Concurrent;

namespace Quorum.Managed;

// Wakes the monitors that ask at the same beat, one after another on one thread. With a timer for each monitor, all
// threads of the pool would wake, and spin when the work is done. That costs more than the questions. Thread-safe.
internal sealed class Beats(TimeProvider time)
{
    // If a round takes this long, a daemon is slow or a listener blocks. Then one more thread joins in, and so on.
    public static readonly TimeSpan HelpAfter = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private readonly Dictionary<(Moment, TimeSpan), ConcurrentQueue<TaskCompletionSource>> _rounds = [];

    // Completes at the beat, which comes after the pause. Only monitors with the same interval share a timer, because a
    // timer that was set long before would come late after a suspension of the machine.
    public Task WaitAsync(Moment beat, TimeSpan interval, TimeSpan pause)
    {
        TaskCompletionSource woken = new();
        lock (_lock)
        {
            if (!_rounds.TryGetValue((beat, interval), out ConcurrentQueue<TaskCompletionSource>? round))
            {
                _rounds[(beat, interval)] = round = new();
                _ = WakeLaterAsync((beat, interval), pause);
            }

            round.Enqueue(woken);
        }

        return woken.Task;
    }

    private async Task WakeLaterAsync((Moment, TimeSpan) key, TimeSpan pause)
    {
        await Task.Delay(pause, time).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        ConcurrentQueue<TaskCompletionSource>? round;
        lock (_lock)
        {
            _rounds.Remove(key, out round);
        }

        Wake(round!);
    }

    private void Wake(ConcurrentQueue<TaskCompletionSource> round)
    {
        using ITimer? help =
            round.Count > 1 ? time.CreateTimer(_ => Wake(round), null, HelpAfter, Timeout.InfiniteTimeSpan) : null;
        while (round.TryDequeue(out TaskCompletionSource? next))
        {
            next.SetResult();
        }
    }
}
