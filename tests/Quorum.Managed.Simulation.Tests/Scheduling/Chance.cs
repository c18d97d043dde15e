namespace Quorum.Managed.Simulation.Tests;

// All chance of a run, from its seed. It is SplitMix64, because System.Random may change with a release of .NET, and a
// seed that a test keeps must stay the same run.
internal static class Chance
{
    private const ulong Increment = 0x9e3779b97f4a7c15;

    private static ulong State { get; set; }

    public static void Begin(int seed) => State = Mix((ulong)seed);

    public static ulong Mix(ulong value)
    {
        value = (value ^ (value >> 30)) * 0xbf58476d1ce4e5b9;
        value = (value ^ (value >> 27)) * 0x94d049bb133111eb;
        return value ^ (value >> 31);
    }

    public static double Between(double least, double most) =>
        least + ((most - least) * (Mix(State += Increment) >> 11) * (1.0 / (1L << 53)));

    public static int Below(int limit) => (int)Between(0, limit);

    public static bool OneIn(int cases) => Below(cases) == 0;

    public static T Of<T>(params IReadOnlyList<T> choices) => choices[Below(choices.Count)];

    public static TimeSpan Milliseconds(double least, double most) =>
        new((long)(Between(least, most) * TimeSpan.TicksPerMillisecond));

    public static TimeSpan Seconds(double least, double most) => Milliseconds(least * 1000, most * 1000);

    public static TimeSpan UpTo(TimeSpan most) => most * Between(0, 1);
}
