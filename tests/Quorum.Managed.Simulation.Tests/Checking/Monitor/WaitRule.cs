using Quorum.Managed.Protocol;

namespace Quorum.Managed.Simulation.Tests;

// When the wait of a ring ends, by what one connection has shown: the table of docs/lease.md, "The wait".
internal sealed class WaitRule(RuleClock clock)
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private Report? _ring;
    private Report? _previous;

    public Moment? End => _ring?.End;

    // "The monitor reads them once in each ring."
    public bool LacksCounters => _ring is { Readings: [] };

    public void Reported(ulong sequence, NodeList members, NodeListChanged? list, bool? isQuorate)
    {
        if (!(sequence <= _ring?.Sequence))
        {
            (_previous, _ring) = (_ring, new Report(sequence, members, list, clock.Now));
        }

        _ring!.IsExclusive &= isQuorate != false;
    }

    // isCurrent: the reading began after the newest notification. The first one of a ring is the last of that before.
    public void CountersRead(Reading reading, bool isCurrent)
    {
        if (_ring is not null && (isCurrent || !LacksCounters))
        {
            if (LacksCounters && _previous is { Readings: [_, ..] })
            {
                _previous.Add(reading);
                _ring.FollowsDirectly = reading.Counters.OperationalEntered == _previous.First.OperationalEntered + 1;
            }

            _ring.Add(reading);
        }
    }

    public void Confirmed(ConfiguredVotes votes, TimeSpan consensus)
    {
        Report ring = _ring!;
        ring.IsExclusive = votes.IsExclusive(ring.Members);
        bool hasAll = votes.AreAll(ring.Members) && _previous?.Members.All(ring.Members.Contains) != false;
        Moment byReport = ring.At + (hasAll && consensus > Second * 2 ? Second * 2 : consensus);
        Moment end = (_previous, ring.FollowsDirectly ? ring.List : null) switch
        {
            (not { IsExclusive: true, End: not null }, _) => byReport + Second,
            (var before, null or { Joined.Count: > 0, Left.Count: > 0 }) => Moment.Later(before.End, byReport),
            (var before, { Left.Count: 0 }) => before.End.Value,
            (var before, _) => Earlier(
                before.LastTokenBy + consensus + Second, Moment.Later(before.End, before.LeftBy + consensus)),
        };
        ring.End = Earlier(ring.End, end);
    }

    private static Moment Earlier(Moment? one, Moment other) => one < other ? one.Value : other;

    // lostAfter: a token of this age is lost.
    internal readonly record struct Reading(TokenState Counters, Moment By, TimeSpan LostAfter);

    private sealed record Report(ulong Sequence, NodeList Members, NodeListChanged? List, Moment At)
    {
        // Since the statistics were last cleared.
        public List<Reading> Readings { get; } = [];

        public TokenState First => Readings[0].Counters;

        public Moment? End { get; set; }

        public bool IsExclusive { get; set; }

        public bool FollowsDirectly { get; set; }

        public Moment LeftBy => Readings.Find(one =>
            one.Counters with { Received = First.Received, Age = First.Age } != First).By;

        // The daemon has written a new age that is too high, and has then answered again without a token. That says
        // nothing if it has begun another ring than the next one.
        public Moment? LastTokenBy
        {
            get
            {
                Moment? by = null;
                for (int i = 1; i < Readings.Count; i++)
                {
                    (Reading before, TokenState now) = (Readings[i - 1], Readings[i].Counters);
                    TimeSpan age = TimeSpan.FromMilliseconds(before.Counters.Age ?? 0);
                    bool isLost = i > 1 && age > before.LostAfter && Readings[i - 2].Counters is var earlier
                        && earlier.Received == now.Received && earlier.Age != before.Counters.Age;
                    by = now.CommitEntered == First.CommitEntered + 1 ? by
                        : now.CommitEntered != First.CommitEntered || now.Received != before.Counters.Received ? null
                        : isLost && before.Counters.CommitEntered == First.CommitEntered ? before.By - age
                        : by;
                }

                return by;
            }
        }

        public void Add(Reading reading)
        {
            if (Readings is [.., { Counters: var last }]
                && (reading.Counters.Received < last.Received || reading.Counters.GatherEntered < last.GatherEntered))
            {
                Readings.Clear();
            }

            Readings.Add(reading);
        }
    }
}
