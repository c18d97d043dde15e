using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>The lease of an election, which excludes other leaders whatever timeouts their nodes have.</summary>
public sealed class BoundedLeaseTests
{
    private const int Bound = 4380;

    [TestCase(1000, true, ExpectedResult = 1100)]
    [TestCase(3650, true, ExpectedResult = 4280)]
    [TestCase(10_000, true, ExpectedResult = 4280)]
    [TestCase(10_000, false, ExpectedResult = 11_900)]
    public int Lease_is_bounded_only_for_an_election(int token, bool isBounded)
    {
        LeaseScene scene = Quorate(token, isBounded);
        scene.Prove(scene.Ring);
        return scene.End - scene.Elapsed;
    }

    [TestCase(1000, true, Bound)]
    [TestCase(1000, false, 1200)]
    [TestCase(3650, true, Bound)]
    [TestCase(10_000, true, 12_000)]
    public void Wait_outlasts_the_bound_and_the_unbounded_lease_of_equal_timeouts(int token, bool isBounded, int wait)
    {
        LeaseScene scene = Quorate(token, isBounded);
        scene.Gather();
        scene.Form();
        scene.Look();
        scene.Tell(LeaseScene.Nodes(1, 2), left: LeaseScene.Nodes(3));
        int passed = scene.PassUntil(snapshot => snapshot is { IsQuorate: true, Members.Count: 2 });
        Assert.That(passed, Is.EqualTo(wait));
    }

    [Test]
    public void Bound_shortens_no_grace_and_no_step([Values(4, 10)] int retransmits)
    {
        // A token timeout of 30 s on 16 nodes is 39.1 s.
        for (int token = 1000; token <= 39_100; token += 25)
        {
            TotemTokenTiming timing = LeaseScene.TimingOf(token, token * 6 / 5, (int)(token / (retransmits + 0.2)));
            Assert.That(LimitOfTerm(timing, isBounded: true), Is.AtLeast(LimitOfTerm(timing, isBounded: false)));
        }

        static TimeSpan LimitOfTerm(TotemTokenTiming timing, bool isBounded)
        {
            SuspendableTimeProvider time = new();
            LeaseTiming lease = new(TimeSpan.FromMilliseconds(LeaseScene.Margin), time, Reserve(isBounded));
            lease.Read(new DaemonConfiguration(timing, null, OnlyTiming: true, time.Now()));
            Assert.That(lease.Refusal, Is.Null);
            return ElectionRule.MinRemaining(lease.MinRemaining);
        }
    }

    [TestCase(4300)]
    [TestCase(12_100)]
    [TestCase(39_100)]
    public void Healthy_lease_keeps_the_longest_grace_and_a_second_for_late_messages(int token)
    {
        LeaseScene scene = Quorate(token, isBounded: true);
        for (int i = 0; i < 500; i++)
        {
            scene.Pass(10);
            Assert.That(scene.End - scene.Elapsed, Is.GreaterThan(3000));
        }
    }

    private static TimeSpan? Reserve(bool isBounded) => isBounded ? ElectionRule.MaxRemaining : null;

    private static LeaseScene Quorate(int token, bool isBounded)
    {
        LeaseScene scene = new(new() { LeaseReserve = Reserve(isBounded) })
        {
            Timing = LeaseScene.TimingOf(token, token * 6 / 5, (int)(token / 4.2)),
        };
        scene.Connect();
        scene.PassUntil(snapshot => snapshot.IsQuorate);
        return scene;
    }
}
