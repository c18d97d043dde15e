namespace Quorum.Managed;

// Sends the pairs of messages of one connection that has joined its group, and reads its events. PairSchedule decides
// when to send, and MessageProof what the messages prove. For one caller at a time. It runs on the renewal thread
// (docs/design.md, "Threads").
internal sealed class PairSender(CpgConnection connection, TimeProvider time)
{
    private readonly MessageProof _proof = new(connection.Self!.Value);
    private PairSchedule _schedule = new(time);
    private Task _arrival = Task.CompletedTask;
    private bool _hadStranger;

    // Begins a pair if one is due, or takes one event, or waits for either. Returns a proof if one was completed.
    // intervalChanged ends the wait.
    public async ValueTask<RingProof?> StepAsync(
        TimeSpan interval, Task intervalChanged, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        TimeSpan pause = _schedule.UntilNextPair(interval);
        if (pause <= TimeSpan.Zero)
        {
            await BeginPairAsync(cancellationToken).ConfigureAwait(false);
            return null;
        }

        if (connection.TakeNotification() is { } notification)
        {
            return await TakeAsync(notification, cancellationToken).ConfigureAwait(false);
        }

        _arrival = _arrival.IsCompleted ? WaitForEventAsync() : _arrival;
        Task woken = Task.WhenAny(_arrival, intervalChanged);
        await woken.WaitAsync(pause, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return null;
    }

    private ValueTask BeginPairAsync(CancellationToken cancellationToken)
    {
        // The connection's rings are small. A stranger's message that does not fit holds up all later events forever.
        if (_schedule.IsSilent && _hadStranger)
        {
            throw new IOException("Another process has joined the lease's group, and a message has not come back.");
        }

        _schedule.PairBegins();
        return SendAsync(_proof.BeginPair(time.Now()), cancellationToken);
    }

    private async ValueTask<RingProof?> TakeAsync(CpgNotification notification, CancellationToken cancellationToken)
    {
        _hadStranger |= notification is CpgGroupChanged { Members.Count: > 1 };
        switch (_proof.Take(notification))
        {
            case ProofStep.NewRing:
                _schedule = new PairSchedule(time);
                return null;
            case ProofStep.SendSecond:
                _schedule.MessageCameBack();
                await SendAsync(_proof.ContinuePair(), cancellationToken).ConfigureAwait(false);
                return null;
            case ProofStep.Proved:
                _schedule.MessageCameBack();
                return _proof.Newest;
            default:
                return null;
        }
    }

    private async ValueTask SendAsync(byte[] message, CancellationToken cancellationToken)
    {
        await connection.SendAsync(message, cancellationToken).ConfigureAwait(false);
        _schedule.MessageSent();
    }

    // Disposing the connection ends the wait. It never fails: the next use of the connection reports the error again.
    private async Task WaitForEventAsync() =>
        await connection.WaitForEventAsync(CancellationToken.None).AsTask()
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
