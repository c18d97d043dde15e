using System.Globalization;
using System.Net.Sockets;
using Quorum.Managed.Protocol;
using Quorum.Managed.Protocol.Cmap;
using Quorum.Managed.TestSupport;
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Tests;

// A cmap service for one client, with keys that record.sh has copied from a real corosync. A test changes them only
// while no request is under way, so there is no lock.
internal sealed class RecordedCmap : IDisposable
{
    private readonly string _name = $"quorum-test-{Guid.NewGuid():N}";
    private readonly RawDaemon _daemon;
    private readonly Task _serving;
    private Dictionary<string, CmapValue> _keys = [];
    private (int Requests, Action Change)? _reload;
    private CmapMap _map = CmapMap.Configuration;
    private (string Prefix, string Last) _list;

    public RecordedCmap()
    {
        _daemon = new RawDaemon($"{_name}-cmap");
        _serving = _daemon.ServeAsync(Serve);
    }

    public CorosyncConnectionOptions Options =>
        new() { Endpoint = QuorumEndpoint.Abstract(_name), ConnectTimeout = Wait.Bound, RequestTimeout = Wait.Bound };

    public bool IsReloadDue => _reload is not null;

    // How often the node list was read.
    public int Readings { get; private set; }

    public int Requests { get; private set; }

    // The keys at which a listing has stood. corosync dies if such a key is deleted twice meanwhile.
    public HashSet<string> Held { get; } = new(StringComparer.Ordinal);

    public void Show(string recording)
    {
        string path = $"{Repository.Root}/tests/Quorum.Managed.Tests/Cluster/Recordings/{recording}.txt";

        // KEY (TYPE) = VALUE
        _keys = File.ReadLines(path).Select(static line => line.Split(' ', 4)).ToDictionary(
            static words => words[0], static words => Parse(words[1], words[3]), StringComparer.Ordinal);
        _reload = null;
    }

    public void ShowAfter(int requests, string recording) => ChangeAfter(requests, () => Show(recording));

    // corosync reloads in one step, between two requests.
    public void ChangeAfter(int requests, Action change) => _reload = (requests, change);

    public void Set(string key, CmapValue value) => _keys[key] = value;

    public void Hide(string key) => Assert.That(_keys.Remove(key), key);

    // An edit is KEY=VALUE, or a KEY to delete.
    public void Edit(IEnumerable<string> edits)
    {
        foreach (string edit in edits)
        {
            if (edit.Split('=') is [var key, var text])
            {
                bool isNumber = uint.TryParse(text, null, out uint number) && $"{number}" == text;
                Set(key, isNumber ? CmapValue.Of(number) : CmapValue.Of(text));
            }
            else
            {
                Hide(edit);
            }
        }
    }

    // The client must have closed its connection.
    public void Dispose()
    {
        using (_daemon)
        {
            Wait.ForAsync(_serving).GetAwaiter().GetResult();
        }
    }

    private static CmapValue Parse(string type, string text) => type switch
    {
        "(str)" => CmapValue.Of(text),
        "(u8)" => CmapValue.FromBytes(CmapValueType.U8, [byte.Parse(text, CultureInfo.InvariantCulture)]),
        "(u32)" => CmapValue.Of(uint.Parse(text, CultureInfo.InvariantCulture)),
        "(i32)" => CmapValue.FromBytes(
            CmapValueType.I32, BitConverter.GetBytes(int.Parse(text, CultureInfo.InvariantCulture))),
        _ => throw new FormatException($"The type {type} is not known."),
    };

    private void Serve(RawPeer peer)
    {
        peer.AcceptSharedMemory((uint)WireLimits.CmapMaxMessageSize);
        byte[] answer = new byte[WireLimits.CmapMaxMessageSize];
        while (peer.Socket.Poll(Wait.Bound, SelectMode.SelectRead) && peer.Socket.Available > 0)
        {
            byte[] request = peer.ReadRequest();
            if (_reload is (0, Action change))
            {
                _reload = null;
                change();
            }
            else if (_reload is var (requests, later))
            {
                _reload = (requests - 1, later);
            }

            peer.Respond(answer.AsSpan(0, Answer(request, answer)));
        }
    }

    private int Answer(byte[] request, byte[] answer)
    {
        int id = request.Get<int>(0);
        Requests++;
        if (id == ReceivedCmapGet.Id)
        {
            ReceivedCmapGet get = ReceivedCmapGet.Read(request);
            Readings += get.Key is "nodelist.node.0.nodeid" ? 1 : 0;
            return IsInMap(get.Key) && _keys.TryGetValue(get.Key, out CmapValue value)
                ? new CmapGetResponse(CorosyncError.Ok, value).WriteTo(answer, (int)get.Room)
                : new CmapGetResponse(CorosyncError.NotExist).WriteTo(answer, room: 0);
        }

        if (id == CmapIterInitRequest.Id)
        {
            _list = (CmapIterInitRequest.Read(request).Prefix, "");
            return new CmapHandleResponse(id, CorosyncError.Ok, 1).WriteTo(answer);
        }

        if (id == SetCurrentMapRequest.Id)
        {
            _map = SetCurrentMapRequest.Read(request).Map;
            return new StatusResponse(SetCurrentMapRequest.ResponseId, CorosyncError.Ok).WriteTo(answer);
        }

        return id == CmapIterNextRequest.Id ? NextKey().WriteTo(answer)
            : id == CmapIterFinalizeRequest.Id ? new StatusResponse(id, CorosyncError.Ok).WriteTo(answer)
            : throw new NotSupportedException($"The request {id} is not expected.");
    }

    // Keys can come and go while they are listed.
    private CmapIterNextResponse NextKey()
    {
        string? next = _keys.Keys
            .Where(key => IsInMap(key) && key.StartsWith(_list.Prefix, StringComparison.Ordinal))
            .Where(key => string.CompareOrdinal(key, _list.Last) > 0)
            .Min(StringComparer.Ordinal);
        if (next is null)
        {
            return new(CorosyncError.NoSections);
        }

        _list.Last = next;
        _ = Held.Add(next);
        return new(CorosyncError.Ok, new CmapKey(next, _keys[next].Type, (ulong)_keys[next].ToBytes().Length));
    }

    private bool IsInMap(string key) =>
        key.StartsWith("stats.", StringComparison.Ordinal) == (_map == CmapMap.Statistics);
}
