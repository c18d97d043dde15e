using System.Diagnostics;
using System.Globalization;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.TestPeer;

// A program that asks a monitor each millisecond whether this node is quorate, and that can be made to stand still.
// Lines of its input: "starve" blocks its thread pool and the renewal thread; "feed" ends that; "report"
// writes each yes since the last report, as "FROM TO RING" in ticks of Stopwatch, and then a line with a dot.
internal static class AskerPeer
{
    public static int Run(QuorumAssurance assurance)
    {
        using QuorumMonitor monitor = new(new QuorumMonitorOptions { Assurance = assurance });
        monitor.Start();
        Sampler sampler = new(monitor);
        new Thread(sampler.Run) { IsBackground = true, Priority = ThreadPriority.Highest }.Start();
        ManualResetEventSlim? fed = null;
        HeldRenewalThread? held = null;
        while (Console.ReadLine() is { } line)
        {
            switch (line)
            {
                case "starve":
                    (held, fed) = (new(), Starve());
                    break;
                case "feed":
                    fed?.Set();
                    held?.Dispose();
                    break;
                default:
                    sampler.Report();
                    break;
            }
        }

        return 0;
    }

    // The pool has so few threads that all are blocked at once, and it may create no more.
    private static ManualResetEventSlim Starve()
    {
        ManualResetEventSlim fed = new();
        int threads = Environment.ProcessorCount;
        ThreadPool.SetMinThreads(threads, threads);
        ThreadPool.SetMaxThreads(threads, threads);
        for (int i = 0; i < threads; i++)
        {
            ThreadPool.UnsafeQueueUserWorkItem(_ => fed.Wait(), null);
        }

        return fed;
    }

    private sealed class Sampler(QuorumMonitor monitor)
    {
        private static readonly ManualResetEventSlim Never = new(initialState: false, spinCount: 0);

        private readonly Lock _gate = new();
        private readonly List<(long From, long To, ulong Ring)> _yes = [];
        private bool _isOpen;

        public void Run()
        {
            while (!Never.Wait(1))
            {
                // A yes lasts from the end of its first reading to the beginning of its last.
                long before = Stopwatch.GetTimestamp();
                QuorumSnapshot now = monitor.Current;
                lock (_gate)
                {
                    if (!now.IsQuorate)
                    {
                        _isOpen = false;
                    }
                    else if (_isOpen && _yes[^1].Ring == now.RingSequence)
                    {
                        _yes[^1] = _yes[^1] with { To = before };
                    }
                    else
                    {
                        long after = Stopwatch.GetTimestamp();
                        _yes.Add((after, after, now.RingSequence!.Value));
                        _isOpen = true;
                    }
                }
            }
        }

        public void Report()
        {
            lock (_gate)
            {
                foreach ((long from, long to, ulong ring) in _yes)
                {
                    Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{from} {to} {ring}"));
                }

                Console.WriteLine(".");
                _yes.Clear();
                _isOpen = false;
            }
        }
    }
}
