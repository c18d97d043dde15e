using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

public sealed class ReconnectLoopTests
{
    [Test]
    public async Task Only_its_own_cancellation_ends_the_loop_and_is_no_error()
    {
        using CancellationTokenSource stop = new();
        Client client = new(stop);
        await Wait.ForAsync(ReconnectLoop.RunAsync(client, TimeProvider.System, stop.Token));
        Assert.That((client.Attempts, client.Errors), Is.EqualTo((2, 1)));
    }

    // Each attempt is cancelled, and the second one by the loop's token.
    private sealed class Client(CancellationTokenSource stop) : IReconnectingClient<Stream>
    {
        public int Attempts { get; private set; }

        public int Errors { get; private set; }

        public async ValueTask<Stream> ConnectAsync(CancellationToken cancellationToken)
        {
            await (++Attempts == 2 ? stop.CancelAsync() : Task.CompletedTask);
            throw new OperationCanceledException();
        }

        public Task UseAsync(Stream connection, CancellationToken cancellationToken) => Task.CompletedTask;

        public TimeSpan Ended(Exception error)
        {
            Errors++;
            return TimeSpan.Zero;
        }

        public void Paused(TimeSpan overrun)
        {
        }
    }
}
