namespace Quorum.Managed.Ipc;

// A request that the daemon answers. For requests without an answer, see Batch.
internal class Exchange : PendingRequest
{
    private Memory<byte> _buffer;
    private int _bufferLength;
    private int _requestLength;
    private int _answerStart;
    private int _answerLength;
    private bool _isSent;

    public override bool IsSent => _isSent;

    // The daemon's answer.
    public ReadOnlyMemory<byte> Answer => _buffer.Slice(_answerStart, _answerLength);

    // Returns the place to write the request to. SetRequest then says how much was written.
    public Span<byte> Prepare(int longestRequest, int longestAnswer)
    {
        _answerStart = longestRequest;
        _bufferLength = longestRequest + longestAnswer;
        return Reserve(longestRequest).Span[..longestRequest];
    }

    public void SetRequest(int length, in RequestLimits limits)
    {
        _requestLength = length;
        Limits = limits;
    }

    public override bool TryStep(RequestChannel channel)
    {
        if (_isSent)
        {
            Span<byte> buffer = _buffer.Span[_answerStart..];
            int length = channel.TryTakeAnswer(buffer);
            _answerLength = length <= buffer.Length ? length : Shorten(buffer, length);
            return length >= 0;
        }

        channel.ThrowIfUnusable();
        ThrowIfGivenUp(channel);
        channel.ThrowIfTooLarge(_requestLength);

        // The answer gets its memory only now. Otherwise each call in a backlog of cmap would hold 32 KB.
        _buffer = Reserve(_bufferLength)[.._bufferLength];
        if (channel.TryClear() && channel.TrySend(_buffer.Span[.._requestLength]))
        {
            _isSent = true;
            Waits = 0;
        }

        return false;
    }

    // Takes the answer to an equal request in place of its own.
    protected void CopyAnswerOf(Exchange answered)
    {
        _buffer = Reserve(_bufferLength)[.._bufferLength];
        _answerLength = answered._answerLength;
        answered.Answer.CopyTo(_buffer[_answerStart..]);
    }

    // Called if an answer is longer than its buffer, which then has the beginning. Returns the length to keep.
    protected virtual int Shorten(Span<byte> buffer, int length) =>
        LongMessage.Shorten(buffer, length, IpcStage.Request);

    public override bool TryReset()
    {
        _buffer = default;
        _isSent = false;
        return base.TryReset();
    }
}
