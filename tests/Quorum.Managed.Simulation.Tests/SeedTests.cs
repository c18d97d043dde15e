namespace Quorum.Managed.Simulation.Tests;

// The library as it is, through fixed seeds. tests/simulate.sh runs others.
public sealed class SeedTests
{
    private const int Seeds = 150;

    [Test]
    public void Fixed_seeds_break_no_promise()
    {
        using Campaign campaign = new();

        Outcome[] outcomes = [.. campaign.Run(Enumerable.Range(1, Seeds))];

        Assert.That(outcomes.Sum(static outcome => outcome.Faults), Is.GreaterThan(10 * Seeds));
        if (Array.Find(outcomes, static outcome => outcome.Violation is not null) is { } failed)
        {
            Assert.Fail(
                $"{Campaign.Tell(failed.Seed)}\n{failed.Violation}\nTo replay: tests/simulate.sh {failed.Seed} 1");
        }
    }

    [Test]
    public void Seed_takes_the_same_steps_in_another_process_and_after_other_seeds()
    {
        int[] seeds = [.. Enumerable.Range(1, 6)];
        using Campaign one = new(workers: 1);
        using Campaign other = new(workers: 1);

        Assert.That(other.Run(seeds.Reverse()).Reverse().ToArray(), Is.EqualTo(one.Run(seeds).ToArray()));
    }
}
