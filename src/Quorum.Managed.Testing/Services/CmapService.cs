using System.Text;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cmap;

namespace Quorum.Managed.Testing;

// cmap of one node, for clients that read, list and watch.
internal sealed class CmapService(NodeState node, SimulatedCluster cluster, QuorumSimulatorOptions options)
    : Service(
        WireLimits.CmapServiceName,
        static (service, connection) => ((CmapService)service).NewSession(connection))
{
    // The keys that a test has added to the configuration map.
    private readonly HashSet<string> _extra = new(StringComparer.Ordinal);

    // The configuration map, and its keys in the order in which they are listed.
    private readonly Dictionary<string, CmapValue> _values = new(StringComparer.Ordinal);
    private readonly List<string> _keys = [];

    public StatisticsMap Statistics { get; } = new(node, cluster, options);

    public override void OnStarted() => Statistics.OnStarted();

    public override void OnRunning(bool isHung)
    {
        foreach ((string key, CmapValue value) in Statistics.OnRunning(isHung))
        {
            NotifyTrackers(CmapMap.Statistics, new CmapChangedEvent(0, key, CmapChanges.Modified, value, value));
        }
    }

    public override void OnMembership(NodeId[] joined, NodeId[] left) => Statistics.OnMembership();

    // The configuration is kept up to date only while there are clients. Otherwise each new ring would take a time that
    // grows with the square of the cluster.
    public override void OnQuorum()
    {
        if (Sessions.Length > 0)
        {
            Update();
        }
    }

    // Null removes a key that this method has set. If that key has hidden one of the daemon's, the daemon's is back.
    public void Set(string key, CmapValue? value)
    {
        _ = value is null ? _extra.Remove(key) : _extra.Add(key);
        Change(key, value ?? ConfigurationMap.Of(node, cluster, options).GetValueOrDefault(key));
    }

    // The value has no type if the key does not exist.
    public CmapValue Find(CmapMap map, string key) =>
        map == CmapMap.Statistics ? Statistics.Find(key) : _values.GetValueOrDefault(key);

    // Keys of the configuration can be added and removed meanwhile. The next key is always the first one after the last
    // key that was returned.
    public IEnumerable<string> List(CmapMap map, string prefix)
    {
        List<string> keys = map == CmapMap.Statistics ? [.. Statistics.Names.Order(StringComparer.Ordinal)] : _keys;
        int next = PlaceOf(keys, prefix);
        while (keys.ElementAtOrDefault(next) is { } key && key.StartsWith(prefix, StringComparison.Ordinal))
        {
            yield return key;
            next = ReferenceEquals(keys.ElementAtOrDefault(next), key) ? next + 1 : PlaceOf(keys, key + '\0');
        }
    }

    // The index that the key has among the sorted keys, or would have if it were added.
    private static int PlaceOf(List<string> keys, string key)
    {
        int found = keys.BinarySearch(key, StringComparer.Ordinal);
        return found >= 0 ? found : ~found;
    }

    private CmapSession NewSession(SimulatorConnection connection)
    {
        if (Sessions.Length == 0)
        {
            Update();
        }

        return new CmapSession(this, connection);
    }

    private void Update()
    {
        Dictionary<string, CmapValue> now = ConfigurationMap.Of(node, cluster, options);
        foreach (string key in _keys.Union(now.Keys, StringComparer.Ordinal)
            .Where(key => !_extra.Contains(key) && _values.GetValueOrDefault(key) != now.GetValueOrDefault(key))
            .Order(StringComparer.Ordinal))
        {
            Change(key, now.GetValueOrDefault(key));
        }
    }

    private void Change(string key, CmapValue value)
    {
        CmapValue old = _values.GetValueOrDefault(key);
        if (old == value)
        {
            return;
        }

        _values[key] = value;
        CmapChanges change = CmapChanges.Modified;
        if (value.Type == CmapValueType.None)
        {
            change = CmapChanges.Deleted;
            _values.Remove(key);
            _keys.RemoveAt(PlaceOf(_keys, key));
        }
        else if (old.Type == CmapValueType.None)
        {
            change = CmapChanges.Added;
            _keys.Insert(PlaceOf(_keys, key), key);
        }

        NotifyTrackers(CmapMap.Configuration, new CmapChangedEvent(0, key, change, value, old));
    }

    private void NotifyTrackers(CmapMap map, CmapChangedEvent change) =>
        ForEach<CmapSession>(session => session.NotifyTrackers(map, change));
}

