namespace Quorum.Managed.Simulation.Tests;

// Runs everything in one thread and on virtual time. It is static because the library reaches it through stand-ins for
// static members of the runtime: StandIns.cs. So a process of the operating system runs one seed at a time.
internal static class Scheduler
{
    // A step of a process can be interrupted by other steps, and those again. They end in the opposite order.
    private const int Deepest = 2;

    // What a reading of a clock costs, so that a loop that waits for the clock ends.
    private static readonly TimeSpan Instruction = TimeSpan.FromMicroseconds(2);

    private static readonly PriorityQueue<Step, long> Steps = new();

    public static Moment Now { get; private set; }

    // The process whose step runs; null for a step of the cluster or of the faults.
    public static SimulatedProcess? Current { get; private set; }

    // What runs the present step.
    public static Runner Runner { get; private set; }

    // A step takes time if its thread stands still within it.
    public static Moment StepBeganAt { get; private set; }

    // How many interrupted steps wait for the present one.
    public static int Depth { get; private set; }

    // Of the time and the process of every step. Two runs with the same hash have done the same.
    public static ulong Hash { get; private set; }

    // Whether threads now and then stand still for some tens of milliseconds, as on a busy machine.
    public static bool IsBusy { get; set; }

    // Set by a step that must not be interrupted before it ends.
    public static bool IsAtomic { get; set; }

    // Whether the present step belongs to the monitor on which an election's lease rests. The steps that it causes do
    // so too. They can continue while all other threads of their process stand still.
    public static bool IsLeaseStep { get; set; }

    public static bool IsStopped { get; set; }

    // How often this process has begun again.
    public static int Runs { get; private set; }

    private static bool CanInterrupt => !IsAtomic && Depth < Deepest && !ExecutionContext.IsFlowSuppressed();

    public static void Reset()
    {
        Runs++;
        Steps.Clear();
        Runtime.Reset();
        (Now, Current, Depth, Hash, Runner) = (default, null, 0, 0, Runner.Thread);
        IsBusy = IsAtomic = IsLeaseStep = IsStopped = false;
    }

    // A step of the cluster or of the faults.
    public static void After(TimeSpan time, Action action) => Add(time, new Step(null, action, Runner.Thread));

    public static Task Sleep(TimeSpan time)
    {
        TaskCompletionSource over = new();
        After(time, over.SetResult);
        return over.Task;
    }

    // For a step of a process.
    public static Task DelayAsync(TimeSpan time, CancellationToken token) =>
        Task.Delay(time, TimeProvider.System, token);

    public static Step Add(TimeSpan time, Step step)
    {
        Steps.Enqueue(step, (Now + time).Ticks);
        return step;
    }

    public static void RunUntil(Moment end)
    {
        TakeFromPool();
        while (!IsStopped && Steps.TryPeek(out Step? step, out long due) && due < end.Ticks)
        {
            Steps.Dequeue();
            if (step.Work is null || step.Process is { IsDead: true })
            {
                continue;
            }

            Now = Moment.Later(Now, new Moment(due));
            if (step.Process?.Postpone(step) is { } later)
            {
                Add(later - Now + Chance.Milliseconds(0, 2), step);
            }
            else
            {
                Run(step);
            }
        }

        Now = IsStopped ? Now : Moment.Later(Now, end);
    }

    // Runs a step at once, in the middle of the present one.
    public static void Run(Step step)
    {
        TakeFromPool();
        (SimulatedProcess? process, bool isAtomic, bool isLeaseStep) = (Current, IsAtomic, IsLeaseStep);
        (object work, Moment beganAt, Runner runner) = (step.Work!, StepBeganAt, Runner);
        (StepBeganAt, Runner) = (Now, step.Runner);
        (Current, IsAtomic, IsLeaseStep, step.Work) = (step.Process, false, step.IsLeaseStep, null);
        Hash = (Hash ^ (ulong)(Now.Ticks + (Current?.Number ?? 0))) * 0x100000001b3;
        Runtime.Execute(work);
        TakeFromPool();
        (Current, IsAtomic, IsLeaseStep, StepBeganAt, Runner) = (process, isAtomic, isLeaseStep, beganAt, runner);
    }

    // Called at each reading of a clock and before each lock. Here the thread, or its whole process, can stand still.
    public static void Point()
    {
        Now += Instruction;
        if (Current is { } process && --process.PointsLeft <= 0 && CanInterrupt)
        {
            TimeSpan time = process.Interrupt();
            if (time == TimeSpan.Zero)
            {
                // Not even the steps that are overdue may run, because they could need a lock that this one holds.
                return;
            }

            StandStill(process, time);
        }
    }

    // The present thread waits, and others run. If that is not possible, it returns early, as a real wait may.
    public static void Wait(TimeSpan time)
    {
        if (Current is { Locks.Count: 0 } process && CanInterrupt)
        {
            StandStill(process, time);
        }
    }

    private static void StandStill(SimulatedProcess process, TimeSpan time)
    {
        (Depth, process.Interrupted) = (Depth + 1, process.Interrupted + 1);
        RunUntil(Now + time);
        (Depth, process.Interrupted) = (Depth - 1, process.Interrupted - 1);
    }

    private static void TakeFromPool()
    {
        while (Runtime.TakeFromPool() is { } work)
        {
            if (work is Task<Task>)
            {
                Current?.NoteNewTask();
            }

            TimeSpan delay = IsBusy && Chance.OneIn(50) ? Chance.Milliseconds(0, 5) : Chance.Milliseconds(0, 0.1);
            Add(delay, new Step(Current, work, Runner.Pool));
        }
    }
}

// What runs a step.
internal enum Runner
{
    // A thread of its own.
    Thread,

    // The same, after a wait that does not count a suspension of the machine.
    Wait,

    // The thread pool, which can be starved.
    Pool,

    // The same, after a wait that does not count a suspension of the machine.
    Timer,

    // The library's renewal thread, which can be held up.
    Renewal,

    // The same, after a wait that does not count a suspension of the machine.
    RenewalTimer,
}

// Work is an Action, or what the thread pool was given. It is null when the step has run or was cancelled.
internal sealed class Step(SimulatedProcess? process, object work, Runner runner)
{
    public SimulatedProcess? Process => process;

    public Runner Runner { get; set; } = runner;

    public object? Work { get; set; } = work;

    public bool IsLeaseStep { get; init; } = Scheduler.IsLeaseStep && process == Scheduler.Current;

    // Machine.Suspended when the wait began.
    public TimeSpan Suspended { get; set; } = process?.Machine.Suspended ?? default;
}
