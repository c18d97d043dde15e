using Quorum.Managed.Protocol;

namespace Quorum.Managed.Simulation.Tests;

// What one monitor has to say, by what it has read: docs/design.md, "The rule".
internal sealed class MonitorRule(QuorumMonitorOptions options, RuleClock clock)
{
    private readonly GapRule _gap = new(options, clock);
    private readonly LeaseRule? _lease =
        options.Assurance == QuorumAssurance.Leased ? new(options.LeaseMargin, clock) : null;

    private Link? _link;
    private ConfiguredVotes? _votes;
    private int _notifications;

    // A timeout, an answer that came too late, or a pause of the monitor itself.
    private bool _wasSilent;

    public void Connected(Moment startedAt, bool hasProvider)
    {
        _link = new Link(hasProvider) { Asked = (startedAt, BootTime) };
        _gap.Connected(BootTime);
        _lease?.Connected();
    }

    public void Disconnected() => _link = null;

    public void Silent() => _wasSilent = true;

    public void Notified(QuorumNotification news, Moment sentAfter)
    {
        Link link = _link!;
        _notifications++;
        _lease?.Notified();
        if (news is NodeListChanged list)
        {
            link.HasLost = (link.IsListNewer && link.HasLost) || list.Left.Count > 0;
            (link.List, link.ListedAfter) = (list, link.Quorum is null ? null : sentAfter);
            _lease?.Wait.Reported(list.RingId.Sequence, list.Members, list, null);
            return;
        }

        ReportedQuorum quorum =
            news is QuorumChanged v1 ? ReportedQuorum.Of(v1) : ReportedQuorum.Of((QuorumChangedV0)news);
        (link.Quorum, link.Answer, link.KnowsVotes) = (quorum, null, false);
        link.RingAfter = link.IsListNewer ? link.RingAfter : link.ListedAfter;
        _lease?.Wait.Reported(quorum.RingSequence, quorum.Members, null, quorum.Quorate);
    }

    // "An answer is as old as its question, and counts only after all notifications that came before it were read."
    public void Answered(bool isYes, Moment sentAt, int notifications, TokenReading? token, StallReading? stall)
    {
        Link link = _link!;
        if (clock.HasPassed(sentAt + options.MaxStaleness))
        {
            Silent();
            return;
        }

        if (_wasSilent || clock.HasPassed(link.Asked.At + _gap.LongestSilence))
        {
            _gap.Silent(link.Asked.At, link.Asked.BootTime);
        }

        bool isCurrent = notifications == _notifications;
        bool isConfirmed = isYes && isCurrent && link is { Quorum.Quorate: true, IsListNewer: false };
        (link.Asked, link.Answer, _wasSilent) = ((sentAt, BootTime), isYes && !isCurrent ? link.Answer : isYes, false);
        _gap.Answered(isConfirmed, link.RingAfter, stall, token?.State);
        if (token is { } reading)
        {
            _lease?.CountersRead(reading, isCurrent);
        }

        _lease?.Confirmed(isConfirmed ? _votes : null);
    }

    public void ProofRead(ProofResult result) => _lease?.ProofRead(result);

    public void ConfigurationRead(DaemonConfiguration read)
    {
        _votes = read.OnlyTiming ? _votes : read.Votes;
        _link?.KnowsVotes |= !read.OnlyTiming;
        _gap.TimingRead(read.Timing);
        _lease?.ConfigurationRead(read);
    }

    // last: the snapshot before the newest piece of news.
    public void Check(QuorumSnapshot now, QuorumSnapshot last, MonitorFacts facts)
    {
        if (_link is not { } link)
        {
            return;
        }

        Word due = Judge(link, last);
        clock.Require(Word.Of(now) == due, $"{Scheduler.Current} says {Word.Of(now)}, and by the rule it is {due}");
        clock.Require(
            !now.IsQuorate || now.LeaseEnd == _lease?.End?.Ticks * TimeSpan.NanosecondsPerTick,
            $"the lease of {Scheduler.Current} does not end the consensus timeout less the margin after its proof");
        clock.Require(
            !now.IsQuorate || _lease is not null
                || now.Basis == (_gap.IsOpen || due.IsChanging ? last.Basis : _gap.Basis),
            $"the yes of {Scheduler.Current} does not rest on {now.Basis}");
        clock.Require(
            (facts.Answer, facts.Newest?.Sequence)
                == (link.Answer, link.List?.RingId.Sequence ?? link.Quorum?.RingSequence),
            $"{Scheduler.Current} has lost corosync's last answer, or its newest ring");
        clock.Require(
            link.KnowsVotes ? _lease is not null || !facts.Plan.ReadConfiguration : facts.Plan.ReadConfiguration,
            $"{Scheduler.Current} does not read the votes just after connecting and after a notification");
        _gap.CheckPlan(facts.Plan);
        _lease?.CheckPlan(facts);
    }

