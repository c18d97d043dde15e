using System.Runtime.InteropServices;
using Quorum.Managed.Ipc;

namespace Quorum.Managed;

// Why a process cannot use an election's file of fencing tokens, and what helps. A remedy keeps the file wherever its
// numbers can be trusted, because they may be the only record of the highest fencing token.
internal sealed record TokenFileProblem(string Cause, string Remedy)
{
    private const int IsDirectory = 21;
    private const int IsSocket = 6;

    private const string Restart = "restart this process";
    private const string SameUser = "Run all processes of the election on this node as one user";
    private const string RemoveUnused = "Remove the file when no process of the election runs on this node";

    public static TokenFileProblem NotRegular { get; } = new("it is not a regular file", $"Remove it, and {Restart}");

    public static TokenFileProblem WritableByOthers { get; } = new("other users can write it", RemoveUnused);

    public static TokenFileProblem NoDirectory(int error) => new(
        $"the directory cannot be opened ({Text(error)})", $"Let this process use the node's /dev/shm, and {Restart}");

    public static TokenFileProblem NotCreated(Exception cause) =>
        new($"it cannot be created ({Text(cause)})", Errno.OfFile(cause) switch
        {
            Errno.EACCES => $"Let uid {TrustedPeer.OwnUid} create files in that directory, whose usual mode is 1777, "
                + $"and {Restart}",
            var error => $"{RemedyFor(error)}, and {Restart}",
        });

    public static TokenFileProblem OfOtherUser(uint owner) => new(
        $"it belongs to uid {owner}, who may have made up the numbers in it",
        $"{SameUser}. If you trust uid {owner}, give the file to uid {TrustedPeer.OwnUid}, and {Restart}");

    // owner: null if it is not known.
    public static TokenFileProblem NotOpened(int error, uint? owner) => (error, owner) switch
    {
        (Errno.ELOOP or IsDirectory or IsSocket, _) => NotRegular,
        (Errno.EACCES, 0) when TrustedPeer.OwnUid != 0 => OfRoot("may not read it"),
        (Errno.EACCES, { } other and not 0) when other != TrustedPeer.OwnUid => OfOtherUser(other),
        _ => new($"it cannot be opened ({Text(error)})", $"{RemedyFor(error)}, and {Restart}"),
    };

    // error: why it could not be opened for writing.
    public static TokenFileProblem ReadOnly(int error, uint owner) =>
        error == Errno.EACCES && owner != TrustedPeer.OwnUid
            ? OfRoot("may only read it")
            : new($"this process may only read it ({Text(error)})", $"{RemedyFor(error)}, and {Restart}");

    public static TokenFileProblem NotWritten(Exception cause) => cause is ArgumentOutOfRangeException
        ? new("it cannot be written (File too large)", "Raise this process's limit on the size of files")
        : new($"it cannot be written ({Text(cause)})", RemedyFor(Errno.OfFile(cause)));

    public TokenNotSavedException For(string path) => new(
        $"This process cannot save the last fencing token in {path}: {Cause}. It still takes part in the election, "
        + $"but a fencing token can go backwards if all candidates restart together. {Remedy}.");

    private static TokenFileProblem OfRoot(string limit) => new(
        $"it belongs to root, and this process {limit}",
        $"{SameUser}. Give the file to uid {TrustedPeer.OwnUid}, and {Restart}");

    private static string RemedyFor(int? error) => error switch
    {
        Errno.ENOSPC => "Free some space in that directory",
        Errno.EROFS => "Mount that directory writable",
        Errno.EMFILE or Errno.ENFILE => "Raise the limit of open files",
        Errno.EACCES or Errno.EPERM => "Check the file's mode and attributes, and its label if this node has SELinux",
        _ => "Fix that cause",
    };

    private static string Text(int error) => Marshal.GetPInvokeErrorMessage(error);

    private static string Text(Exception cause) =>
        Errno.OfFile(cause) is { } error ? Text(error) : cause.Message.TrimEnd('.');
}

// Reports a TokenFileProblem. It has a type of its own, so that a log can tell it from an exception of the user's code.
// It is never thrown.
internal sealed class TokenNotSavedException(string message) : IOException(message);
