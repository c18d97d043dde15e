using System.Globalization;

namespace Quorum.Managed.TestSupport;

/// <summary>How many rounds a test makes, and with which seeds. QUORUM_LONG=N is the switch for long runs.</summary>
public static class Rounds
{
    private static readonly int Switch = Read<int>("QUORUM_LONG") ?? 0;

    /// <summary>Whether the cases that take minutes or hours are asked for.</summary>
    public static bool IsLong => Switch > 0;

    /// <summary>The N of QUORUM_LONG, or 1. Tests with random input make N times as many rounds.</summary>
    public static int Factor => Math.Max(1, Switch);

    /// <summary>The seeds: fixed ones, and one that differs from run to run, which the test prints.</summary>
    public static IEnumerable<int> Seeds => [1, 2, 3, Random.Shared.Next()];

    /// <summary>The size of a campaign: what its variable says, or else its usual or its long size.</summary>
    public static T Count<T>(string variable, T usually, T inLongRun)
        where T : struct, IParsable<T> => Read<T>(variable) ?? (IsLong ? inLongRun : usually);

    // A typing mistake must not turn a long run into a short one.
    private static T? Read<T>(string variable)
        where T : struct, IParsable<T> =>
        Environment.GetEnvironmentVariable(variable) is not { Length: > 0 } text ? null
        : T.TryParse(text, CultureInfo.InvariantCulture, out T value) ? value
        : throw new FormatException($"{variable} must be a number, not \"{text}\".");
}
