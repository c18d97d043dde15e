using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cmap;

namespace Quorum.Managed.Simulation.Tests;

// A connection to cmap, with one list of keys at a time: protocol-docs/cmap.md.
internal sealed class CmapSession(Client client, Daemon daemon) : Session(client, daemon, Service.Cmap)
{
    private readonly List<ReceivedCmapTrackAdd> _trackers = [];
    private CmapMap _map = CmapMap.Configuration;
    private (string Prefix, string Last) _listed = ("", "");

    public void TellChange(string key)
    {
        foreach (ReceivedCmapTrackAdd one in _trackers.Where(one => key.StartsWith(one.Name, StringComparison.Ordinal)))
        {
            CmapValue value = CmapValue.Of("");
            Tell(new CmapChangedEvent(one.Tag, key, CmapChanges.Modified, value, value).WriteTo);
        }
    }

    protected override int Answer(int id, ReadOnlySpan<byte> request, Span<byte> answer)
    {
        if (id == ReceivedCmapGet.Id)
        {
            ReceivedCmapGet get = ReceivedCmapGet.Read(request);
            if (get.Key is "nodelist.node.0.nodeid" && !Daemon.HasRefused)
            {
                Client.NoteNodeList(Daemon.AcceptedFile, isForNames: _trackers.Count > 0);
            }

            // This key comes after the node list.
            HasWorked |= get.Key is "quorum.device.model" && !Has(Symptom.Fails);
            return Has(Symptom.Fails) ? new CmapGetResponse(CorosyncError.NoMemory).WriteTo(answer, 0)
                : Find(get.Key) is { } value
                    ? new CmapGetResponse(CorosyncError.Ok, value).WriteTo(answer, (int)get.Room)
                : new CmapGetResponse(CorosyncError.NotExist).WriteTo(answer, room: 0);
        }

        if (id == SetCurrentMapRequest.Id)
        {
            _map = SetCurrentMapRequest.Read(request).Map;
            return new StatusResponse(SetCurrentMapRequest.ResponseId, CorosyncError.Ok).WriteTo(answer);
        }

        if (id == CmapIterNextRequest.Id)
        {
            return (NextKey() is { } key && Find(key) is { } value
                ? new CmapIterNextResponse(CorosyncError.Ok, new(key, value.Type, (ulong)value.ToBytes().Length))
                : new CmapIterNextResponse(CorosyncError.NoSections)).WriteTo(answer);
        }

        if (id == CmapIterInitRequest.Id)
        {
            _listed = (CmapIterInitRequest.Read(request).Prefix, "");

            // A real corosync dies if two reloads delete the key at which a listing stands.
            Checker.Require(
                _listed.Prefix.Split('.')[0] is not ("" or "nodelist" or "quorum"),
                $"{Client.Process} lists keys that a reload can delete");
        }

        if (id == ReceivedCmapTrackAdd.Id)
        {
            _trackers.Add(ReceivedCmapTrackAdd.Read(request));
            if (Client == Client.Process.MonitorClient)
            {
                BeginsToServe(Tests.Purpose.Names);
            }
        }

        return id == CmapIterFinalizeRequest.Id
            ? new StatusResponse(id, CorosyncError.Ok).WriteTo(answer)
            : new CmapHandleResponse(id, CorosyncError.Ok, (ulong)_trackers.Count + 1).WriteTo(answer);
    }

    // A reload can add and delete keys while they are listed.
    private string? NextKey()
    {
        string? next = (_map == CmapMap.Statistics ? Daemon.KnetKeys : Daemon.Keys.Keys)
            .Where(key => key.StartsWith(_listed.Prefix, StringComparison.Ordinal)
                && string.CompareOrdinal(key, _listed.Last) > 0)
            .Min(StringComparer.Ordinal);
        _listed.Last = next ?? _listed.Last;
        return next;
    }

    private CmapValue? Find(string key)
    {
        // Two readers at a time would switch the map under each other.
        Checker.Require(
            key.StartsWith("stats.", StringComparison.Ordinal) == (_map == CmapMap.Statistics),
            $"{Client.Process} looks for {key} in the wrong map");
        if (_map == CmapMap.Statistics)
        {
            if (key is "stats.schedmiss.0.timestamp")
            {
                Checker.ReadsStatistics(this, isRecord: true);
            }
            else if (key is "stats.srp.orf_token_rx")
            {
                Checker.ReadsStatistics(this, isRecord: false);
            }

            Daemon.Node.Cluster.Note(Occasion.StatisticIsRead, Daemon.Node);
            return Daemon.Statistic(key);
        }

        if (string.Equals(key, Pacemaker.Key, StringComparison.Ordinal) && !Daemon.Keys.ContainsKey(key))
        {
            Daemon.Node.Cluster.Note(Occasion.KeyIsMissed, Daemon.Node);
        }

        return key is "runtime.votequorum.ev_barrier" ? CmapValue.Of((uint)Daemon.Votes.Barrier)
            : Daemon.Keys.TryGetValue(key, out CmapValue value) ? value : default(CmapValue?);
    }
}
