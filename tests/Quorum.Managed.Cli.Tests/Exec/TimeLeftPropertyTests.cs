using CsCheck;
using Quorum.Managed.Tests;
using Quorum.Managed.TestSupport;
using static Quorum.Managed.Tests.TimedCluster;

namespace Quorum.Managed.Cli.Tests;

/// <summary>
/// The arithmetic of exec's grace and the time that is left, for leases and elected terms at token timeouts from 0.5 to
/// 60 s. Whatever is accepted can also start. A failure prints its seed.
/// </summary>
public sealed class TimeLeftPropertyTests
{
    private static readonly int Iterations = 2000 * Rounds.Factor;
    private static readonly TimeSpan Millisecond = TimeSpan.FromMilliseconds(1);

    [Test]
    public void Default_grace_of_exec_leaves_time_for_a_tick_from_a_token_timeout_of_1_s_on() =>
        Clusters.Where(static cluster => cluster.TokenMilliseconds >= 1000).Seeded().Sample(
            static cluster =>
            {
                StopPlan plan = Plan(cluster, grace: null);
                Assert.That(plan.Refusal("it"), Is.Null);
                Assert.That(plan.Grace, Is.InRange(StopPlan.KillTime, StopPlan.LongestDefaultGrace));
                Assert.That(TimeUntilSigterm(plan, cluster.MinRemaining), Is.GreaterThan(ExecMachine.TickInterval));
            },
            iter: Iterations);

    // Commands and work count on the grace that they have there.
    [TestCase(2300, 1)]
    [TestCase(3000, 1)]
    [TestCase(18_500, 10)]
    [TestCase(30_000, 10)]
    public void Default_grace_is_not_shortened_where_it_fits(int tokenMilliseconds, int seconds)
    {
        TimedCluster cluster = new(tokenMilliseconds, ConsensusFactor: 1.2, Retransmits: 4, IsTerm: false);
        TimeSpan usual = TimeSpan.FromSeconds(seconds);
        Assert.That(DefaultGrace.For(cluster.MinRemaining, usual), Is.EqualTo(usual));
        Assert.That(Plan(cluster, grace: null).Grace, Is.EqualTo(StopPlan.LongestDefaultGrace));
    }

    [Test]
    public void Refusal_of_exec_names_no_grace_if_none_was_given() => Clusters.Seeded().Sample(
        static cluster => Assert.That(Plan(cluster, grace: null).Refusal("it") ?? "", Does.Not.Match(@"\d|grace")),
        iter: Iterations);

    [Test]
    public void Command_whose_grace_is_accepted_starts_and_is_not_stopped_before_the_next_renewal() =>
        Times.Seeded().Sample(
            static (cluster, grace) =>
            {
                StopPlan plan = Plan(cluster, grace);
                if (plan.Refusal("it") is null)
                {
                    HealthyPeriod period = new(cluster);
                    Assert.That(plan.CanStart(period.RenewOrExpire()!.Value - period.Time.Now()));
                    Assert.That(TimeUntilSigterm(plan, cluster.MinRemaining), Is.GreaterThan(TimeSpan.Zero));
                    Assert.That(
                        TimeUntilSigterm(plan, cluster.MaxSeenRemaining),
                        Is.GreaterThan(ExecMachine.TickInterval),
                        "the guard hears of a renewal only with the next tick");
                }
            },
            iter: Iterations);

    [Test]
    public void Refusal_of_exec_names_the_longest_grace_that_is_accepted() => Times.Seeded().Sample(
        static (cluster, grace) =>
        {
            if (Plan(cluster, grace).Refusal("it")?.Split("Use --grace ") is [_, string remedy])
            {
                TimeSpan longest = Durations.Parse(remedy.Split(' ')[0]);
                Assert.That(Plan(cluster, longest).Refusal("it"), Is.Null);
                Assert.That(Plan(cluster, longest + (100 * Millisecond)).Refusal("it"), Is.Not.Null);
            }
        },
        iter: Iterations);

    private static TimeSpan TimeUntilSigterm(StopPlan plan, TimeSpan left) =>
        plan.DeadlinesUntil(default(Moment) + left).TermAt - default(Moment);

    private static StopPlan Plan(TimedCluster cluster, TimeSpan? grace) =>
        cluster.IsTerm ? StopPlan.ForTerm(grace, cluster.MinRemaining) : new(grace, cluster.MinRemaining);
}
