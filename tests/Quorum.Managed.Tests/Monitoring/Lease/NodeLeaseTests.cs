using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>How long a yes with leased assurance holds, and what renews it.</summary>
public sealed class NodeLeaseTests
{
    [Test]
    public void First_yes_waits_for_the_leases_of_nodes_that_are_not_known()
    {
        LeaseScene scene = new();
        scene.Connect();
        Assert.That(scene.Now.UnknownReason, Is.EqualTo(QuorumUnknownReason.Settling));
        Assert.That(scene.PassUntil(snapshot => snapshot.IsQuorate), Is.EqualTo(LeaseScene.Consensus + 1000));
        Assert.That(scene.Now.Basis, Is.EqualTo(QuorumBasis.TokenCounter));
        Assert.That(scene.Now.ValidUntil, Is.EqualTo(
            scene.Time.GetUtcNow() + TimeSpan.FromMilliseconds(scene.End - scene.Elapsed)));
    }

    [Test]
    public void Healthy_ring_keeps_the_yes_without_a_change_and_without_readings_of_the_counters()
    {
        LeaseScene scene = LeaseScene.Quorately();
        (long version, int readings) = (scene.Now.Version, scene.Readings);
        for (int i = 0; i < 3000; i++)
        {
            scene.Pass(10);
            Assert.That(scene.End - scene.Elapsed, Is.GreaterThanOrEqualTo(LeaseScene.Lease - LeaseScene.MessageInterval));
        }

        Assert.That((scene.Now.Version, scene.Readings), Is.EqualTo((version, readings)));
    }

    [Test]
    public void Lease_starts_at_the_time_of_the_proof_and_not_when_the_proof_arrives()
    {
        LeaseScene scene = LeaseScene.Quorately();
        RingProof proof = new(scene.Ring, scene.Time.Now());
        int sent = scene.Elapsed;
        scene.Pass(700, hasToken: false);
        scene.Evaluator.ProofRead(new ProofResult(proof, null));
        Assert.That(scene.End, Is.EqualTo(sent + LeaseScene.Lease));
    }

    [Test]
    public void Without_proofs_the_yes_ends_with_the_lease_though_the_daemon_says_yes()
    {
        LeaseScene scene = LeaseScene.Quorately();
        scene.Pass(5000);
        int end = scene.End;
        scene.Pass(end - scene.Elapsed - 1, hasToken: false);
        Assert.That(scene.Now.IsQuorate);
        Assert.That(scene.Evaluator.IsOver(scene.Now), Is.False);
        scene.Time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.That(scene.Evaluator.IsOver(scene.Now));
        scene.Evaluator.Expire();
        Assert.That(
            (scene.Now.State, scene.Now.UnknownReason, scene.Now.LeaseEnd, scene.Now.ValidUntil),
            Is.EqualTo((QuorumState.Unknown, QuorumUnknownReason.LeaseExpired, (long?)null, (DateTimeOffset?)null)));
    }

    // Copies of the token, doubled packets and tokens that waited in a socket are all counted.
    [Test]
    public void Counter_of_tokens_renews_no_lease([Values(1, 5, LeaseScene.Retransmit)] int distance)
    {
        LeaseScene scene = LeaseScene.Quorately();
        int end = scene.End;
        while (scene.Now.IsQuorate)
        {
            Assert.That(scene.End, Is.EqualTo(end));
            scene.Arrive();
            scene.Pass(distance, hasToken: false);
        }
    }

    // This node may have formed that ring alone.
    [Test]
    public void Proof_of_a_ring_that_is_not_reported_yet_counts_only_after_the_report()
    {
        LeaseScene scene = LeaseScene.Quorately();
        int end = scene.End;
        scene.Pass(500, hasToken: false);
        scene.Prove(new RingId(new NodeId(1), scene.Ring.Sequence + 4));
        Assert.That(scene.End, Is.EqualTo(end));
        scene.Tell(LeaseScene.All);
        Assert.That(scene.End, Is.EqualTo(scene.Elapsed + LeaseScene.Lease));
    }

    [Test]
    public void Proof_of_a_ring_that_is_not_confirmed_yet_does_not_renew_the_old_yes()
    {
        LeaseScene scene = LeaseScene.Quorately();
        int end = scene.End;
        scene.Pass(500, hasToken: false);
        RingId alone = new(new NodeId(1), scene.Ring.Sequence + 4);
        scene.Evaluator.Notified(new QuorumChanged(true, alone, LeaseScene.Nodes(1)), scene.Time.Now());
        scene.Prove(alone);
        Assert.That(scene.End, Is.EqualTo(end));
    }

    [Test]
    public void After_a_lapse_one_proof_brings_the_yes_back()
    {
        LeaseScene scene = LeaseScene.Quorately();
        scene.PassUntil(snapshot => snapshot.UnknownReason == QuorumUnknownReason.LeaseExpired, hasToken: false);
        scene.Prove(scene.Ring);
        Assert.That(scene.Now.IsQuorate);
    }

