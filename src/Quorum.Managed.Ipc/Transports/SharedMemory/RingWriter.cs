using Quorum.Managed.Protocol;

namespace Quorum.Managed.Ipc.SharedMemory;

// The writing end of a ring. A ring has one writer, used by one thread at a time.
// protocol-docs/shared-memory-rings.md, "Writing".
//
// A server keeps its own copy of the write index, so that a client cannot move it. A client uses the header's, and
// checks it each time, so that after fork(2) parent and child can take turns with one connection.
internal sealed class RingWriter
{
    private readonly RingMemory _ring;
    private readonly bool _survivesFork;
    private uint _index;

    public RingWriter(RingMemory ring, bool survivesFork = false)
    {
        _ring = ring;
        _survivesFork = survivesFork;
        _index = IndexInHeader;
    }

    // Where the next chunk goes, in words.
    public uint Index => _survivesFork ? IndexInHeader : _index;

    private uint IndexInHeader => RingMemory.CheckIndex(Volatile.Read(ref _ring.WriteIndex), _ring.Capacity, "write");

    // Commits a chunk and posts the semaphore. Returns false, without changing anything, if there is not enough space
    // for the chunk.
    public bool TryWrite(ReadOnlySpan<byte> payload)
    {
        uint index = Index;
        if ((ulong)payload.Length + RingLayout.ChunkMarginBytes > FreeBytes(index))
        {
            return false;
        }

        uint next = _ring.Next(index, (uint)payload.Length);
        _ring.Word(index + RingLayout.ChunkSize) = 0;
        Volatile.Write(ref _ring.Word(index + RingLayout.ChunkMagic), RingLayout.MagicAllocated);
        _ring.CopyIn(index + RingLayout.ChunkHeaderWords, payload);
        _ring.Word(index + RingLayout.ChunkSize) = (uint)payload.Length;
        _index = next;
        Volatile.Write(ref _ring.WriteIndex, next);
        // Release: a reader that sees the magic sees the payload and the size.
        Volatile.Write(ref _ring.Word(index + RingLayout.ChunkMagic), RingLayout.MagicCommitted);
        _ring.Semaphore.Post();
        return true;
    }

    // Commits several requests that follow each other in memory. Returns their number, or 0, without changing anything,
    // if there is not enough space for all of them.
    public int TryWriteAll(ReadOnlySpan<byte> requests)
    {
        ulong needed = 0;
        int count = 0;
        for (ReadOnlySpan<byte> rest = requests; !rest.IsEmpty; rest = rest[RequestHeader.Read(rest).Size..])
        {
            needed += RingLayout.ChunkMarginBytes + (ulong)RequestHeader.Read(rest).Size;
            count++;
        }

        if (needed > FreeBytes(Index))
        {
            return 0;
        }

        for (ReadOnlySpan<byte> rest = requests; !rest.IsEmpty; rest = rest[RequestHeader.Read(rest).Size..])
        {
            _ = TryWrite(rest[..RequestHeader.Read(rest).Size]);
        }

        return count;
    }

    private ulong FreeBytes(uint index)
    {
        // Acquire: the reader has finished with the words before its index.
        uint read = RingMemory.CheckIndex(Volatile.Read(ref _ring.ReadIndex), _ring.Capacity, "read");
        uint words = index > read ? read + _ring.Capacity - index - 1
            : index < read ? read - index - 1
            : _ring.Semaphore.Value == 0 ? _ring.Capacity : 0;
        return (ulong)words * 4;
    }
}
