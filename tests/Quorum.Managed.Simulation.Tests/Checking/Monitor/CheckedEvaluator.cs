using Quorum.Managed.Protocol;

namespace Quorum.Managed.Simulation.Tests;

// The build puts this type between MonitorCore and its evaluator (Planted/seams.txt). It shows each piece of news to
// the checker's own statement of the rule, and compares the two. Most steps of the rule are second safeguards, or
// matter only when several faults meet. Here a broken one shows as soon as it decides otherwise.
internal sealed class CheckedEvaluator
{
    private readonly QuorumMonitorOptions _options;
    private readonly QuorumEvaluator _evaluator;
    private readonly UserProcess _process = (UserProcess)Scheduler.Current!;
    private readonly RuleClock _clock;
    private readonly MonitorRule _rule;
    private readonly Pace _pace;

    public CheckedEvaluator(QuorumMonitorOptions options, TimeProvider time)
    {
        (_options, _evaluator, _clock) = (options, new(options, time), new(_process.Machine));
        (_rule, _pace) = (new(options, _clock), new(_process, options, _clock));
    }

    public QuorumSnapshot Snapshot => _evaluator.Snapshot;

    public MonitorFacts Facts => _evaluator.Facts;

    public ProbePlan Plan => _evaluator.Plan;

    public bool IsOver(QuorumSnapshot snapshot) => _evaluator.IsOver(snapshot);

    public void Started()
    {
        _evaluator.Started();
        Checker.Require(
            Snapshot.UnknownReason != QuorumUnknownReason.NotStarted, $"{_process} says that it has not started");
    }

    public void Stopped() => Take(_evaluator.Stopped, _rule.Disconnected);

    // The state is Starting until the first news, whatever came before.
    public void Connected(Moment startedAt, Exception? noProvider)
    {
        _clock.Take(() => _evaluator.Connected(startedAt, noProvider));
        _rule.Connected(startedAt, hasProvider: noProvider is null);
        _pace.Connected(startedAt);
        QuorumUnknownReason due =
            noProvider is null ? QuorumUnknownReason.Starting : QuorumUnknownReason.NoQuorumProvider;
        Checker.Require(
            Snapshot.UnknownReason == QuorumUnknownReason.Stopped
                || (Snapshot.UnknownReason == due && Snapshot.Error == noProvider),
            $"{_process} has connected, and is {Snapshot}");
    }

    public void Disconnected(Exception error)
    {
        Take(() => _evaluator.Disconnected(error), _rule.Disconnected);
        _pace.Disconnected();
        Checker.Require(error is QuorumException or ObjectDisposedException, $"{_process} is disconnected by {error}");
        if (RequestTimeouts.IsTimeout(error))
        {
            _rule.Silent();
        }
    }

    public void Suspect()
    {
        Take(_evaluator.Suspect, _rule.Silent);
        _pace.HasOverslept();
    }

    public void Notified(QuorumNotification news, Moment sentAfter)
    {
        Take(() => _evaluator.Notified(news, sentAfter), () => _rule.Notified(news, sentAfter));
        _pace.Notified(sentAfter);
    }

    public void Answered(bool isYes, Moment sentAt, int notifications, TokenReading? token, StallReading? stall)
    {
        MonitorFacts facts = Take(
            () => _evaluator.Answered(isYes, sentAt, notifications, token, stall),
            () => _rule.Answered(isYes, sentAt, notifications, token, stall));
        _pace.Answered(isYes, sentAt, stall, facts.Plan);
        _clock.Require(
            token?.Error is null || _options.Assurance != QuorumAssurance.Leased || Snapshot.Error is not null
                || Snapshot.UnknownReason is QuorumUnknownReason.Stale or QuorumUnknownReason.Stopped,
            $"{_process} does not say that it cannot read the counters");
    }

    public void NotAnswered(Exception error)
    {
        Take(() => _evaluator.NotAnswered(error), RequestTimeouts.IsTimeout(error) ? _rule.Silent : null);
        _pace.NotAnswered();
        Checker.Require(
            Snapshot is { Error: not null } or { UnknownReason: QuorumUnknownReason.Stopped },
            $"{_process} does not say that corosync has not answered");
    }

    public void ProofRead(ProofResult result) =>
        Take(() => _evaluator.ProofRead(result), () => _rule.ProofRead(result));

    public void ConfigurationRead(DaemonConfiguration read) =>
        Take(() => _evaluator.ConfigurationRead(read), () => _rule.ConfigurationRead(read));

    public void ServiceRead(ServiceReading reading) => Take(() => _evaluator.ServiceRead(reading), null);

    public void Expire()
    {
        QuorumSnapshot last = Snapshot;
        Take(_evaluator.Expire, null);
        _pace.Expired(last, Snapshot);
    }

    private MonitorFacts Take(Action toEvaluator, Action? toRule)
    {
        (QuorumSnapshot last, MonitorFacts facts) = (Snapshot, default);
        _clock.Take(() =>
        {
            toEvaluator();
            facts = _evaluator.Facts;
        });
        if (last.UnknownReason != QuorumUnknownReason.Stopped)
        {
            _pace.CheckEnd(last);
            toRule?.Invoke();
            _rule.Check(Snapshot, last, facts);
        }

        return facts;
    }
}
