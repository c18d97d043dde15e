using System.CommandLine;
using System.Globalization;

namespace Quorum.Managed.Programs;

// Options whose text is read by a function. What the function throws is a usage error that names the option.
internal static class ParsedOption
{
    // Durations.Parse refuses less.
    private static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(1);

    public static Option<T> Create<T>(string name, string helpName, string description, Func<string, T> parse) =>
        OfWords(name, helpName, description, words => Array.ConvertAll(words, parse.Invoke)[^1]);

    // Lets an option with one value be given several times. Despite its name, the property does only that then.
    public static void LetLastValueCount(this Option option) =>
        option.AllowMultipleArgumentsPerToken = option.Arity.Equals(ArgumentArity.ExactlyOne);

    // May be given several times. Null if it is not given. isList: each value may be several words.
    public static Option<T[]?> CreateMany<T>(
        string name, string helpName, string description, Func<string, T> parse, bool isList = false)
    {
        Option<T[]?> option = OfWords<T[]?>(name, helpName, description, words =>
            [.. (isList ? words.SelectMany(WordList.Split) : words).Select(parse)]);
        option.Arity = ArgumentArity.OneOrMore;
        return option;
    }

    // A whole number. System.CommandLine would speak of System.Int32 where the text is none.
    public static Option<int?> Number(string name, string helpName, string description, int least, int most) =>
        Create<int?>(name, helpName, description, text =>
            int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number)
                && number >= least && number <= most
                    ? number
                    : throw new FormatException($"'{text}' is not a number from {least} to {most}."));

    public static Option<uint[]?> Uids(string name, string description) => CreateMany(
        name,
        "UID",
        description,
        static text => uint.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out uint uid)
            ? uid
            : throw new FormatException($"'{text}' is not a uid."),
        isList: true);

    // One of a few words.
    public static Option<T?> Choice<T>(string name, string description, params (string Word, T Value)[] choices)
        where T : struct
    {
        string[] words = [.. choices.Select(static choice => choice.Word)];
        Option<T?> option = Create<T?>(name, string.Join('|', words), description, text =>
            Array.IndexOf(words, text) is var index and >= 0
                ? choices[index].Value
                : throw new FormatException($"'{text}' is not {string.Join(" or ", words)}."));
        // The default completions are the enum's names, which differ from these words.
        option.CompletionSources.Clear();
        option.CompletionSources.Add(words);
        return option;
    }

    public static Option<TimeSpan?> Duration(string name, string description) =>
        Create<TimeSpan?>(name, "DURATION", description, static text => Durations.Parse(text));

    public static Option<TimeSpan?> Duration(string name, string description, TimeSpan least, TimeSpan most) =>
        Create<TimeSpan?>(
            name,
            "DURATION",
            description,
            text => ParseBetween(text, least > Shortest ? least : Shortest, most));

    // A duration as a user types it, for help texts: 2s.
    public static string AsArgument(this TimeSpan time) =>
        Durations.Format(time).Replace(" ", "", StringComparison.Ordinal);

    public static string ParseAbsolutePath(string text) =>
        Path.IsPathRooted(text) ? text : throw new FormatException($"'{text}' is not an absolute path.");

    // The monitor has the same limits as these two options.
    public static Option<TimeSpan?> MaxStaleness() => Duration(
        "--max-staleness",
        "How long corosync may go without answering before the quorum state counts as unknown. Default: " +
        $"{QuorumMonitorOptions.DefaultMaxStaleness.AsArgument()}. The safest values are less than twice corosync's " +
        "token timeout (totem.token).",
        TimeSpan.FromMilliseconds(10),
        TimeSpan.FromHours(1));

    public static Option<TimeSpan?> LeaseMargin(string mode) => Duration(
        "--lease-margin",
        $"With {mode}: a safety margin by which each lease is shortened. A lease lasts for corosync's consensus " +
        "timeout minus this margin. Default: " +
        $"{new QuorumMonitorOptions().LeaseMargin.AsArgument()}.",
        TimeSpan.Zero,
        TimeSpan.FromMinutes(1));

    // Each duration outside the range is refused with that range, even a negative one.
    private static TimeSpan ParseBetween(string text, TimeSpan least, TimeSpan most)
    {
        double? milliseconds = text is ['-', .. var rest]
            ? -Durations.MillisecondsIn(rest)
            : Durations.MillisecondsIn(text);
        return milliseconds < least.TotalMilliseconds || milliseconds > most.TotalMilliseconds
            ? throw new FormatException(
                $"'{text}' must be between {Durations.Format(least)} and {Durations.Format(most)}.")
            : Durations.Parse(text);
    }

    private static Option<T> OfWords<T>(
        string name, string helpName, string description, Func<string[], T> parse) => new(name)
        {
            Description = description,
            HelpName = helpName,
            CustomParser = result =>
            {
                try
                {
                    return parse([.. result.Tokens.Select(static token => token.Value)]);
                }
                catch (Exception e) when (e is FormatException or ArgumentException)
                {
                    result.AddError($"{name}: {UsageException.WithoutParameter(e.Message)}");
                    return default;
                }
            },
        };
}

// The command line or an environment variable is wrong. The message becomes one line on stderr.
internal sealed class UsageException(string message) : Exception(UsageException.WithoutParameter(message))
{
    // .NET ends the message of an ArgumentException with the name of a parameter, which no user knows.
    public static string WithoutParameter(string message) =>
        message.IndexOf(" (Parameter '", StringComparison.Ordinal) is var end and > 0 ? message[..end] : message;
}
