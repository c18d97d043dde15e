using System.Diagnostics;

namespace Quorum.Managed.Benchmarks.Paired;

// .NET optimises hot code in two steps, each after a delay and on a thread of its own. Until then our calls are slower,
// and that thread takes the processor on which the daemon would answer. So a warm-up lasts for a time: a number of
// calls can be over before the first delay is.
internal static class WarmUp
{
    // The numbers of the pairs to run. They are negative during the warm-up, and the caller drops those figures.
    public static IEnumerable<int> ThenPairs(TimeSpan time, int pairs)
    {
        for (long start = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(start) < time;)
        {
            yield return -1;
        }

        for (int pair = 0; pair < pairs; pair++)
        {
            yield return pair;
        }
    }

    public static void Repeat(TimeSpan time, params Action[] calls)
    {
        foreach (int _ in ThenPairs(time, 0))
        {
            Array.ForEach(calls, static call => call());
        }
    }
}
