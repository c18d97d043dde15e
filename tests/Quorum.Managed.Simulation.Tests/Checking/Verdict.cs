namespace Quorum.Managed.Simulation.Tests;

// The first promise that the present run has broken. It ends the run.
internal static class Verdict
{
    public static string? Violation { get; private set; }

    public static bool HasEnded { get; private set; }

    public static bool HasEndedEarly => HasEnded && Violation is null;

    public static void Begin() => (Violation, HasEnded) = (null, false);

    // An exception that nobody expects is a violation.
    public static void Watch(Task task) => task.ContinueWith(
        static failed => Violate(failed.Exception!.InnerException!.ToString()),
        CancellationToken.None,
        TaskContinuationOptions.OnlyOnFaulted | TaskContinuationOptions.ExecuteSynchronously,
        TaskScheduler.Default);

    // With one real thread, a step cannot wait for another step that it has interrupted.
    public static void EndEarly()
    {
        Story.Tell("the seed ends here, because a thread would have to wait for one that stands still");
        HasEnded = Scheduler.IsStopped = true;
    }

    // A process that is killed within a step runs that step to its end, but nothing that it does then counts.
    public static void Violate(string what)
    {
        if (!HasEnded && Scheduler.Current is not { IsDead: true })
        {
            Story.Tell($"VIOLATION: {what}");
            (Violation, HasEnded, Scheduler.IsStopped) = (what, true, true);
        }
    }
}
