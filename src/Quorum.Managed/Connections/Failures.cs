namespace Quorum.Managed;

// Tells a lasting failure from a new one. The daemon gives the files of each connection new names, so the texts of two
// attempts differ although nothing has changed. Codes are not enough here, because many refusals share theirs.
internal static class Failures
{
    private const string FilePrefix = "qb-";

    public static bool AreSame(string? one, string? other) =>
        string.Equals(WithoutFileNames(one), WithoutFileNames(other), StringComparison.Ordinal);

    public static bool AreSame(Exception? one, Exception? other) => AreSame(one?.Message, other?.Message);

    public static string? WithoutFileNames(string? text) => text?.Contains(FilePrefix, StringComparison.Ordinal) == true
        ? string.Join(' ', text.Split(' ').Select(static word => word.Split(FilePrefix)[0]))
        : text;
}
