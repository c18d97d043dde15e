using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Quorum.Managed.Simulation.Tests;

// Takes the work of the real thread pool away from it, so that tasks, awaits and cancellation tokens stay the runtime's
// own. The pool gets one thread, which is blocked for good. This file names private members of .NET. If a new release
// renames them, the first seed fails.
internal static class Runtime
{
    private const BindingFlags Private = BindingFlags.NonPublic | BindingFlags.Static | BindingFlags.Instance;

    private static readonly ConcurrentQueue<object> Pool = TakeOverPool();
    private static readonly ExecutionContext Empty = ExecutionContext.Capture()!;

    // The library's static tables. A process that is killed leaves its entries there.
    private static readonly IDictionary[] Tables =
    [
        .. typeof(Runtime).Assembly.GetTypes()
            .Where(static type => type.Namespace == typeof(QuorumMonitor).Namespace && !type.IsGenericType)
            .SelectMany(static type => type.GetFields(BindingFlags.NonPublic | BindingFlags.Static))
            .SelectMany(static field => TablesIn(field, null))
            .Where(static table => table.Count == 0),
    ];

    // A real timer never fires here, because it needs a thread of the pool.
    public static long RealTimers => System.Threading.Timer.ActiveCount;

    public static void Reset()
    {
        Pool.Clear();
        Array.ForEach(Tables, static table => table.Clear());
    }

    // Whether a static table of the library has this key.
    public static bool Lists(object? key) => key is not null && Array.Exists(Tables, table => table.Contains(key));

    // Whether all tables that these objects of the library own are empty.
    public static bool AreEmpty(params object[] owners) =>
        owners.SelectMany(TablesOf).All(static table => table.Count == 0);

    public static object? TakeFromPool() => Pool.TryDequeue(out object? work) ? work : null;

    public static void Execute(object work)
    {
        ExecutionContext context = ExecutionContext.Capture() ?? Empty;
        ExecutionContext.Restore(Empty);
        switch (work)
        {
            case Action action:
                action();
                break;
            case Task task:
                ExecuteDirectly(task, null);
                break;
            default:
                ((IThreadPoolWorkItem)work).Execute();
                break;
        }

        ExecutionContext.Restore(context);
    }

    private static ConcurrentQueue<object> TakeOverPool()
    {
        if (!ThreadPool.SetMinThreads(1, 1) || !ThreadPool.SetMaxThreads(1, 1))
        {
            throw new InvalidOperationException("The thread pool cannot be limited to one thread.");
        }

        using ManualResetEventSlim blocked = new();
        ThreadPool.UnsafeQueueUserWorkItem(
            _ =>
            {
                blocked.Set();
                System.Threading.Thread.CurrentThread.Join();
            },
            null);
        blocked.Wait();
        object queue = typeof(ThreadPool).GetField("s_workQueue", Private)!.GetValue(null)!;
        return (ConcurrentQueue<object>)queue.GetType().GetField("workItems", Private)!.GetValue(queue)!;
    }

    private static IEnumerable<IDictionary> TablesOf(object owner) =>
        owner.GetType().GetFields(Private).SelectMany(field => TablesIn(field, owner));

    private static IEnumerable<IDictionary> TablesIn(FieldInfo field, object? owner) =>
        field.FieldType.Name == typeof(SharedObjects<,>).Name ? TablesOf(field.GetValue(owner)!)
        : field.FieldType.IsAssignableTo(typeof(IDictionary)) && field.GetValue(owner) is IDictionary table ? [table]
        : [];

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern void ExecuteDirectly(Task task, System.Threading.Thread? thread);
}
