namespace Quorum.Managed.Fuzz;

/// <summary>What a fuzzer gives its inputs to.</summary>
/// <param name="Name">The name on the command line and of its file in the corpus.</param>
/// <param name="Run">Takes one input. Any exception that comes out is a finding.</param>
/// <param name="Seeds">Valid inputs to begin with.</param>
/// <param name="AllocationLimit">
/// The most bytes that one input may allocate, besides <paramref name="PerByte"/>.
/// </param>
/// <param name="PerByte">The bytes that each byte of the input may allocate.</param>
internal sealed record FuzzTarget(
    string Name, Action<byte[]> Run, Func<IEnumerable<byte[]>> Seeds, long AllocationLimit, long PerByte)
{
    /// <summary>The most bytes of an input. A fuzzer cuts off what is longer.</summary>
    public const int LargestInput = 1 << 16;

    /// <summary>Makes the target allocate what it keeps for all inputs, so that none is blamed for it.</summary>
    public void WarmUp()
    {
        foreach (byte[] seed in Seeds())
        {
            Run(seed);
        }
    }

    /// <summary>Runs one input, and checks what it allocated.</summary>
    /// <exception cref="InvalidOperationException">It allocated more than the limit.</exception>
    public void Check(byte[] input)
    {
        long before = GC.GetAllocatedBytesForCurrentThread();
        Run(input);
        long allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        long limit = AllocationLimit + (PerByte * input.Length);
        if (allocated > limit)
        {
            throw new InvalidOperationException(
                $"An input of {input.Length} bytes allocated {allocated} bytes; at most {limit} are allowed.");
        }
    }
}
