// Compiled where code is optimised. Elsewhere the compiler makes an object of every asynchronous method that runs.
#if !DEBUG
using Quorum.Managed.TestSupport.Raw;

namespace Quorum.Managed.Tests;

public class AsyncAllocationTests : AllocationFixture
{
    [Test]
    public async Task GetQuorateAsync_that_completes_at_once_allocates_nothing()
    {
        await ConnectOneAsync();
        RawAnswerer answerer = new(Peer);
        Assert.That(Least(() => OnThisThread(() =>
        {
            answerer.AnswerInAdvance();
            ValueTask<bool> pending = Connection.GetQuorateAsync();
            if (!pending.IsCompletedSuccessfully)
            {
                throw new InvalidOperationException("The call waits for an answer that is in the ring.");
            }

            _ = pending.GetAwaiter().GetResult();
            answerer.Discard();
        })), Is.Zero);
    }
}
#endif
