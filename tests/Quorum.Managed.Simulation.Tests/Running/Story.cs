using System.Globalization;

namespace Quorum.Managed.Simulation.Tests;

// What has happened in the present run, in words.
internal static class Story
{
    private static readonly List<(Moment At, string What)> Events = [];

    public static IEnumerable<string> Lines => Events.Select(static one => string.Create(
        CultureInfo.InvariantCulture, $"{(one.At - default(Moment)).TotalSeconds,8:F3}  {one.What}"));

    public static void Begin() => Events.Clear();

    public static void Tell(string what)
    {
        if (!Scheduler.IsStopped)
        {
            Events.Add((Scheduler.Now, what));
        }
    }

    public static string Of(TimeSpan time) =>
        string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0.###} s");
}
