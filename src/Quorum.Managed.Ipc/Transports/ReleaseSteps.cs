using System.IO.MemoryMappedFiles;
using Microsoft.Win32.SafeHandles;

namespace Quorum.Managed.Ipc;

// The steps that release what a connection holds. They run in reverse order, and a step that fails does not keep the
// others from running. Not thread-safe.
internal sealed class ReleaseSteps
{
    private readonly Stack<Action> _steps = [];

    public void Add(Action step) => _steps.Push(step);

    // Takes over a mapped file, and returns its address in memory. Only the view's handle is disposed: the view's own
    // Dispose first calls msync(2), which shared memory does not need, and which fails if the memory is locked.
    public unsafe byte* Add(MemoryMappedViewAccessor view)
    {
        SafeMemoryMappedViewHandle mapping = view.SafeMemoryMappedViewHandle;
        byte* address = null;
        Add(mapping.Dispose);
        mapping.AcquirePointer(ref address);
        Add(mapping.ReleasePointer);
        return address + view.PointerOffset;
    }

    // Returns whether all steps succeeded. It does not throw, because the caller may be the finalizer, or any
    // operation that happened to use the connection last.
    public bool Run()
    {
        bool succeeded = true;
        while (_steps.TryPop(out Action? step))
        {
            try
            {
                step();
            }
            catch (SystemException)
            {
                succeeded = false;
            }
        }

        return succeeded;
    }
}
