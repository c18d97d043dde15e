using System.Diagnostics.CodeAnalysis;

namespace Quorum.Managed.Ipc.Interleavings;

// Runs strands, one at a time, each on a thread of its own. At each point of a strand a random number says which strand
// goes on, so that a seed is a schedule. Written by hand because Coyote controls neither work items that are objects,
// nor timers, nor waits of monitors with a limit: it reports a deadlock where there is none.
[SuppressMessage("Design", "CA1001", Justification = "A SemaphoreSlim without a wait handle owns nothing.")]
internal sealed class Schedule
{
    private const int MostSteps = 20_000;

    [ThreadStatic]
    private static Strand? _strand;

    private readonly Random _random;
    private readonly List<Strand> _strands = [];
    private readonly List<Alarm> _alarms = [];
    private readonly SemaphoreSlim _done = new(0);
    private readonly int _eagerness;
    private Exception? _failure;
    private Strand? _last;
    private long _now = 1_000_000;
    private int _steps;

    // Some schedules change strands often, and some seldom.
    private Schedule(int seed)
    {
        _random = new Random(seed);
        _eagerness = 2 + _random.Next(8);
    }

    public static Schedule Current => _strand!.Schedule;

    public static object Me => _strand!;

    // Whether some starts of a thread fail.
    public bool LacksThreads { get; set; }

    // Whether all threads of the pool are taken.
    public bool IsPoolBusy { get; set; }

    // A wait for a signal that would time out is ended by Thread.Interrupt instead.
    public bool InterruptsWaiters { get; set; }

    // Whether a thread can lose its processor for many milliseconds when it has released a Lock.
    public bool HoldsThreadsUp { get; set; }

    // How many waits for a signal can still end at once, because a thread that was held up sets it for an earlier wait.
    public int LateSignals { get; set; }

    public int ClockReadings { get; set; }

    public int Cost => _steps + ClockReadings;

    // Nanoseconds. A step takes up to 20 microseconds.
    public static long Now => _strand!.Schedule._now;

    public static int Next(int below) => Current._random.Next(below);

    // Runs the bodies, and all that they start, to their end.
    public static void Run(int seed, params Action[] bodies)
    {
        Schedule schedule = new(seed);
        foreach (Action body in bodies)
        {
            schedule.Add(body);
        }

        schedule._strands[schedule._random.Next(bodies.Length)].Turn.Release();
        schedule._done.Wait();
        if (schedule._failure is { } failure)
        {
            throw new InterleavingException($"seed {seed}: {failure.Message}", failure);
        }
    }

    public static void Start(Action body) => Current.Add(body);

    // Where another strand may go on.
    public static void Point()
    {
        if (_strand is { } strand)
        {
            strand.Schedule.Switch(strand, static () => true, null);
        }
    }

    public static void PointOrHoldUp()
    {
        Point();
        if (_strand is { Schedule.HoldsThreadsUp: true } && Next(16) == 0)
        {
            Pause(Next(60));
        }
    }

    // The strand goes on when the condition holds, or at the time. Returns whether the condition holds.
    public static bool Until(Func<bool> condition, long? limit = null)
    {
        Strand strand = _strand!;
        strand.Schedule.Switch(strand, condition, limit);
        return condition();
    }

    // The strand goes on after this time on the schedule's clock.
    public static void Pause(int milliseconds) =>
        _ = Until(static () => false, Stopwatch.After(TimeSpan.FromMilliseconds(milliseconds)));

    // Runs a callback as a strand when the time has come.
    public static void Set(Alarm alarm) => Current._alarms.Add(alarm);

    private void Add(Action body)
    {
        Strand strand = new(this);
        System.Threading.Thread thread = new(() => Execute(strand, body), 256 * 1024) { IsBackground = true };
        _strands.Add(strand);
        thread.Start();
    }

    private void Execute(Strand strand, Action body)
    {
        strand.Turn.WaitOne();
        _strand = strand;
        try
        {
            if (_failure is null)
            {
                body();
            }
        }
        catch (EndedException)
        {
            // Another strand has failed.
        }
        catch (Exception e)
        {
            _failure ??= e;
        }

        _strands.Remove(strand);
        strand.Turn.Dispose();
        HandOver();
    }

    private void Switch(Strand strand, Func<bool> condition, long? limit)
    {
        strand.Condition = condition;
        strand.Limit = limit;
        HandOver();
        strand.Turn.WaitOne();
        if (_failure is not null)
        {
            throw new EndedException();
        }
    }

    private void HandOver()
    {
        _now += _random.Next(20_000);
        if (++_steps > MostSteps)
        {
            _failure ??= new TimeoutException("The schedule does not come to its end.");
        }

        if (Pick() is { } next)
        {
            next.Turn.Release();
        }
        else
        {
            _done.Release();
        }
    }

    private Strand? Pick()
    {
        while (_strands.Count > 0)
        {
            if (_failure is not null)
            {
                return _strands[0];
            }

            StartAlarms();
            Strand[] ready = [.. _strands.Where(strand => strand.Limit <= _now || strand.Condition())];
            if (ready.Length > 0)
            {
                bool stay = _last is { } last && ready.Contains(last) && _random.Next(_eagerness) != 0;
                return _last = stay ? _last : ready[_random.Next(ready.Length)];
            }

            long next = _strands.Select(strand => strand.Limit ?? long.MaxValue)
                .Concat(_alarms.Select(alarm => alarm.Due)).Min();
            if (next == long.MaxValue)
            {
                _failure = new InvalidOperationException("Deadlock: no strand can go on.");
            }
            else
            {
                _now = Math.Max(_now, next);
            }
        }

        return null;
    }

    private void StartAlarms()
    {
        foreach (Alarm alarm in _alarms.Where(alarm => alarm.Due <= _now).ToArray())
        {
            _alarms.Remove(alarm);
            Add(alarm.Ring);
        }

        _alarms.RemoveAll(static alarm => alarm.Due == long.MaxValue);
    }

    [SuppressMessage("Design", "CA1001", Justification = "Execute disposes the semaphore.")]
    private sealed class Strand(Schedule schedule)
    {
        public Schedule Schedule { get; } = schedule;

        // A SemaphoreSlim yields many times before it sleeps, and on a busy machine each yield takes milliseconds.
        public Semaphore Turn { get; } = new(0, 1);

        public Func<bool> Condition { get; set; } = static () => true;

        public long? Limit { get; set; }
    }

    private sealed class EndedException : Exception;
}
