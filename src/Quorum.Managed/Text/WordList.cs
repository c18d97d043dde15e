namespace Quorum.Managed;

// Lists that people type: nodes, votes, uids.
internal static class WordList
{
    // Commas and blanks separate alike. Where a comma has no word beside it, the result has an empty word for the
    // caller to refuse: "$A,$B" with an unset variable must not mean fewer nodes.
    public static string[] Split(string text) =>
    [
        .. text.Split(',').SelectMany(static part =>
            part.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).DefaultIfEmpty("")),
    ];
}
