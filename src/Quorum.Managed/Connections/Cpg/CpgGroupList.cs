using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cpg;

namespace Quorum.Managed;

// Lists the groups with an iterator of the daemon, which has them ordered by group.
internal static class CpgGroupList
{
    public static async ValueTask<IReadOnlyList<CpgGroup>> ReadAsync(CpgConnection connection, CallMode mode)
    {
        connection.ThrowIfDisposed();
        ulong iterator = (await Cleanup<CpgIterFinalizeRequest, StatusResponse>
            .BeginAsync<CpgIterInitRequest, CpgIterInitResponse>(
                connection, new(members: true), static late => new(late.Handle), mode)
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
