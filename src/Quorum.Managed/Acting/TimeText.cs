using System.Globalization;

namespace Quorum.Managed;

// Times in messages. A reader types them into a program, so a limit is never rounded to a time that would be refused.
internal static class TimeText
{
    // A time that the user gave, with all of its digits.
    public static string Exact(TimeSpan time) =>
        time.TotalSeconds.ToString("0.0######", CultureInfo.InvariantCulture) + " s";

    // The longest round time that is shorter than the limit.
    public static string LongestBelow(TimeSpan limit)
    {
        long unit = TimeSpan.TicksPerMillisecond * (limit > TimeSpan.FromMilliseconds(100) ? 100 : 1);
        return Exact(TimeSpan.FromTicks(Math.Max(0, limit.Ticks - 1) / unit * unit));
    }
}
