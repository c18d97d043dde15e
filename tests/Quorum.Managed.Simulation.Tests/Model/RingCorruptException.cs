namespace Quorum.Managed.Ipc.SharedMemory;

// The request engine names it. The model has no rings in shared memory, and never throws it.
internal sealed class RingCorruptException : Exception;