// The cmap service's session of one client. It begins on the configuration map.
internal sealed class CmapSession(CmapService service, SimulatorConnection connection) : Session(connection)
{
    // The requests with which libcmap writes: SET, DELETE and ADJUST_INT.
    private const int Set = 0;
    private static readonly int[] Writes = [Set, 1, 3];

    // The most iterators and trackers of one client. A client that asks for more probably forgets to end them.
    private const int MostHandles = 4096;

    private readonly Dictionary<ulong, IEnumerator<string>> _iterators = [];
    private readonly Dictionary<ulong, ReceivedCmapTrackAdd> _trackers = [];
    private CmapMap _map = CmapMap.Configuration;
    private ulong _lastHandle;

    public override MessageWriter Answer(int requestId, ReadOnlySpan<byte> request) => requestId switch
    {
        _ when requestId == ReceivedCmapGet.Id => Get(ReceivedCmapGet.Read(request)),
        _ when requestId == CmapIterInitRequest.Id => Register(
            requestId,
            _iterators,
            service.List(_map, CmapIterInitRequest.Read(request).Prefix).GetEnumerator()).WriteTo,
        _ when requestId == CmapIterNextRequest.Id => Next(CmapIterNextRequest.Read(request).Handle).WriteTo,
        _ when requestId == CmapIterFinalizeRequest.Id => new StatusResponse(
            requestId,
            _iterators.Remove(CmapIterFinalizeRequest.Read(request).Handle)
                ? CorosyncError.Ok
                : CorosyncError.BadHandle).WriteTo,
        _ when requestId == ReceivedCmapTrackAdd.Id => Track(ReceivedCmapTrackAdd.Read(request)).WriteTo,
        _ when requestId == CmapTrackDeleteRequest.Id => new CmapHandleResponse(
            requestId,
            _trackers.Remove(CmapTrackDeleteRequest.Read(request).Handle, out ReceivedCmapTrackAdd tracker)
                ? CorosyncError.Ok
                : CorosyncError.BadHandle,
            tracker.Tag).WriteTo,
        _ when requestId == SetCurrentMapRequest.Id =>
            new StatusResponse(SetCurrentMapRequest.ResponseId, SetMap(request)).WriteTo,
        _ when Writes.Contains(requestId) => new StatusResponse(requestId, Write(requestId, request)).WriteTo,
        _ => StatusResponse.Refusal.WriteTo,
    };

    // A client that cannot rule out corosync 2.x gives up with NotSupported, and its caller would not see the error.
    public override bool CanFail(int requestId, ReadOnlySpan<byte> request)
    {
        Span<byte> probe = stackalloc byte[OldDaemonProbeRequest.Size];
        return !request.SequenceEqual(probe[..default(OldDaemonProbeRequest).WriteTo(probe)]);
    }

    // Sends the change to each tracker that covers the key.
    public void NotifyTrackers(CmapMap map, CmapChangedEvent change)
    {
        foreach (ReceivedCmapTrackAdd tracker in _trackers.Values
            .Where(tracker => map == _map && Covers(tracker, change)).ToArray())
        {
            Send((change with { Tag = tracker.Tag }).WriteTo);
        }
    }

    // Changed values in the statistics map are reported only to trackers of a single key.
    private bool Covers(ReceivedCmapTrackAdd tracker, CmapChangedEvent change) =>
        (tracker.Changes & change.Change) != CmapChanges.None
        && (tracker.IsPrefix
            ? _map == CmapMap.Configuration && change.Key.StartsWith(tracker.Name, StringComparison.Ordinal)
            : string.Equals(change.Key, tracker.Name, StringComparison.Ordinal));

