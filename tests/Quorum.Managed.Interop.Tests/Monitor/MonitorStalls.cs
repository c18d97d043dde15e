using System.Diagnostics;

namespace Quorum.Managed.Interop.Tests;

/// <summary>Records when this process got no processor, so that tests can judge times on a loaded machine.</summary>
/// <remarks>
/// A thread for each processor wakes each millisecond and records how late it woke. One alone may be lucky.
/// </remarks>
internal sealed class MonitorStalls : IDisposable
{
    private readonly Lock _gate = new();
    private readonly List<(int Thread, DateTimeOffset End, TimeSpan Length)> _stalls = [];
    private readonly Thread[] _threads;
    private readonly ManualResetEventSlim _stop = new(initialState: false, spinCount: 0);

    public MonitorStalls()
    {
        _threads = [.. Enumerable.Range(0, Environment.ProcessorCount).Select(
            number => new Thread(() => Run(number)) { IsBackground = true, Name = "stalls" })];
        Array.ForEach(_threads, static thread => thread.Start());
    }

    /// <summary>The sum of the stalls of the unluckiest thread within a distance of a time.</summary>
    public TimeSpan Around(DateTimeOffset time, TimeSpan distance)
    {
        lock (_gate)
        {
            return _stalls.Where(stall => (stall.End - time).Duration() <= distance + stall.Length)
                .GroupBy(static stall => stall.Thread)
                .Select(static own => own.Aggregate(TimeSpan.Zero, static (sum, stall) => sum + stall.Length))
                .DefaultIfEmpty()
                .Max();
        }
    }

    public void Dispose()
    {
        _stop.Set();
        Array.ForEach(_threads, static thread => thread.Join());
        _stop.Dispose();
    }

    private void Run(int number)
    {
        long last = Stopwatch.GetTimestamp();
        while (!_stop.Wait(TimeSpan.FromMilliseconds(1)))
        {
            long now = Stopwatch.GetTimestamp();
            TimeSpan late = Stopwatch.GetElapsedTime(last, now) - TimeSpan.FromMilliseconds(1);
            last = now;
            if (late > TimeSpan.FromMilliseconds(5))
            {
                lock (_gate)
                {
                    _stalls.Add((number, DateTimeOffset.UtcNow, late));
                }
            }
        }
    }
}
