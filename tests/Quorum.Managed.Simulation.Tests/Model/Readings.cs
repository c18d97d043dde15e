namespace Quorum.Managed.Simulation.Tests;

// When a monitor has read what from its daemon. The checker holds each yes against the readings that it must rest on.
internal sealed class Readings
{
    // A shorter silence is no gap.
    private static readonly TimeSpan Gap = TimeSpan.FromSeconds(0.8);

    private (Moment AskedAt, Moment AnsweredAt)? _question;
    private (ulong Tokens, Moment At)? _counter;

    // When the question was sent whose answer ended the last gap.
    public Moment? GapEndedBy { get; private set; }

    // The last reading of the record of stalls, and the question before it.
    public (Moment AskedAt, Moment AnsweredAt, Moment ReadAt)? Record { get; private set; }

    // The earlier of the last two readings between which the counter of tokens has grown.
    public Moment? TokenAfter { get; private set; }

    public Moment? TimingAt { get; set; }

    public Moment? VotesAt { get; set; }

    public bool KnowsTiming { get; set; }

    // Whether a reading of the whole configuration has ever had no votes.
    public bool HadNoVotes { get; set; }

    public void NoteAnswer(Moment askedAt)
    {
        GapEndedBy = !(Scheduler.Now - _question?.AskedAt < Gap) ? askedAt : GapEndedBy;
        _question = (askedAt, Scheduler.Now);
    }

    public void NoteRecord() => Record = _question is var (asked, answered) ? (asked, answered, Scheduler.Now) : Record;

    public void NoteTokens(ulong tokens)
    {
        TokenAfter = _counter?.Tokens < tokens ? _counter.Value.At : TokenAfter;
        _counter = (tokens, Scheduler.Now);
    }
}