    // The configuration cannot be written. The key is a name behind the header, as in ITER_INIT.
    private CorosyncError Write(int requestId, ReadOnlySpan<byte> request)
    {
        const int Key = 24;
        const int KeyCapacity = 256;
        if (_map == CmapMap.Configuration || request.Length < Key + KeyCapacity)
        {
            return CorosyncError.Access;
        }

        string key = Encoding.UTF8.GetString(request.Slice(Key, KeyCapacity)).Split('\0')[0];
        return service.Statistics.Write(key, isSet: requestId == Set);
    }

    // If the client offers more room, the real daemon's answer is lost. If the room is too small, it answers
    // differently. With room 0 it returns the type and the length.
    private MessageWriter Get(ReceivedCmapGet request)
    {
        CmapValue value = service.Find(_map, request.Key);
        if (value.Type == CmapValueType.None)
        {
            return static answer => new CmapGetResponse(CorosyncError.NotExist).WriteTo(answer, room: 0);
        }

        // A text also needs room for its NUL.
        int length = value.ToBytes().Length + (value.Type == CmapValueType.Text ? 1 : 0);
        bool fits = request.Room >= (ulong)length && request.Room <= ReceivedCmapGet.LargestRoom;
        return request.Room == 0 || fits
            ? answer => new CmapGetResponse(CorosyncError.Ok, value).WriteTo(answer, (int)request.Room)
            : static answer => new CmapGetResponse(CorosyncError.InvalidParam).WriteTo(answer, room: 0);
    }

    // Gives a new iterator or tracker its handle.
    private CmapHandleResponse Register<T>(int responseId, Dictionary<ulong, T> handles, T value)
    {
        if (_iterators.Count + _trackers.Count >= MostHandles)
        {
            return new CmapHandleResponse(responseId, CorosyncError.NoResources);
        }

        // The low half of a real handle is an index, and its high half is random.
        ulong handle = ++_lastHandle | (1UL << 32);
        handles.Add(handle, value);
        return new CmapHandleResponse(responseId, CorosyncError.Ok, handle);
    }

    private CmapIterNextResponse Next(ulong handle)
    {
        if (!_iterators.TryGetValue(handle, out IEnumerator<string>? keys))
        {
            return new CmapIterNextResponse(CorosyncError.BadHandle);
        }

        while (keys.MoveNext())
        {
            if (service.Find(_map, keys.Current) is { Type: not CmapValueType.None } value)
            {
                return new(CorosyncError.Ok, new CmapKey(keys.Current, value.Type, (ulong)value.ToBytes().Length));
            }
        }

        return new CmapIterNextResponse(CorosyncError.NoSections);
    }

    // In the statistics map, a prefix can only be tracked for additions and deletions together.
    private CmapHandleResponse Track(ReceivedCmapTrackAdd request)
    {
        const CmapChanges Both = CmapChanges.Added | CmapChanges.Deleted;
        bool cannot = _map == CmapMap.Statistics && request.IsPrefix && (request.Changes & Both) != Both;
        return cannot ? new CmapHandleResponse(ReceivedCmapTrackAdd.Id, CorosyncError.NotSupported)
            : !request.IsValid ? new CmapHandleResponse(ReceivedCmapTrackAdd.Id, CorosyncError.InvalidParam)
            : Register(ReceivedCmapTrackAdd.Id, _trackers, request);
    }

    private CorosyncError SetMap(ReadOnlySpan<byte> request)
    {
        if (_iterators.Count + _trackers.Count > 0)
        {
            return CorosyncError.Busy;
        }

        try
        {
            _map = SetCurrentMapRequest.Read(request).Map;
            return CorosyncError.Ok;
        }
        catch (WireFormatException)
        {
            return CorosyncError.NotExist;
        }
    }
}
