using Quorum.Managed.Ipc;

namespace Quorum.Managed;

// Reads the events of an election's group, and says when none was left to read. Its loop runs on the renewal thread
// (docs/design.md, "Threads").
// read: gets each event. caughtUp: gets a time such that all events which came before it have been read.
internal sealed class ElectionReader(
    CpgConnection group, TimeProvider time, Action<CpgNotification> read, Action<Moment> caughtUp)
{
    // Reads events until it throws. interval: how often it checks, and calls caughtUp, while no event comes.
    public async Task RunAsync(TimeSpan interval, CancellationToken cancellationToken)
    {
        Task arrival = Task.CompletedTask;
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            await RenewalThread.Enter(MonitorClock.IsReal(time));

            // The time is read before the check for events. If this process is suspended after the check, a candidate
            // can join meanwhile, and a later time would hide that its event is unread.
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

    // Waits for an event, and never throws: the next use of the connection reports the error again.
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
