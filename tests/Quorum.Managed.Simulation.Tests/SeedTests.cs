namespace Quorum.Managed.Simulation.Tests;

// The library as it is, through fixed seeds. tests/simulate.sh runs others.
public sealed class SeedTests
{
    [TestCase(100)]
    [TestCase(150, Category = Lane.Rare)]
    [Category(Lane.Slow)]
    public void Fixed_seeds_break_no_promise(int seeds)
    {
        using Campaign campaign = new();

        Outcome[] outcomes = [.. campaign.Run(Enumerable.Range(1, seeds))];

        if (Array.Find(outcomes, static outcome => outcome.Violation is not null) is { } failed)
        {
            Assert.Fail(
                $"{failed.Story}\n{failed.Violation}\nTo replay: tests/simulate.sh {failed.Seed} 1");
        }

        // Seeds that try less would pass too.
        Tally tally = outcomes.Aggregate(default(Tally), static (sum, outcome) => sum + outcome.Tally);
        Assert.That(tally.EarlyEnds, Is.LessThanOrEqualTo(seeds / 50));
        Assert.That(tally.Faults, Is.GreaterThan(40 * seeds));
        Assert.That(tally.DuringWork, Is.GreaterThan(tally.Faults / 2));
        Assert.That(tally.NearLeaseEnd, Is.GreaterThan(tally.Faults / 40));
        Assert.That(tally.NewLists, Is.GreaterThan(seeds / 10));
    }

    [Test]
    [Category(Lane.Slow)]
    public void Seed_takes_the_same_steps_in_another_process_and_after_other_seeds()
    {
        int[] seeds = [.. Enumerable.Range(1, 6)];
        using Campaign one = new(workers: 1);
        using Campaign other = new(workers: 1);

        Assert.That(other.Run(seeds.Reverse()).Reverse().ToArray(), Is.EqualTo(one.Run(seeds).ToArray()));
    }
}
