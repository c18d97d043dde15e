using Quorum.Managed.Protocol;

namespace Quorum.Managed.Tests;

/// <summary>The lease and a new ring: what the ring proves, and whose leases it waits for.</summary>
public sealed class LeaseRingTests
{
    [Test]
    public void A_new_ring_of_all_nodes_gives_a_lease_with_its_first_proof()
    {
        LeaseScene scene = LeaseScene.Quorately();
        scene.PassUntil(snapshot => !snapshot.IsQuorate, hasToken: false);
        NextRing(scene);
        scene.Tell(LeaseScene.All);
        Assert.That(scene.Now.IsQuorate, Is.False);
        scene.Prove(scene.Ring);
        Assert.That(scene.End - scene.Elapsed, Is.EqualTo(LeaseScene.Lease));
    }

    [Test]
    public void A_ring_without_a_node_is_reported_when_that_nodes_lease_must_be_over()
    {
        LeaseScene scene = LeaseScene.Quorately();
        scene.PassUntil(_ => scene.Evaluator.Plan.ReadToken, hasToken: false);
        scene.Gather();
        scene.Look();
        int left = scene.Elapsed;
        scene.Pass(100, hasToken: false);
        scene.Form();
        scene.Tell(LeaseScene.Nodes(1, 2), left: LeaseScene.Nodes(3));
        Assert.That((scene.Now.IsQuorate, scene.Now.IsChanging), Is.EqualTo((true, true)), "it keeps its own yes");
        Assert.That(scene.Now.Members, Is.EqualTo(LeaseScene.All));
        scene.PassUntil(snapshot => snapshot.Members.Count == 2 && snapshot.IsQuorate);
        Assert.That(scene.Elapsed - left, Is.InRange(LeaseScene.Consensus, LeaseScene.Consensus + 66));
        Assert.That(scene.Now.Left, Is.EqualTo(LeaseScene.Nodes(3)));
        Assert.That(scene.Now.IsChanging, Is.False);
    }

    [Test]
    public void A_ring_whose_counters_cannot_be_read_waits_for_the_node_that_it_excludes()
    {
        LeaseScene scene = LeaseScene.Quorately();
        scene.IsSlow = true;
        scene.Gather();
        scene.Form();
        scene.Tell(LeaseScene.Nodes(1, 2), left: LeaseScene.Nodes(3));
        Assert.That((scene.Now.Members, scene.Now.IsChanging), Is.EqualTo((LeaseScene.All, true)));
        Assert.That(
            scene.PassUntil(snapshot => snapshot.Members.Count == 2 && snapshot.IsQuorate),
            Is.EqualTo(LeaseScene.Consensus));
    }

    // The daemon says yes, and cmap does not answer. The lease of the ring before still runs.
    [Test]
    public void A_ring_whose_timeouts_cannot_be_read_does_not_say_that_the_missing_node_is_excluded()
    {
        LeaseScene scene = LeaseScene.Quorately();
        (RingId next, NodeList two) = (scene.Ring with { Sequence = scene.Ring.Sequence + 4 }, LeaseScene.Nodes(1, 2));
        scene.Evaluator.Notified(new NodeListChanged(next, two, default, LeaseScene.Nodes(3)), scene.Time.Now());
        scene.Evaluator.Notified(new QuorumChanged(true, next, two), scene.Time.Now());

        for (int second = 0; second < 10; second++)
        {
            scene.Evaluator.ProofRead(new ProofResult(new RingProof(next, scene.Time.Now()), null));
            scene.Evaluator.Answered(true, scene.Time.Now(), scene.Evaluator.Notifications);
            Assert.That((scene.Now.IsQuorate, scene.Now.Members), Is.EqualTo((true, LeaseScene.All)));
            scene.Time.Advance(TimeSpan.FromSeconds(1));
        }
    }

    // Compared with the next reading, they would seem to show that this node has already left the new ring.
    [Test]
    public void Counters_that_were_read_before_a_ring_was_reported_do_not_shorten_the_wait_of_the_next()
    {
        LeaseScene scene = LeaseScene.Quorately();
        (int before, TotemTokenState old) = (scene.Evaluator.Notifications, scene.State);
        scene.Gather();
        scene.Form();
        scene.IsSlow = true;
        scene.Tell(LeaseScene.All);
        scene.IsSlow = false;
        Answer(before, old);
        Answer(scene.Evaluator.Notifications, scene.State);
        scene.Pass(10_000);

        scene.Tell(LeaseScene.Nodes(1, 2), left: LeaseScene.Nodes(3));

        Assert.That(
            scene.PassUntil(snapshot => snapshot.Members.Count == 2 && snapshot.IsQuorate),
            Is.EqualTo(LeaseScene.Consensus));

        void Answer(int notifications, TotemTokenState counters) => scene.Evaluator.Answered(
            true, scene.Time.Now(), notifications, new TotemTokenReading(counters, false, scene.Time.Now()));
    }