    [Test]
    public void Group_that_cannot_be_used_ends_the_yes_only_with_the_lease_and_says_what_to_do()
    {
        LeaseScene scene = LeaseScene.Quorately();
        int end = scene.End;
        scene.Evaluator.ProofRead(new ProofResult(null, new IOException("No such socket.")));
        scene.Pass(end - scene.Elapsed - 1, hasToken: false);
        Assert.That(scene.Now.IsQuorate);
        scene.Time.Advance(TimeSpan.FromMilliseconds(1));
        scene.Evaluator.Expire();
        Assert.That(scene.Now.UnknownReason, Is.EqualTo(QuorumUnknownReason.LeaseUnavailable));
        Assert.That(scene.Now.Error?.Message, Does.Contain("No such socket. Let this process reach the cpg service"));
    }

    [Test]
    public void A_no_ends_the_yes_at_once()
    {
        LeaseScene scene = LeaseScene.Quorately();
        scene.Quorate = false;
        scene.Look();
        Assert.That((scene.Now.State, scene.Now.LeaseEnd), Is.EqualTo((QuorumState.Inquorate, (long?)null)));
    }

    [Test]
    public void A_new_connection_begins_without_a_lease()
    {
        LeaseScene scene = LeaseScene.Quorately();
        scene.Evaluator.Disconnected(null);
        Assert.That(scene.Now.LeaseEnd, Is.Null);
        scene.Connect();
        Assert.That(scene.Now.UnknownReason, Is.EqualTo(QuorumUnknownReason.Settling));
        Assert.That(scene.PassUntil(snapshot => snapshot.IsQuorate), Is.GreaterThan(LeaseScene.Consensus));
    }

    // What an operator does who looks into a network problem: corosync-cmapctl -C all.
    [Test]
    public void Statistics_that_are_cleared_do_not_end_the_yes()
    {
        LeaseScene scene = LeaseScene.Quorately();
        for (int i = 0; i < 3; i++)
        {
            scene.Pass(5000);
            scene.State = new TotemTokenState(0, 0, 0, 0);
            for (int passed = 0; passed < 20_000; passed += 22)
            {
                scene.Pass(22);
                Assert.That(scene.Now.IsQuorate, $"{passed} ms after clear {i}: {scene.Now}");
            }
        }
    }

    [Test]
    public void Members_without_the_majority_of_the_votes_have_no_lease_and_the_error_says_what_decides()
    {
        LeaseScene scene = new() { Votes = LeaseScene.VotesOf((1, 1), (2, 1)) };
        scene.Connect();
        scene.PassUntil(snapshot => snapshot.IsQuorate);
        scene.Tell(LeaseScene.Nodes(1), left: LeaseScene.Nodes(2));
        Assert.That(scene.Now.UnknownReason, Is.EqualTo(QuorumUnknownReason.NotExclusive));
        Assert.That(scene.Now.Error?.Message, Does.Contain("fencing"));
        scene.Pass(30_000);
        Assert.That(scene.Now.UnknownReason, Is.EqualTo(QuorumUnknownReason.NotExclusive));
    }

    [Test]
    public void A_cluster_whose_votes_are_not_known_has_no_lease()
    {
        LeaseScene scene = new() { Votes = null };
        scene.Connect();
        scene.Pass(30_000);
        Assert.That(scene.Now.UnknownReason, Is.EqualTo(QuorumUnknownReason.LeaseUnavailable));
        Assert.That(scene.Now.Error?.Message, Does.Contain("node list"));
    }

    // Nobody is outside of the ring who could have a lease.
    [Test]
    public void A_cluster_that_is_whole_waits_three_seconds_for_the_first_yes()
    {
        LeaseScene scene = new() { Votes = LeaseScene.VotesOf((1, 1), (2, 1), (3, 1)) };
        scene.Connect();
        Assert.That(scene.PassUntil(snapshot => snapshot.IsQuorate), Is.EqualTo(3000));
    }

    [Test]
    public void First_yes_waits_for_the_lease_of_a_missing_node_that_has_no_vote()
    {
        LeaseScene scene = new() { Votes = LeaseScene.VotesOf((1, 1), (2, 1), (3, 1), (4, 0)) };
        scene.Connect();
        Assert.That(scene.PassUntil(snapshot => snapshot.IsQuorate), Is.GreaterThan(LeaseScene.Consensus));
    }

    [Test]
    public void Lease_and_proof_end_with_their_connection()
    {
        NodeLease lease = ProvedLease(new SuspendableTimeProvider());
        lease.Renew(9);
        Assert.That(lease.IsRunning);

        lease.Connected();
        lease.CountersRead(new TotemTokenReading(new TotemTokenState(1, 1, 1, 1), false, default), isCurrent: true);
        lease.Renew(9);
        Assert.That(lease.End, Is.Null);
    }

