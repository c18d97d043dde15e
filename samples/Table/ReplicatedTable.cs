using System.Buffers;
using System.Collections.Immutable;
using System.IO.Pipelines;
using System.Text.Json;
using System.Threading.Channels;
using Quorum.Managed;
using Quorum.Managed.Protocol;

namespace Samples.Table;

// A table that is the same in all members of a group, because all of them apply the same writes in the same order.
//
// A process that joins later gets the table in this way. Whenever a process joins, even from another side of a
// partition, each member sends its whole table as it is at that event. All members take the newest table, and apply
// again the writes that have arrived since the event. No member waits for another: if one hangs, it sends its table
// later.
//
// Only a ring with the majority of the nodes accepts writes. So after a partition, exactly one side has the newest
// table.
internal sealed class ReplicatedTable(CpgConnection group, int nodes)
{
    // In the JSON of a message, a part becomes a third longer. Over sockets a message can have at most 425,000 bytes.
    private const int PartSize = 300_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<Guid, OwnWrite> _own = [];
    private readonly Dictionary<Guid, Pipe> _incoming = [];
    private readonly List<Message> _since = [];
    private ImmutableDictionary<string, string> _rows = ImmutableDictionary<string, string>.Empty;

    // How new the table is, now and without the writes since the last event: the ring of the last write, and the number
    // of writes.
    private (ulong Ring, long Writes) _version;
    private (ulong Ring, long Writes) _versionBefore;
    private RingId _ring;
    private bool _hasMajority;
    private int _nodesWithMembers;

    // The members since a process last joined. This distinguishes the tables of that event from older ones.
    private string _exchange = "";

    public ImmutableDictionary<string, string> Rows => Volatile.Read(ref _rows);

    // Returns true if no partition can undo the write. Returns false if that is not known: then read the table, and
    // write again.
    //
    // A message that has come back to this process need not have reached the others. So each member confirms a write,
    // and the write is safe once members on the majority of the nodes have done so in the same ring.
    public async Task<bool> WriteAsync(string key, string value)
    {
        Message write = new() { Id = Guid.NewGuid(), Key = key, Value = value };
        TaskCompletionSource<bool> done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            if (!_hasMajority || _nodesWithMembers <= nodes / 2)
            {
                return false;
            }

            _own.Add(write.Id, new(done, []));
        }

        await SendAsync(write);
        return await done.Task;
    }

    // Runs until the connection fails or is disposed. After that, the table is no longer updated.
    public async Task RunAsync()
    {
        // Keep reading while messages are sent.
        Channel<List<Message>> answers = Channel.CreateUnbounded<List<Message>>();
        try
        {
            await await Task.WhenAny(ReadAsync(answers.Writer), SendAsync(answers.Reader));
        }
        finally
        {
            lock (_lock)
            {
                _hasMajority = false;
                ForgetOwnWrites();
            }
        }
    }

    private async Task ReadAsync(ChannelWriter<List<Message>> answers)
    {
        await foreach (CpgNotification notification in group.ReadNotificationsAsync())
        {
            answers.TryWrite(Read(notification));
        }
    }

    private async Task SendAsync(ChannelReader<List<Message>> answers)
    {
        await foreach (List<Message> messages in answers.ReadAllAsync())
        {
            // Send the messages one after the other, because the parts of a table must arrive in order.
            foreach (Message message in messages)
            {
                await SendAsync(message);
            }
        }
    }

    private List<Message> Read(CpgNotification notification)
    {
        lock (_lock)
        {
            if (notification is CpgGroupChanged members)
            {
                _nodesWithMembers = members.Members.DistinctBy(one => one.NodeId).Count();
                if (members.Left.Count > 0)
                {
                    // Their confirmations may never come.
                    ForgetOwnWrites();
                }
            }

            switch (notification)
            {
                case CpgGroupChanged { Joined.Count: > 0 } change:
                    _since.Clear();
                    _incoming.Clear();
                    _versionBefore = _version;
                    _exchange = string.Join(' ', change.Members.Select(one => $"{one.NodeId}/{one.ProcessId}").Order());
                    return Parts();
                case CpgRingChanged ring:
                    _ring = ring.RingId;
                    _hasMajority = ring.Members.Count > nodes / 2;
                    ForgetOwnWrites();
                    return [];
                case CpgMessage message:
                    return Read(message.Sender, JsonSerializer.Deserialize<Message>(message.Data.Span)!);
                default:
                    return [];
            }
        }
    }

    private void ForgetOwnWrites()
    {
        foreach (OwnWrite own in _own.Values)
        {
            own.Done.TrySetResult(false);
        }

        _own.Clear();
    }

    private List<Message> Read(CpgMember sender, Message message)
    {
        if (message.Key is not null && _hasMajority)
        {
            _since.Add(message);
            Apply(message);
            return [new Message { Id = message.Id }];
        }

        if (message.Part is not null && message.Exchange == _exchange)
        {
            ReadPart(message);
        }
        else if (message.Key is null && _own.TryGetValue(message.Id, out OwnWrite? own)
            && own.Nodes.Add(sender.NodeId) && own.Nodes.Count > nodes / 2)
        {
            _own.Remove(message.Id);
            own.Done.SetResult(true);
        }

        return [];
    }

    private void Apply(Message write)
    {
        Volatile.Write(ref _rows, _rows.SetItem(write.Key!, write.Value!));
        _version = (_ring.Sequence, _version.Writes + 1);
    }

    // The table can be larger than a message. So it is divided into parts here, and the receiver puts them together in
    // a pipe. An empty part marks the end.
    private List<Message> Parts()
    {
        Message table = new()
        {
            Id = Guid.NewGuid(),
            Exchange = _exchange,
            Ring = _version.Ring,
            Writes = _version.Writes,
            Part = [],
        };
        List<Message> parts =
        [
            .. JsonSerializer.SerializeToUtf8Bytes(_rows).Chunk(PartSize).Select(part => table with { Part = part }),
            table,
        ];
        parts[0] = parts[0] with { IsFirst = true };
        return parts;
    }

    private void ReadPart(Message message)
    {
        if (message.IsFirst)
        {
            _incoming[message.Id] = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
        }

        if (!_incoming.TryGetValue(message.Id, out Pipe? pipe))
        {
            // The beginning of this table was sent before the last process joined, so ignore the rest.
            return;
        }

        if (message.Part!.Length > 0)
        {
            pipe.Writer.Write(message.Part);
            return;
        }

        pipe.Writer.Complete();
        _incoming.Remove(message.Id);
        if ((message.Ring, message.Writes).CompareTo(_versionBefore) > 0)
        {
            using Stream json = pipe.Reader.AsStream();
            Volatile.Write(ref _rows, JsonSerializer.Deserialize<ImmutableDictionary<string, string>>(json)!);
            _version = _versionBefore = (message.Ring, message.Writes);
            _since.ForEach(Apply);
        }
    }

    private Task SendAsync(Message message) => group.SendAsync(JsonSerializer.SerializeToUtf8Bytes(message)).AsTask();

    // A write of this process, and the nodes that have confirmed it.
    private sealed record OwnWrite(TaskCompletionSource<bool> Done, HashSet<NodeId> Nodes);

    // A write, a part of a table, or with neither, the confirmation of the write with this id.
    internal sealed record Message
    {
        public Guid Id { get; init; }

        public string? Key { get; init; }

        public string? Value { get; init; }

        public string? Exchange { get; init; }

        public byte[]? Part { get; init; }

        public bool IsFirst { get; init; }

        public ulong Ring { get; init; }

        public long Writes { get; init; }
    }
}
