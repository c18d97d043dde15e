using System.IO.MemoryMappedFiles;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Quorum.Managed.Ipc.SharedMemory;

namespace Quorum.Managed.Ipc;

// Owns everything that a connection uses: its sockets, its mapped files, and the descriptor that callers can poll. Use
// them only inside a HandleScope. After Dispose, they are released when the last scope ends. So an operation that runs
// at the same time as Dispose never touches unmapped memory, or a descriptor that now belongs to something else.
internal sealed class ConnectionResources : SafeHandle
{
    private readonly ReleaseSteps _release = new();
    private readonly Lock _pollLock = new();
    private SafeFileHandle? _pollHandle;

    // Takes over the setup socket.
    public ConnectionResources(SetupSocket setup)
        : base(IntPtr.Zero, ownsHandle: true)
    {
        Setup = setup;
        _release.Add(setup.Dispose);
        _release.Add(() => _pollHandle?.Dispose());
        SetHandle(-1); // there is no handle of its own: any value but the invalid one
    }

    public SetupSocket Setup { get; }

    public override bool IsInvalid => handle == IntPtr.Zero;

    // Takes over a mapped file, and returns its address in memory.
    public unsafe byte* Add(MemoryMappedViewAccessor view) => _release.Add(view);

    // Counts this process among the users of a ring.
    public void Add(RingMemory ring)
    {
        Interlocked.Increment(ref ring.ReferenceCount);
        _release.Add(() => Interlocked.Decrement(ref ring.ReferenceCount));
    }

    public void Add(IDisposable socket) => _release.Add(socket.Dispose);

    // Returns the same descriptor to every caller, or a new one if a caller has closed it. The connection itself never
    // uses this descriptor. So a caller may close it, or keep a reference to it without delaying Dispose.
    public SafeFileHandle PollHandle(Func<SafeFileHandle> create)
    {
        lock (_pollLock)
        {
            return _pollHandle is { IsClosed: false } open ? open : _pollHandle = create();
        }
    }

    protected override bool ReleaseHandle() => _release.Run();
}

// Keeps a handle's resources from being released while an operation uses them. Throws ObjectDisposedException if they
// have already been released.
internal readonly ref struct HandleScope
{
    private readonly SafeHandle _handle;

    public HandleScope(SafeHandle handle)
    {
        bool taken = false;
        handle.DangerousAddRef(ref taken);
        _handle = handle;
    }

    public void Dispose() => _handle.DangerousRelease();
}
