using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cpg;

namespace Quorum.Managed;

// Lists the groups with an iterator of the daemon, which has them ordered by group.
internal static class CpgGroupList
{
    public static ValueTask<IReadOnlyList<CpgGroup>> ReadAsync(CpgConnection connection, CallMode mode) =>
        ReadAsync(connection, new(members: true), mode);

    // Safe for a group of any size. The order is that of the daemon's own lists: by node and process.
    public static async ValueTask<IReadOnlyList<CpgMember>> ReadMembersAsync(
        CpgConnection connection, string group, CallMode mode) =>
        (await ReadAsync(connection, new(group), mode).ConfigureAwait(false)).SelectMany(static one => one.Members)
            .OrderBy(static member => (member.NodeId.Value, member.ProcessId)).ToArray();

    private static async ValueTask<IReadOnlyList<CpgGroup>> ReadAsync(
        CpgConnection connection, CpgIterInitRequest request, CallMode mode)
    {
        connection.ThrowIfDisposed();
        ulong iterator = (await Cleanup<CpgIterFinalizeRequest, StatusResponse>
            .BeginAsync<CpgIterInitRequest, CpgIterInitResponse>(
                connection, request, static late => new(late.Handle), mode)
            .ConfigureAwait(false)).Handle;
        List<(string Name, List<CpgMember> Members)> groups = [];
        try
        {
            while (await connection.RequestAsync<CpgIterNextRequest, CpgIterNextResponse>(new(iterator), mode)
                .ConfigureAwait(false) is { Error: CorosyncError.Ok, Group: { } name } next)
            {
                if (groups.Count == 0 || !string.Equals(groups[^1].Name, name, StringComparison.Ordinal))
                {
                    groups.Add((name, []));
                }

                groups[^1].Members.Add(next.Member);
            }
        }
        catch
        {
            Cleanup<CpgIterFinalizeRequest, StatusResponse>.Start(connection, () => new(iterator));
            throw;
        }

        await Cleanup<CpgIterFinalizeRequest, StatusResponse>.EndAsync(connection, new(iterator), mode)
            .ConfigureAwait(false);
        return groups.ConvertAll(static group => new CpgGroup(group.Name, group.Members.ToArray()));
    }
}
