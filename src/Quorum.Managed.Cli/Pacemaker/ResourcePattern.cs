using System.Text.RegularExpressions;

namespace Quorum.Managed.Cli;

// The rsc-pattern of a location constraint: an extended regular expression of POSIX, see regex(7). Only the syntax
// that means the same in .NET is understood.
internal sealed class ResourcePattern
{
    // An inverted pattern, an escape other than of a dot or a hyphen, a bracket inside of brackets, and a question mark
    // that .NET takes for a modifier.
    private const string OtherSyntax = @"^!|\\[^.-]|\[[^\]]*[\[\\]|[(*+?}]\?|\{,";

    private static readonly TimeSpan MatchTimeout = TimeSpan.FromSeconds(1);

    private static readonly (string Name, string Range)[] Classes =
    [
        ("[:digit:]", "0-9"), ("[:lower:]", "a-z"), ("[:upper:]", "A-Z"), ("[:alpha:]", "a-zA-Z"),
        ("[:alnum:]", "a-zA-Z0-9"),
    ];

    private readonly Regex _anywhere;
    private readonly Regex _atEnd;

    private ResourcePattern(string pattern)
    {
        _anywhere = new Regex(pattern, RegexOptions.None, MatchTimeout);
        _atEnd = new Regex($"(?:{pattern})$", RegexOptions.None, MatchTimeout);
    }

    // The ids that match, each with what %0 to %9 stand for. Null if the pattern is not understood.
    public static (string Id, Match Match)[]? Matches(string pattern, IEnumerable<string> ids)
    {
        pattern = Classes.Aggregate(
            pattern, static (text, one) => text.Replace(one.Name, one.Range, StringComparison.Ordinal));
        try
        {
            if (Regex.IsMatch(pattern, OtherSyntax, RegexOptions.None, MatchTimeout))
            {
                return null;
            }

            ResourcePattern parsed = new(pattern);
            return [.. ids.Select(id => (id, match: parsed.LongestMatch(id))).Where(static one => one.match.Success)];
        }
        catch (Exception e) when (e is ArgumentException or RegexMatchTimeoutException)
        {
            return null;
        }
    }

    // Among alternatives, .NET takes the first that fits, and POSIX takes the longest.
    private Match LongestMatch(string id)
    {
        Match first = _anywhere.Match(id);
        for (int end = id.Length; first.Success && end > first.Index + first.Length; end--)
        {
            if (_atEnd.Match(id[..end]) is { Success: true } longer && longer.Index == first.Index)
            {
                return longer;
            }
        }

        return first;
    }
}
