using Quorum.Managed.Ipc;

namespace Quorum.Managed;

// Reads the events of an election's group, and says when none was left to read. Its loop runs on the renewal thread
// (docs/design.md, "Threads").
// read: gets each event. caughtUp: gets a time before which no event has come that is still unread.
internal sealed class ElectionReader(
    CpgConnection group, TimeProvider time, Action<CpgNotification> read, Action<Moment> caughtUp)
{
    // Ends only by an exception. interval: how often it looks while no event comes.
    public async Task RunAsync(TimeSpan interval, CancellationToken cancellationToken)
    {
        Task arrival = Task.CompletedTask;
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            await RenewalThread.Enter(MonitorClock.IsReal(time));

            // The time is read first: a candidate can join while this process is suspended after the look.
            Moment lookedAt = time.Now();
            if (!TryReadEvent())
            {
                caughtUp(lookedAt);
                arrival = arrival.IsCompleted ? WaitForEventAsync(cancellationToken) : arrival;
                await arrival.WaitAsync(interval, time, cancellationToken)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    // It never fails: the next use of the connection reports the error again.
    private async Task WaitForEventAsync(CancellationToken cancellationToken) =>
        await group.WaitForEventAsync(cancellationToken).AsTask()
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    // False if no event was waiting.
    private bool TryReadEvent()
    {
        try
        {
            if (group.TakeNotification() is not { } notification)
            {
                return false;
            }

            read(notification);
        }
        catch (QuorumException e) when (e is not QuorumConnectionClosedException)
        {
            // Somebody sent a message that is too long to be one of an election.
        }

        return true;
    }
}
