using System.Globalization;
using Quorum.Managed.Ipc;

namespace Quorum.Managed;

// Durations in arguments, settings, scripts and messages: 500ms, 5s, 2m, 1h, or a number of seconds. Parse also accepts
// what Format prints (2 s), and Pacemaker's units (2min).
internal static class Durations
{
    // Below the longest time that .NET's timers accept, which is 49 days.
    private static readonly TimeSpan Longest = TimeSpan.FromDays(24);

    public static TimeSpan Parse(string text, bool mayBeZero = false)
    {
        double milliseconds = MillisecondsIn(text) ?? throw new FormatException(
            $"'{text}' is not a duration: write 500ms, 5s, 2m, 1h or a number of seconds.");
        return (milliseconds >= 1 || (mayBeZero && milliseconds >= 0)) && milliseconds <= Longest.TotalMilliseconds
            ? TimeSpan.FromMilliseconds(milliseconds)
            : throw new FormatException(
                $"'{text}' is out of range: a duration must be between 1ms and {(int)Longest.TotalHours}h.");
    }

    // Null if the text is not a duration. The caller checks the range.
    public static double? MillisecondsIn(string text)
    {
        const NumberStyles Style = NumberStyles.AllowDecimalPoint | NumberStyles.AllowTrailingWhite;
        int unit = text.AsSpan().LastIndexOfAnyExceptInRange('a', 'z') + 1;
        return double.TryParse(text[..unit], Style, Invariant.Numbers, out double number)
            ? number * MillisecondsOf(text[unit..])
            : null;
    }

    public static string Format(TimeSpan time) => time.TotalSeconds < 1
        ? string.Create(Invariant.Numbers, $"{time.TotalMilliseconds:0.###} ms")
        : string.Create(Invariant.Numbers, $"{time.TotalSeconds:0.###} s");

    // For a time that the user gave: with all of its digits.
    public static string FormatExact(TimeSpan time) =>
        time.TotalSeconds.ToString("0.0######", Invariant.Numbers) + " s";

    // The longest round time that is shorter than the limit. A reader types it into a program, so it is never rounded to
    // a time that would be refused.
    public static string FormatLongestBelow(TimeSpan limit)
    {
        long unit = TimeSpan.TicksPerMillisecond * (limit > TimeSpan.FromMilliseconds(100) ? 100 : 1);
        return FormatExact(TimeSpan.FromTicks(Math.Max(0, limit.Ticks - 1) / unit * unit));
    }

    private static double? MillisecondsOf(string unit) => unit switch
    {
        "ms" or "msec" => 1,
        "" or "s" or "sec" => 1000,
        "m" or "min" => 60_000,
        "h" or "hr" => 3_600_000,
        _ => null,
    };
}