    [Test]
    public void Reload_gives_no_lease_that_nothing_has_proved([Values(3000, 6000)] int consensus)
    {
        SuspendableTimeProvider time = new();
        NodeLease lease = new(TimeSpan.FromMilliseconds(LeaseScene.Margin), time);
        lease.ConfigurationRead(new(LeaseScene.TimingOf(3000, 3600, 700), null, OnlyTiming: false, time.Now()));

        lease.ConfigurationRead(new(LeaseScene.TimingOf(3000, consensus, 700), null, OnlyTiming: true, time.Now()));

        Assert.That(lease.End, Is.Null);
    }

    [Test]
    public void Proof_renews_nothing_once_the_daemon_hides_its_statistics()
    {
        NodeLease lease = ProvedLease(new SuspendableTimeProvider());
        lease.CountersRead(new TotemTokenReading(null, IsUnavailable: true, default), isCurrent: true);
        lease.Renew(9);
        Assert.That(lease.End, Is.Null);
    }

    [Test]
    public void Lease_ends_while_the_quorum_of_a_new_ring_is_awaited([Values] bool wasQuorate)
    {
        LeaseScene scene = LeaseScene.Quorately();
        if (!wasQuorate)
        {
            scene.Tell(LeaseScene.All, quorate: false);
        }

        RingId next = scene.Ring with { Sequence = scene.Ring.Sequence + 4 };
        scene.Evaluator.Notified(new NodeListChanged(next, LeaseScene.All, default, default), scene.Time.Now());
        scene.Time.Advance(TimeSpan.FromMilliseconds(LeaseScene.Lease));
        scene.Evaluator.Expire();
        Assert.That(
            (scene.Now.State, scene.Now.UnknownReason),
            Is.EqualTo(wasQuorate
                ? (QuorumState.Unknown, QuorumUnknownReason.LeaseExpired)
                : (QuorumState.Inquorate, QuorumUnknownReason.None)));
    }

    [Test]
    public void Lease_that_still_runs_gives_no_yes_without_the_votes()
    {
        LeaseScene scene = LeaseScene.Quorately();
        scene.Evaluator.ConfigurationRead(new DaemonConfiguration(scene.Timing, null));
        scene.Evaluator.Notified(new QuorumChanged(true, scene.Ring, LeaseScene.All), scene.Time.Now());
        scene.Evaluator.Answered(true, scene.Time.Now(), scene.Evaluator.Notifications);
        Assert.That(scene.Now.IsQuorate, Is.False);
    }

    [TestCase(2, QuorumUnknownReason.None)]
    [TestCase(1, QuorumUnknownReason.AwaitingDevice)]
    public void Majority_of_the_nodes_keeps_its_lease_while_the_device_decides(int staying, QuorumUnknownReason reason)
    {
        LeaseScene scene = new() { Votes = new(LeaseScene.VotesOf((1, 1), (2, 1), (3, 1)).Nodes, true, 2, null, false) };
        scene.Connect();
        scene.PassUntil(snapshot => snapshot.IsQuorate);
        RingId next = scene.Ring with { Sequence = scene.Ring.Sequence + 4 };
        NodeListChanged change = new(next, [.. LeaseScene.All.Take(staying)], default, [.. LeaseScene.All.Skip(staying)]);
        scene.Evaluator.Notified(change, scene.Time.Now());
        Assert.That(scene.Now.UnknownReason, Is.EqualTo(reason));
    }

    [Test]
    public void Proof_of_a_majority_extends_an_elections_lease_however_late_it_is([Values] bool isMajority)
    {
        LeaseScene scene = LeaseScene.Quorately();
        scene.Tell(isMajority ? LeaseScene.Nodes(1, 2) : LeaseScene.Nodes(1));
        RingProof proof = new(scene.Ring, scene.Time.Now());
        scene.Pass(10_000, hasToken: false);
        scene.Evaluator.ProofRead(new ProofResult(proof, null));
        Assert.That(scene.Evaluator.Facts.Lease?.ProvedAt == proof.Start, Is.EqualTo(isMajority));
    }

    // Ring 9 has just been proved.
    private static NodeLease ProvedLease(TimeProvider time)
    {
        NodeLease lease = new(TimeSpan.FromMilliseconds(LeaseScene.Margin), time);
        lease.ConfigurationRead(new DaemonConfiguration(LeaseScene.TimingOf(3000, 3600, 700), null));
        lease.CountersRead(new TotemTokenReading(new TotemTokenState(1, 1, 1, 1), false, default), isCurrent: true);
        lease.ProofRead(new ProofResult(new RingProof(new RingId(new NodeId(1), 9), time.Now()), null));
        return lease;
    }
}
