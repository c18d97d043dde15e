using Quorum.Managed.Ipc;

namespace Quorum.Managed;

// Tells a lasting failure from a new one. The daemon gives the files of each connection new names, so the texts of two
// attempts differ although nothing has changed. Codes are not enough here, because many refusals share theirs.
internal static class Failures
{
    private const string FilePrefix = "qb-";

    public static bool AreSame(string? one, string? other) =>
        string.Equals(WithoutDetails(one), WithoutDetails(other), StringComparison.Ordinal);

    public static bool AreSame(Exception? one, Exception? other) => AreSame(one?.Message, other?.Message);

    public static string? WithoutDetails(string? text) => text is null ? null : WithoutQueue(WithoutFileNames(text));

    private static string WithoutFileNames(string text) => text.Contains(FilePrefix, StringComparison.Ordinal)
        ? string.Join(' ', text.Split(' ').Select(static word => word.Split(FilePrefix)[0]))
        : text;

    // What a timeout says about the waiting calls also differs from one attempt to the next.
    private static string WithoutQueue(string text) =>
        text.Split(IpcErrors.RequestWas, 2) is [string before, string rest] ? before + rest.Split('.', 2)[^1] : text;
}
