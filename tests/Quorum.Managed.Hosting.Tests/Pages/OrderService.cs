using Quorum.Managed;
using Quorum.Managed.Hosting;

namespace Pages;

// How a leader starts and stops a component that has threads or timers of its own.
internal sealed class OrderService(ILeaderElection election, OrderQueue queue) : LeaderBackgroundService(election)
{
    protected override async Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost)
    {
        // A new consumer for each term, because many components cannot be started twice.
        OrderConsumer consumer = queue.CreateConsumer();
        try
        {
            await consumer.StartAsync(lost);
            await Task.Delay(Timeout.Infinite, lost); // Throws when the term ends.
        }
        finally
        {
            // Do not pass "lost" here. It is already cancelled, so the call might not wait for the running jobs.
            await consumer.StopAsync();
        }
    }
}

// Stands for the reader's message queue.
internal sealed class OrderQueue
{
    private volatile OrderConsumer? _consumer;

    public bool IsConsumed => _consumer is { IsRunning: true };

    public OrderConsumer CreateConsumer() => _consumer = new OrderConsumer();
}

internal sealed class OrderConsumer
{
    private volatile bool _isRunning;

    public bool IsRunning => _isRunning;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        _isRunning = true;
        return Task.CompletedTask;
    }

    public Task StopAsync()
    {
        _isRunning = false;
        return Task.CompletedTask;
    }
}
