namespace Quorum.Managed.Tests;

/// <summary>The daemon's time-outs and the lease: where there can be none, and what a change of them does.</summary>
public sealed class LeaseTimingTests
{
    [Test]
    public void Statistics_that_cannot_be_read_give_no_yes_and_say_what_to_do()
    {
        LeaseScene scene = new() { IsUnavailable = true };
        scene.Connect();
        scene.Pass(60_000);
        ExpectUnavailable(scene, "statistics cannot be read", "cmap");
    }

    [Test]
    public void Time_outs_that_cannot_be_read_give_no_yes_and_say_what_to_do()
    {
        LeaseScene scene = new() { Timing = null };
        scene.Connect();
        scene.Pass(60_000);
        ExpectUnavailable(scene, "timeouts cannot be read", "cmap");
    }

    [Test]
    public void A_margin_that_leaves_no_lease_gives_no_yes_and_says_the_numbers()
    {
        LeaseScene scene = new(new() { LeaseMargin = TimeSpan.FromSeconds(2.1) });
        scene.Connect();
        scene.Pass(60_000);
        ExpectUnavailable(scene, "4380 ms", "2100 ms", "2280 ms", "2346 ms", "LeaseMargin");
    }

    // corosync's default for 2, 3 and 16 nodes, its default before 3.1, SUSE's, Azure's, and a long consensus.
    [TestCase(3000, 3600, 714)]
    [TestCase(3650, 4380, 869)]
    [TestCase(12_100, 14_520, 2880)]
    [TestCase(1000, 1200, 238)]
    [TestCase(5000, 6000, 490)]
    [TestCase(30_000, 36_000, 2941)]
    [TestCase(1000, 10_000, 238)]
    public void Healthy_lease_keeps_the_time_that_is_promised_to_a_grace(int token, int consensus, int retransmit)
    {
        LeaseScene scene = new() { Timing = LeaseScene.TimingOf(token, consensus, retransmit) };
        scene.Connect();
        scene.PassUntil(snapshot => snapshot.IsQuorate);
        double promised = scene.Evaluator.Facts.MinLeaseRemaining!.Value.TotalMilliseconds;
        Assert.That(promised, Is.EqualTo(consensus - LeaseScene.Margin - (2.7 * retransmit)).Within(1));
        for (int i = 0; i < 500; i++)
        {
            scene.Pass(retransmit / 50);
            Assert.That(scene.End - scene.Elapsed, Is.GreaterThan(promised + retransmit));
        }
    }

    [Test]
    public void Timeouts_that_grow_tenfold_do_not_interrupt_the_yes()
    {
        LeaseScene scene = LeaseScene.Quorately();
        long version = scene.Now.Version;
        scene.Timing = LeaseScene.TimingOf(36_500, 43_800, 8690);
        scene.Pass(100_000);
        Assert.That((scene.Now.IsQuorate, scene.Now.Version), Is.EqualTo((true, version)));
    }

    [Test]
    public void Daemon_without_statistics_gets_no_messages()
    {
        LeaseScene scene = new() { IsUnavailable = true };
        scene.Connect();
        Assert.That(scene.Evaluator.Plan.Lease?.MessageInterval, Is.Null);
    }

    [Test]
    public void A_lease_is_had_when_the_statistics_can_be_read_again()
    {
        LeaseScene scene = new() { IsUnavailable = true };
        scene.Connect();
        scene.Pass(5000);
        scene.IsUnavailable = false;
        scene.PassUntil(snapshot => snapshot.IsQuorate);
        Assert.That(scene.Now.Error, Is.Null);
    }

    [Test]
    public void Timeouts_that_shrink_shorten_the_lease_within_a_second_although_no_message_comes_back()
    {
        LeaseScene scene = new() { Timing = LeaseScene.TimingOf(15_650, 18_780, 3726) };
        scene.Connect();
        scene.PassUntil(snapshot => snapshot.IsQuorate);
        scene.Pass(2000);
        int reloaded = scene.Elapsed;
        scene.Timing = LeaseScene.TimingOf(LeaseScene.Token, LeaseScene.Consensus, LeaseScene.Retransmit);
        scene.Pass(1000, hasToken: false);
        Assert.That(scene.End, Is.LessThanOrEqualTo(reloaded + LeaseScene.Lease));
    }