    [Test]
    public void A_node_that_was_removed_from_the_list_is_waited_for()
    {
        LeaseScene scene = LeaseScene.Quorately();
        scene.IsSlow = true;
        scene.Votes = LeaseScene.VotesOf((1, 1), (2, 1));
        scene.Tell(LeaseScene.Nodes(1, 2), left: LeaseScene.Nodes(3));
        Assert.That(
            scene.PassUntil(snapshot => snapshot.Members.Count == 2 && snapshot.IsQuorate),
            Is.EqualTo(LeaseScene.Consensus));
    }

    [Test]
    public void A_ring_that_only_adds_a_node_keeps_the_wait_of_the_ring_before()
    {
        LeaseScene scene = LeaseScene.Quorately();
        NextRing(scene);
        scene.Tell(LeaseScene.Nodes(1, 2), left: LeaseScene.Nodes(3));
        scene.Pass(1000);
        NextRing(scene);
        scene.Tell(LeaseScene.Nodes(1, 2, 4), joined: LeaseScene.Nodes(4));
        Assert.That(scene.PassUntil(snapshot => !snapshot.IsChanging), Is.EqualTo(LeaseScene.Consensus - 1000));
    }

    // Nodes 1 and 2 had the majority meanwhile, so node 2 can still have a lease.
    [Test]
    public void A_node_that_was_quorate_without_the_majority_waits_when_another_joins_it()
    {
        LeaseScene scene = new() { Votes = LeaseScene.VotesOf((1, 1), (2, 1), (3, 1)) };
        scene.Evaluator.Connected(scene.Time.Now());
        scene.Tell(LeaseScene.Nodes(3));
        scene.Pass(10_000);
        scene.Gather();
        scene.Form();
        scene.Tell(LeaseScene.Nodes(1, 3), joined: LeaseScene.Nodes(1));

        Assert.That(
            scene.PassUntil(snapshot => snapshot.IsQuorate),
            Is.InRange(LeaseScene.Consensus + 1000, LeaseScene.Consensus + 1066));
    }

    // The statistics are cleared twice. The second time hides a ring, whose tokens bring the counter back up.
    [Test]
    public void A_ring_that_cleared_statistics_have_hidden_does_not_shorten_the_wait_of_the_next()
    {
        LeaseScene scene = LeaseScene.Quorately();
        scene.State = new TotemTokenState(0, 0, 0, 0);
        scene.Pass(10_000);
        scene.Gather();
        scene.Pass(500, hasToken: false);
        scene.State = scene.State with { GatherEntered = 0 };
        scene.Tell(LeaseScene.All);
        scene.Pass(300);
        scene.Gather();
        scene.Form();
        scene.Tell(LeaseScene.Nodes(1, 2), left: LeaseScene.Nodes(3));

        Assert.That(
            scene.PassUntil(snapshot => snapshot.Members.Count == 2 && snapshot.IsQuorate),
            Is.GreaterThanOrEqualTo(LeaseScene.Consensus));
    }

    [Test]
    public void A_ring_that_took_consensus_to_form_is_reported_at_once()
    {
        LeaseScene scene = LeaseScene.Quorately();
        scene.Pass(LeaseScene.Token, hasToken: false);
        scene.Gather();
        scene.Pass(LeaseScene.Consensus + LeaseScene.ReadingInterval, hasToken: false);
        scene.Form();
        scene.Tell(LeaseScene.Nodes(1, 2), left: LeaseScene.Nodes(3));
        scene.Prove(scene.Ring);
        Assert.That((scene.Now.IsQuorate, scene.Now.Members.Count), Is.EqualTo((true, 2)), $"{scene.Now}");
    }

