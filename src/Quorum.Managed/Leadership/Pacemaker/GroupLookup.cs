using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// Lists the members of groups for a process that waits, and joins none. Such a wait can last for months, and each new
// connection costs corosync much more than a question does, so the connection is kept. For one caller at a time.
internal sealed class GroupLookup(Func<CancellationToken, Task<CpgConnection>> connect) : IDisposable
{
    private readonly KeptConnection<CpgConnection> _connection = new(stop => new(connect(stop)));

    // Known after the first answer.
    public NodeId LocalNodeId { get; private set; }

    // The connection carries no messages, so it has the smallest rings.
    public static Task<CpgConnection> ConnectAsync(
        CorosyncConnectionOptions options, CancellationToken cancellationToken) =>
        CpgConnection.ConnectAsync(
            ServiceOptions.Of<CpgConnectionOptions>(options) with { HasPrivateGroup = true }, cancellationToken)
            .AsTask();

    public ValueTask<IReadOnlyList<CpgMember>> GetMembersAsync(string group, CancellationToken cancellationToken) =>
        _connection.UseAsync(
            (connection, stop) =>
            {
                // corosync reports each new ring even to a connection without a group, and stores what is not read.
                _ = connection.Dispatch(DispatchFlags.All, stop);
                LocalNodeId = connection.LocalNodeId;
                return connection.GetMembersAsync(group, stop);
            },
            cancellationToken,
            mayBeLate: true);

    public void Dispose() => _connection.Dispose();
}
