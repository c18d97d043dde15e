using Quorum.Managed.Protocol;

namespace Quorum.Managed.Cli;

// What to say if no process takes part in an election. corosync does not report whom it has refused, so a program that
// does not run looks the same as one whose user is not allowed. But it does report whom it allows.
internal static class NoProcess
{
    private const string AllowedPrefix = "uidgid.";

    public static async Task<string> ExplainAsync(QuorumConnectionOptions options, CancellationToken cancellationToken)
    {
        string allowed = await ReadAllowedAsync(options, cancellationToken) switch
        {
            null => "",
            [] => " On this node, corosync allows only root, and refuses every other user.",
            var others => $" On this node, corosync allows root, {string.Join(", ", others)}.",
        };
        return "No process has joined: either your program runs on no member, or it cannot connect to corosync."
            + $"{allowed} Check that the program runs, and read its log. If it runs, run 'quorum status' as its user, "
            + "which says how to allow a user that is refused.";
    }

    // Such as "uid 1654", from the key uidgid.uid.1654 or uidgid.config.uid.1654. Null if corosync does not answer.
    private static async Task<string[]?> ReadAllowedAsync(
        QuorumConnectionOptions options, CancellationToken cancellationToken)
    {
        try
        {
            await using CmapConnection map =
                await CmapConnection.ConnectAsync(options, cancellationToken: cancellationToken);
            List<CmapKey> keys =
                await map.ListKeysAsync(AllowedPrefix, cancellationToken).ToListAsync(cancellationToken);
            return
            [
                .. keys.Select(static key => PrintableText.Of(string.Join(' ', key.Name.Split('.')[^2..])))
                    .Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal),
            ];
        }
        catch (Exception e) when (e is QuorumException or OperationCanceledException or ObjectDisposedException)
        {
            // The answer stands without this detail.
            return null;
        }
    }
}