    private DateTimeOffset BootTime => clock.WallClock - (clock.Now - default(Moment));

    private Word Judge(Link link, QuorumSnapshot last)
    {
        Word kept = Word.Of(last);
        _wasSilent |= link.HasProvider && clock.HasPassed(link.Asked.At + options.MaxStaleness);
        if (!link.HasProvider || _wasSilent || link.Quorum is not { } quorum)
        {
            return !link.HasProvider ? kept.Unknown(QuorumUnknownReason.NoQuorumProvider, isChanging: false)
                : _wasSilent ? kept.Unknown(QuorumUnknownReason.Stale, isChanging: false)
                : kept.Unknown(QuorumUnknownReason.Starting, link.IsListNewer);
        }

        Word yes = new(QuorumState.Quorate, default, IsChanging: false, quorum.RingSequence, link.Asked.At);
        bool mayStay = last.State != QuorumState.Unknown && !clock.HasPassed(last.ConfirmedAt + options.MaxStaleness);
        if (!quorum.Quorate || link.Answer == false)
        {
            // "A no counts at once."
            bool isAgreed = !quorum.Quorate && link is { IsListNewer: false, Answer: not true };
            return yes with { State = QuorumState.Inquorate, IsChanging = !isAgreed };
        }

        if (link.Answer is null || link.IsListNewer)
        {
            QuorumUnknownReason? reason =
                link is { IsListNewer: true, HasLost: true } && _votes?.HasDevice == true
                    ? QuorumUnknownReason.AwaitingDevice
                : last.UnknownReason == QuorumUnknownReason.Settling ? QuorumUnknownReason.Settling
                : last.State == QuorumState.Unknown ? QuorumUnknownReason.Starting
                : last.IsQuorate && _lease is { Runs: false } ? _lease.ReasonForNone
                : mayStay ? null
                : QuorumUnknownReason.Stale;
            return reason is { } why ? kept.Unknown(why, isChanging: true) : kept with { IsChanging = true };
        }

        return !_gap.IsOpen ? JudgeLease(link, quorum, yes, kept)
            : last.IsQuorate && mayStay && !_gap.HasDoubt ? kept with { IsChanging = kept.Ring != yes.Ring }
            : yes.Unknown(QuorumUnknownReason.Settling, isChanging: false);
    }

    private Word JudgeLease(Link link, ReportedQuorum quorum, Word yes, Word kept)
    {
        if (_lease is null)
        {
            return yes;
        }

        bool? isExclusive = _votes?.IsExclusive(quorum.Members);
        if (isExclusive == true)
        {
            _lease.IsExclusive(quorum.RingSequence);
        }

        QuorumUnknownReason? reason = isExclusive == false ? QuorumUnknownReason.NotExclusive
            : isExclusive is null && link.KnowsVotes ? QuorumUnknownReason.LeaseUnavailable
            : isExclusive is null || !_lease.Runs ? _lease.ReasonForNone
            : null;

        // "A node that still has its yes keeps it meanwhile, with the old members."
        return reason is { } why ? yes.Unknown(why, isChanging: false)
            : clock.HasPassed(_lease.Wait.End) ? yes
            : kept.State == QuorumState.Quorate ? kept with { IsChanging = true, AskedAt = yes.AskedAt }
            : yes.Unknown(QuorumUnknownReason.Settling, isChanging: false);
    }

    // The part of a snapshot that the rule decides.
    private readonly record struct Word(
        QuorumState State, QuorumUnknownReason Reason, bool IsChanging, ulong? Ring, Moment AskedAt)
    {
        public static Word Of(QuorumSnapshot one) =>
            new(one.State, one.UnknownReason, one.IsChanging, one.RingSequence, one.ConfirmedAt);

        public Word Unknown(QuorumUnknownReason reason, bool isChanging) =>
            this with { State = QuorumState.Unknown, Reason = reason, IsChanging = isChanging };

        public override string ToString() =>
            $"{State} ({Reason}{(IsChanging ? ", changing" : "")}, ring {Ring}, asked at {AskedAt.Ticks})";
    }

    // What one connection has shown.
    private sealed record Link(bool HasProvider)
    {
        public NodeListChanged? List { get; set; }

        public ReportedQuorum? Quorum { get; set; }

        public bool IsListNewer => List is not null && !(List.RingId.Sequence <= Quorum?.RingSequence);

        // By a node list that is newer.
        public bool HasLost { get; set; }

        // The newest node list was sent after this time, and that of the quorum notification's ring. Null for the
        // first ring.
        public Moment? ListedAfter { get; set; }

        public Moment? RingAfter { get; set; }

        // These two since the newest quorum notification.
        public bool? Answer { get; set; }

        public bool KnowsVotes { get; set; }

        // The last question that was answered in time, or the attempt to connect.
        public (Moment At, DateTimeOffset BootTime) Asked { get; set; }
    }
}
