namespace Quorum.Managed.Simulation.Tests;

// The first promise that the present run has broken. It ends the run.
internal static class Verdict
{
    public static string? Violation { get; private set; }

    public static void Begin() => Violation = null;

    // A process that is killed within a step runs that step to its end, but nothing that it does then counts.
    public static void Violate(string what)
    {
        if (Violation is null && Scheduler.Current is not { IsDead: true })
        {
            Story.Tell($"VIOLATION: {what}");
            (Violation, Scheduler.IsStopped) = (what, true);
        }
    }
}
