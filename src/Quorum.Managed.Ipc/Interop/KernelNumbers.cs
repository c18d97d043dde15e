using System.Runtime.InteropServices;

namespace Quorum.Managed.Ipc.Interop;

// The numbers of Linux that depend on the processor. All other numbers in this library are the same on the processors
// that are listed here. protocol-docs/processors.md, "Numbers of the kernel" says how to check another processor.
internal readonly record struct KernelNumbers(
    int Futex, int Statx, int PassCredentials, int PeerCredentials, int OpenDirectory, int OpenNoFollow)
{
    // Read it before the first call of libc. macOS has a libc too, in which Linux's numbers mean something else.
    public static KernelNumbers Current =>
        OperatingSystem.IsLinux() ? Of(RuntimeInformation.ProcessArchitecture) : throw ConnectErrors.NotLinux();

    // Never guesses, because a call with a wrong number can succeed and mean something else. With the wrong socket
    // option, for example, every listener seems to belong to root.
    public static KernelNumbers Of(Architecture processor) => processor switch
    {
        Architecture.X64 => new(202, 332, 16, 17, 0x10000, 0x20000),
        Architecture.Arm64 => new(98, 291, 16, 17, 0x4000, 0x8000),
        Architecture.Ppc64le => new(221, 383, 20, 21, 0x4000, 0x8000),
        Architecture.S390x => new(238, 379, 16, 17, 0x10000, 0x20000),
        Architecture.RiscV64 or Architecture.LoongArch64 => new(98, 291, 16, 17, 0x10000, 0x20000),
        _ => throw ConnectErrors.UnsupportedProcessor(processor),
    };
}
