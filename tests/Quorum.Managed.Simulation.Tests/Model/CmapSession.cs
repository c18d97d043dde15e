using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cmap;

namespace Quorum.Managed.Simulation.Tests;

// A connection to cmap, with one list of keys and one tracker at a time: protocol-docs/cmap.md.
internal sealed class CmapSession(Client client, Daemon daemon) : Session(client, daemon, Service.Cmap)
{
    private CmapMap _map = CmapMap.Configuration;
    private Queue<string> _listed = [];
    private ReceivedCmapTrackAdd? _tracker;

    public void TellChange(string key)
    {
        if (_tracker is { } tracker && key.StartsWith(tracker.Name, StringComparison.Ordinal))
        {
            CmapValue value = CmapValue.Of("");
            Tell(new CmapChangedEvent(tracker.Tag, key, CmapChanges.Modified, value, value).WriteTo);
        }
    }

    protected override int Answer(int id, ReadOnlySpan<byte> request, Span<byte> answer)
    {
        if (id == ReceivedCmapGet.Id)
        {
            ReceivedCmapGet get = ReceivedCmapGet.Read(request);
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
            return (_listed.TryDequeue(out string? key) && Find(key) is { } value
                ? new CmapIterNextResponse(CorosyncError.Ok, new(key, value.Type, (ulong)value.ToBytes().Length))
                : new CmapIterNextResponse(CorosyncError.NoSections)).WriteTo(answer);
        }

        if (id == CmapIterInitRequest.Id)
        {
            string prefix = CmapIterInitRequest.Read(request).Prefix;
            _listed = new(Daemon.Keys.Keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal)));
        }

        if (id == ReceivedCmapTrackAdd.Id)
        {
            _tracker = ReceivedCmapTrackAdd.Read(request);
            if (Client == Client.Process.MonitorClient)
            {
                BeginsToServe(Tests.Purpose.Names);
            }
        }

        HasWorked |= id == CmapIterFinalizeRequest.Id;
        return id == CmapIterFinalizeRequest.Id
            ? new StatusResponse(id, CorosyncError.Ok).WriteTo(answer)
            : new CmapHandleResponse(id, CorosyncError.Ok, 1).WriteTo(answer);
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

        return Daemon.Keys.TryGetValue(key, out CmapValue value) ? value : default(CmapValue?);
    }
}
