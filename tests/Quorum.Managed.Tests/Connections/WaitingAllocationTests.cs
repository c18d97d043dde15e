// Compiled where code is optimised. Elsewhere the compiler makes an object of every asynchronous method that runs.
#if !DEBUG
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

// Several threads work on a call that waits, so AllocationPeer counts for a whole process.
public sealed class WaitingAllocationTests
{
    [Test]
    public Task GetQuorateAsync_that_waits_allocates_nothing([Values] bool cancellable) =>
        AssertNothingAsync(cancellable: cancellable);

    // A service can have as many requests of its own under way, and all ask on one connection.
    [Test]
    public Task GetQuorateAsync_of_callers_that_share_an_answer_allocates_nothing(
        [Values(8, 1000)] int callers, [Values] bool cancellable) =>
        AssertNothingAsync(callers, cancellable: cancellable);

    // A thread of the pool waits for about 50 ms. After that, a timer looks for the answer.
    [Test]
    public Task GetQuorateAsync_whose_answer_is_late_allocates_nothing() =>
        AssertNothingAsync(calls: 2, delayMilliseconds: 250);

    private static async Task AssertNothingAsync(
        int callers = 1, int calls = 10, int delayMilliseconds = 0, bool cancellable = false)
    {
        string peer = Path.Combine(AppContext.BaseDirectory, "Quorum.Managed.TestPeer.dll");
        await using NodeProcess program = NodeProcess.Start(
            ["dotnet", peer, "allocations", $"{callers}", $"{calls}", $"{delayMilliseconds}", $"{cancellable}"]);
        CommandResult end = await program.WaitAsync(2 * Wait.Bound);
        Assert.That((end.ExitCode, end.Output), Is.EqualTo((0, "0 bytes\n")), end.Error);
    }
}
#endif