    [Test]
    public void A_monitor_that_connects_while_a_ring_is_formed_waits_from_the_report_of_that_ring()
    {
        LeaseScene scene = new();
        scene.Gather();
        scene.Connect();
        scene.Pass(LeaseScene.Consensus - 500, hasToken: false);
        scene.Form();
        scene.Tell(LeaseScene.Nodes(1, 2), left: LeaseScene.Nodes(3));
        Assert.That(scene.PassUntil(snapshot => snapshot.IsQuorate), Is.EqualTo(LeaseScene.Consensus));
    }

    // The counters are read one after the other, so the clearing can fall between any two of them.
    [Test]
    public void Statistics_that_are_cleared_within_a_reading_do_not_show_that_the_ring_was_left([Range(0, 3)] int read)
    {
        LeaseScene scene = LeaseScene.Quorately();
        scene.State = new TotemTokenState(0, 1, 1, 1);
        scene.Pass(2000, hasToken: false);
        scene.State = new TotemTokenState(0, read > 1 ? 1UL : 0, read > 2 ? 1UL : 0, 0);
        scene.Look();
        scene.State = default;
        scene.IsSlow = true;
        scene.Pass(20_000);
        scene.State = new TotemTokenState(100, 2, 2, 2);
        scene.IsSlow = false;
        scene.Tell(LeaseScene.Nodes(1, 2), left: LeaseScene.Nodes(3));
        Assert.That(scene.PassUntil(snapshot => snapshot.Members.Count == 2), Is.EqualTo(LeaseScene.Consensus));
    }

    // The node that comes may have left somebody behind who has a lease of the ring that both were in.
    [Test]
    public void A_ring_that_nodes_leave_and_join_waits_from_its_forming()
    {
        LeaseScene scene = LeaseScene.Quorately();
        scene.Gather();
        scene.Pass(LeaseScene.Consensus + LeaseScene.Token, hasToken: false);
        scene.Form();
        scene.Tell(LeaseScene.Nodes(1, 2), joined: LeaseScene.Nodes(2), left: LeaseScene.Nodes(2, 3));
        Assert.That(scene.Now.IsQuorate, Is.False);
        int passed = scene.PassUntil(snapshot => snapshot.IsQuorate);
        Assert.That(passed, Is.InRange(LeaseScene.Consensus - 22, LeaseScene.Consensus + 66));
    }

    [Test]
    public void A_node_that_was_not_quorate_waits_from_the_forming_of_its_ring()
    {
        LeaseScene scene = LeaseScene.Quorately();
        NextRing(scene);
        scene.Tell(LeaseScene.Nodes(1), quorate: false, left: LeaseScene.Nodes(2, 3));
        scene.Pass(10_000);
        NextRing(scene);
        scene.Tell(LeaseScene.Nodes(1, 2), joined: LeaseScene.Nodes(2));
        int passed = scene.PassUntil(snapshot => snapshot.IsQuorate);
        Assert.That(passed, Is.InRange(LeaseScene.Consensus + 978, LeaseScene.Consensus + 1066));
    }

    [Test]
    public void A_ring_that_was_formed_between_two_reported_ones_makes_the_next_wait_from_its_forming()
    {
        LeaseScene scene = LeaseScene.Quorately();
        scene.Gather();
        scene.Pass(LeaseScene.Consensus + LeaseScene.Token, hasToken: false);
        scene.FormUnreported();
        scene.Pass(100, hasToken: false);
        NextRing(scene);
        scene.Tell(LeaseScene.Nodes(1, 2), left: LeaseScene.Nodes(3));
        Assert.That(scene.Now.Members.Count == 2 && scene.Now.IsQuorate, Is.False);
        int passed = scene.PassUntil(snapshot => snapshot is { IsQuorate: true, Members.Count: 2 });
        Assert.That(passed, Is.GreaterThan(LeaseScene.Consensus - 66));
    }

    [Test]
    public void A_node_that_joins_a_quorate_ring_does_not_interrupt_it()
    {
        LeaseScene scene = LeaseScene.Quorately();
        NextRing(scene);
        scene.Tell(LeaseScene.Nodes(1, 2, 3, 4), joined: LeaseScene.Nodes(4));
        Assert.That((scene.Now.IsQuorate, scene.Now.IsChanging), Is.EqualTo((true, false)), $"{scene.Now}");
        Assert.That(scene.Now.Members, Has.Count.EqualTo(4));
    }

    private static void NextRing(LeaseScene scene)
    {
        scene.Gather();
        scene.Form();
        scene.Look();
    }
}
