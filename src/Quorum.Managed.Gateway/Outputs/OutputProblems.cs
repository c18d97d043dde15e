using System.Collections.Concurrent;

namespace Quorum.Managed.Gateway;

// Which outputs work and which do not. A failed output does not end the gateway, so the other outputs report it.
// Thread-safe.
internal sealed class OutputProblems
{
    private readonly ConcurrentDictionary<string, string?> _problems = new(StringComparer.Ordinal);

    public IEnumerable<(string Output, string? Problem)> All => _problems
        .Select(static each => (each.Key, each.Value))
        .OrderBy(static each => each.Key, StringComparer.Ordinal);

    // What to append to a line about the state. Empty while all outputs work.
    public string Text => string.Concat(
        All.Where(static each => each.Problem is not null)
            .Select(static each => $"; {each.Output} does not work: {each.Problem!.TrimEnd('.')}"));

    // output: an address, the path of a state file, or "--on-change". problem: null while the output works.
    public void Set(string output, string? problem) => _problems[output] = problem;
}
