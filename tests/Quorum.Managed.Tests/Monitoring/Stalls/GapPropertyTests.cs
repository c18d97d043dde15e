using CsCheck;
using Microsoft.Extensions.Time.Testing;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>The rule after a gap, against a modelled daemon that stood still and does not know the truth.</summary>
public sealed class GapPropertyTests
{
    private static readonly RingId Ring = new(new NodeId(1), 0xd);
    private static readonly RingId Next = new(new NodeId(1), 0x11);
    private static readonly NodeList All = NodeList.Create([new(1), new(2), new(3)]);

    // The daemon stops, wakes, and goes on to say yes until it learns the truth, at the latest after its token and
    // consensus time-outs. Its record of the stall comes up to 90 ms after its first answer. Clients that knew it before
    // and such that connect at any time after the wake must not say quorate before it knows. The client may have stood
    // still as well, and read then what the daemon had told before: a new ring. A reload may have changed the time-outs
    // shortly before. Tokens come all the time: another excluded node has woken too.
    [Test]
    public void Never_quorate_before_the_daemon_knows()
    {
        int asked = 0;
        Gen.Select(Gen.Int[600, 8000], Gen.Int[2200, 30_000], Gen.Int[0, 100], Gen.Int[0, 90], Gen.Int[0, 12_000])
            .Select(
                Gen.Bool,
                Gen.Int[0, 400],
                Gen.Bool,
                Gen.Int[600, 8000],
                (model, isNew, jitter, hasNews, before) => (model, isNew, jitter, hasNews, before))
            .Seeded().Sample(
                sample =>
                {
                    (int token, int stall, int learns, int recorded, int connects) = sample.model;
                    FakeTimeProvider time = new();
                    Client client = new(time) { Token = sample.before };
                    if (!sample.isNew)
                    {
                        client.Connect();
                        client.Ask(default);
                        Assert.That(client.IsQuorate);
                    }

                    client.Late = sample.jitter;
                    Moment before = time.Now();
                    client.Token = token;
                    stall = Math.Max(stall, (int)(token * 2.2));
                    time.Advance(Ms(stall));
                    Moment woke = time.Now();
                    StallRecord record = new(time.GetUtcNow(), Ms(stall));
                    Moment knows = woke + Ms(token * 2.2 * learns / 100);
                    if (sample.isNew)
                    {
                        time.Advance(Ms(connects));
                        client.Connect();
                    }
                    else if (sample.hasNews)
                    {
                        client.Tell(Next, before);
                    }

                    while (time.Now() < knows)
                    {
                        Interlocked.Increment(ref asked);
                        bool isRecorded = (time.Now() - woke) + GapJudge.RecordingTime >= Ms(recorded);
                        client.Received++;
                        client.Ask(isRecorded ? record : default);
                        if (client.IsQuorate && time.Now() < knows)
                        {
                            return false;
                        }

                        time.Advance(Ms(sample.jitter));
                    }

                    return true;
                },
                iter: 5000);
        Assert.That(asked, Is.GreaterThan(10_000));
    }

    private static TimeSpan Ms(double ms) => TimeSpan.FromMilliseconds(ms);

    // An evaluator that is driven as MonitorSession does it.
    private sealed class Client
    {
        private readonly FakeTimeProvider _time;
        private readonly QuorumEvaluator _evaluator;

        public Client(FakeTimeProvider time)
        {
            _time = time;
            _evaluator = new QuorumEvaluator(new QuorumMonitorOptions(), time);
            _evaluator.Started();
        }

        // The token time-out; consensus is 1.2 times as long.
        public int Token { get; set; }

        // Each reading of the record takes so many milliseconds longer than wanted, as on a busy machine.
        public int Late { get; set; }

        public ulong Received { get; set; }

        public bool IsQuorate => _evaluator.Snapshot.IsQuorate;

        public void Connect()
        {
            _evaluator.Connected(_time.Now());
            Tell(Ring, _time.Now());
        }

        public void Tell(RingId ring, Moment sentAfter)
        {
            _evaluator.Notified(new NodeListChanged(ring, All, NodeList.Empty, NodeList.Empty), sentAfter);
            _evaluator.Notified(new QuorumChanged(true, ring, All), sentAfter);
        }

        public void Ask(StallRecord record)
        {
            Moment sentAt = _time.Now();
            ProbePlan plan = _evaluator.Plan;
            TotemTokenReading? token = plan.ReadToken
                ? new TotemTokenReading(new TotemTokenState(Received, 9, 8, 7), false, sentAt)
                : null;
            if (!plan.ReadStalls)
            {
                _evaluator.Answered(true, sentAt, _evaluator.Notifications, token);
                return;
            }

            _evaluator.ConfigurationRead(new DaemonConfiguration(
                new TotemTokenTiming(Ms(Token), Ms(Token * 1.2), default), null));
            _time.Advance(GapJudge.RecordingTime + Ms(Late));
            _evaluator.Answered(
                true, _time.Now(), _evaluator.Notifications, token, new StallReading(record, false, sentAt));
        }
    }
}