    // A fourth node is added or removed, and the token timeout is raised or lowered tenfold.
    [TestCase(3650, 4300)]
    [TestCase(4300, 3650)]
    [TestCase(3650, 30_650)]
    [TestCase(30_650, 3650)]
    public void Grace_that_fits_before_and_after_a_reload_fits_during_it(int before, int after)
    {
        const int Grace = 1900;
        LeaseScene scene = new() { Timing = TimingOf(before) };
        scene.Connect();
        scene.PassUntil(snapshot => snapshot.IsQuorate);
        scene.Pass(2000);
        scene.Timing = TimingOf(after);
        for (int i = 0; i < 800; i++)
        {
            scene.Pass(100);
            Assert.That(scene.Evaluator.Facts.MinLeaseRemaining?.TotalMilliseconds, Is.GreaterThan(Grace));
            Assert.That(scene.End - scene.Elapsed, Is.GreaterThan(Grace));
        }

        static TotemTokenTiming TimingOf(int token) => LeaseScene.TimingOf(token, token * 6 / 5, (int)(token / 4.2));
    }

    [Test]
    public void Time_outs_that_shrink_do_not_shorten_the_wait_for_leases_of_nodes_that_do_not_know_yet()
    {
        LeaseScene scene = LeaseScene.Quorately();
        scene.Timing = LeaseScene.TimingOf(3000, 3600, 714);
        scene.Pass(2000);
        Exclude(scene);
        int passed = scene.PassUntil(snapshot => snapshot is { IsQuorate: true, Members.Count: 2 });
        Assert.That(passed, Is.GreaterThan(LeaseScene.Consensus - 66));
    }

    // A process that has started since the reload has the longer lease already.
    [Test]
    public void Time_outs_that_grow_lengthen_the_wait_at_once([Values(0, 2000)] int sinceReload)
    {
        LeaseScene scene = LeaseScene.Quorately();
        scene.Timing = LeaseScene.TimingOf(5000, 6000, 1190);
        scene.Pass(sinceReload);
        Exclude(scene);
        int passed = scene.PassUntil(snapshot => snapshot is { IsQuorate: true, Members.Count: 2 });
        Assert.That(passed, Is.InRange(6000 - 66, 6000 + 66));
    }

    // Another process may know only the old timeouts, or only the new ones, and waits by those.
    [TestCase(3000, 3000 - LeaseScene.Margin)]
    [TestCase(6000, LeaseScene.Lease)]
    public void Leader_gets_the_shorter_lease_while_the_nodes_learn_of_a_reload(int consensus, int lease)
    {
        LeaseScene scene = LeaseScene.Quorately();
        scene.Timing = LeaseScene.TimingOf(LeaseScene.Token, consensus, LeaseScene.Retransmit);
        for (int second = 0; second < 30; second++)
        {
            scene.Pass(1000);
            Assert.That(scene.Evaluator.Facts.Lease?.Length, Is.EqualTo(TimeSpan.FromMilliseconds(lease)));
        }
    }

    [Test]
    public void Time_outs_that_grow_lengthen_the_lease_when_all_nodes_know()
    {
        LeaseScene scene = LeaseScene.Quorately();
        scene.Timing = LeaseScene.TimingOf(5000, 6000, 1190);
        scene.Pass(10_000);
        Assert.That(scene.End - scene.Elapsed, Is.LessThanOrEqualTo(LeaseScene.Lease));
        scene.Pass(45_000);
        scene.Prove(scene.Ring);
        Assert.That(scene.End - scene.Elapsed, Is.EqualTo(6000 - LeaseScene.Margin));
        Exclude(scene);
        int passed = scene.PassUntil(snapshot => snapshot is { IsQuorate: true, Members.Count: 2 });
        Assert.That(passed, Is.GreaterThan(6000 - 66));
    }

    private static void Exclude(LeaseScene scene)
    {
        scene.Gather();
        scene.Form();
        scene.Look();
        scene.Tell(LeaseScene.Nodes(1, 2), left: LeaseScene.Nodes(3));
    }

    private static void ExpectUnavailable(LeaseScene scene, params string[] texts)
    {
        Assert.That(
            (scene.Now.State, scene.Now.UnknownReason),
            Is.EqualTo((QuorumState.Unknown, QuorumUnknownReason.LeaseUnavailable)));
        Assert.Multiple(() =>
        {
            foreach (string text in texts)
            {
                Assert.That(scene.Now.Error!.Message, Does.Contain(text));
            }
        });
    }
}
