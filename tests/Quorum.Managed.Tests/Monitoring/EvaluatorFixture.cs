using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>The fail-safe rule without a monitor, step by step, on a clock that only the test moves.</summary>
public abstract class EvaluatorFixture
{
    private protected static readonly RingId A = new(new NodeId(1), 0xd);
    private protected static readonly RingId B = new(new NodeId(3), 0x11);
    private protected static readonly RingId C = new(new NodeId(1), 0x15);
    private protected static readonly NodeList All = Nodes(1, 2, 3);
    private protected static readonly NodeList Third = Nodes(3);
    private protected static readonly QuorumMonitorOptions Options = new()
    {
        MaxStaleness = TimeSpan.FromSeconds(2),
        RecoverySettleTime = TimeSpan.FromSeconds(5),
    };

    private protected SuspendableTimeProvider Time { get; private set; } = null!;

    private protected QuorumEvaluator Evaluator { get; private set; } = null!;

    private protected QuorumSnapshot Now => Evaluator.Snapshot;

    [SetUp]
    public void CreateEvaluator()
    {
        Time = new SuspendableTimeProvider();
        Evaluator = new QuorumEvaluator(Options, Time);
        Evaluator.Started();
    }

    private protected static NodeList Nodes(params uint[] ids) =>
        NodeList.Create([.. ids.Select(id => new NodeId(id))]);

    private protected void MakeQuorate()
    {
        Evaluator.Connected(Time.Now());
        Notify(A, All, true);
        Answer(true);
    }

    private protected void Notify(RingId ring, NodeList members, bool quorate)
    {
        Evaluator.Notified(new NodeListChanged(ring, members, NodeList.Empty, NodeList.Empty), Time.Now());
        Evaluator.Notified(new QuorumChanged(quorate, ring, members), Time.Now());
    }

    private protected void Answer(bool quorate) =>
        Evaluator.Answered(quorate, Time.Now(), Evaluator.Notifications);

    private protected void Expect(QuorumState state, QuorumUnknownReason reason) =>
        Assert.That((Now.State, Now.UnknownReason), Is.EqualTo((state, reason)));
}
