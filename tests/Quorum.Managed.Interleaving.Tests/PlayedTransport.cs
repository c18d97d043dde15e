using System.Runtime.InteropServices;

namespace Quorum.Managed.Ipc.Interleavings;

// A transport and its daemon. A message is one byte; the response repeats the request.
internal sealed class PlayedTransport : IpcTransport
{
    private readonly Queue<byte> _requests = new();
    private readonly Queue<byte> _responses = new();
    private bool _isAnswering;
    private bool _closed;

    // Whether callers can be held up, as on a busy machine, for longer than the daemon ever needs for an answer.
    public bool HoldsCallersUp { get; init; }

    // All requests so far, in the order in which they were sent.
    public List<byte> Sent { get; } = [];

    public int Answered { get; private set; }

    public override SafeHandle PollHandle => throw new NotSupportedException();

    // The daemon: answers in order, at once or after some milliseconds, while there are callers.
    public void Answer(Func<bool> callers)
    {
        while (Schedule.Until(() => _requests.Count > 0 || !callers()) && callers())
        {
            PauseSometimes();
            byte request = _requests.Dequeue();
            _isAnswering = true;
            PauseSometimes();
            Schedule.Point();
            _responses.Enqueue(request);
            Answered++;
            _isAnswering = false;
        }
    }

    public override bool HasTakenRequests
    {
        get
        {
            HoldUpSometimes();
            return _requests.Count == 0;
        }
    }

    public override bool TrySend(ReadOnlySpan<byte> request)
    {
        ObjectDisposedException.ThrowIf(_closed, this);
        Expect.That(_requests.Count + _responses.Count == 0 && !_isAnswering, "two requests are in flight");
        byte first = request[0];
        Schedule.Point();
        Sent.Add(first);
        _requests.Enqueue(first);
        return true;
    }

    public override int TryReceive(Span<byte> response)
    {
        HoldUpSometimes();
        Schedule.Point();
        ObjectDisposedException.ThrowIf(_closed, this);
        if (!_responses.TryDequeue(out byte value))
        {
            return -1;
        }

        if (!response.IsEmpty)
        {
            response[0] = value;
        }

        return 1;
    }

    public override void WaitForResponse(TimeSpan time) =>
        _ = Schedule.Until(() => _responses.Count > 0 || _closed, Stopwatch.After(time));

    public override void SpinForResponse() => Schedule.Point();

    public override int TryReceiveEvent(Span<byte> message) => -1;

    public override bool WaitForEvent(TimeSpan time, SafeHandle? other) => throw new NotSupportedException();

    public override ValueTask WaitForEventAsync(CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public override void ThrowIfGone(IpcStage stage) => Schedule.Point();

    public override void Break()
    {
    }

    public override void Close() => _closed = true;

    private static void PauseSometimes()
    {
        if (Schedule.Next(3) == 0)
        {
            Pause(TimeSpan.FromMilliseconds(1 + Schedule.Next(8)));
        }
    }

    private static void Pause(TimeSpan time) => _ = Schedule.Until(static () => false, Stopwatch.After(time));

    private void HoldUpSometimes()
    {
        if (HoldsCallersUp && Schedule.Next(4) == 0)
        {
            Pause(TimeSpan.FromSeconds(2));
        }
    }
}
