using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// Lists the members of groups for a process that waits, and joins none. Such a wait can last for months, and each new
// connection costs corosync much more than a question does, so the connection is kept. For one caller at a time.
internal sealed class GroupLookup : IDisposable
{
    private readonly ReusedConnection<CpgConnection> _connection;

    // connector: null if the caller asks from within ElectionConnector.ConnectAsync. That method admits one attempt at
    // a time, so a nested call would wait forever.
    public GroupLookup(CorosyncConnectionOptions options, ElectionConnector? connector = null)
    {
        _connection = new(stop => new(connector?.ConnectAsync(ConnectAsync, stop) ?? ConnectAsync(stop)));

        // The connection carries no messages, so it has the smallest ring buffers.
        Task<CpgConnection> ConnectAsync(CancellationToken cancellationToken)
        {
            Ring = null;
            CpgConnectionOptions small = ServiceOptions.Of<CpgConnectionOptions>(options) with
            {
                HasPrivateGroup = true,
                Callbacks = new() { RingChanged = (_, ring) => Ring = [.. ring.Members] },
            };
            return CpgConnection.ConnectAsync(small, cancellationToken).AsTask();
        }
    }

    // Known after the first answer.
    public NodeId LocalNodeId { get; private set; }

    // The nodes of the ring at the last question. Null if the ring is older than the connection.
    public NodeList? Ring { get; private set; }

    public ValueTask<IReadOnlyList<CpgMember>> GetMembersAsync(string group, CancellationToken cancellationToken) =>
        _connection.UseAsync(
            (connection, stop) =>
            {
                // corosync reports each new ring even to a connection without a group, and stores what is not read.
                _ = connection.Dispatch(DispatchFlags.All, stop);
                LocalNodeId = connection.LocalNodeId;
                return connection.GetFewMembersAsync(group, stop);
            },
            cancellationToken,
            mayBeLate: true);

    public void Dispose() => _connection.Dispose();
}
