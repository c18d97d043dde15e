using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Fuzz.Tests;

/// <summary>
/// Replays what the fuzzer found: inputs that together reach all code that it reached, and inputs that once failed.
/// Then the same targets take random changes of these inputs. tests/README.md has more.
/// </summary>
public sealed class CorpusTests
{
    private const int ChangesOfATarget = 20_000;
    private const long LargestCorpus = 300_000;

    private static IEnumerable<string> Names => FuzzTargets.All.Select(static target => target.Name);

    private static string Corpus => Path.Combine(Repository.Root, "tests", "fuzz", "corpus");

    [TestCaseSource(nameof(Names))]
    public void Corpus_is_taken_with_typed_exceptions_and_bounded_memory(string name)
    {
        FuzzTarget target = FuzzTargets.Find(name);
        byte[][] inputs = Inputs(name);
        Assert.That(inputs, Is.Not.Empty);
        target.WarmUp();
        foreach (byte[] input in inputs)
        {
            Assert.That(() => target.Check(input), Throws.Nothing, Convert.ToHexString(input));
        }
    }

    [TestCaseSource(nameof(Names))]
    public void Seed_inputs_throw_nothing(string name)
    {
        FuzzTarget target = FuzzTargets.Find(name);
        target.WarmUp();
        Assert.That(target.Seeds(), Is.Not.Empty);
        Assert.That(() => target.Seeds().ToList().ForEach(target.Check), Throws.Nothing);
    }

    [TestCaseSource(nameof(Names))]
    [Category(Lane.Slow)]
    public void Changed_inputs_are_taken_with_typed_exceptions_and_bounded_memory(string name)
    {
        FuzzTarget target = FuzzTargets.Find(name);
        byte[][] inputs = Inputs(name);
        target.WarmUp();
        int seed = Rounds.Seed;
        TestContext.Out.WriteLine($"seed {seed}");
        foreach (Random random in (Random[])[new(1), new(seed)])
        {
            for (int i = 0; i < ChangesOfATarget / 2 * Rounds.Factor; i++)
            {
                byte[] input = Mutation.Of(inputs, random);
                Assert.That(() => target.Check(input), Throws.Nothing, Convert.ToHexString(input));
            }
        }
    }

    [Test]
    public void Corpus_stays_small() =>
        Assert.That(Names.SelectMany(Inputs).Sum(static input => input.Length), Is.LessThan(LargestCorpus));

    private static byte[][] Inputs(string name) =>
        [.. File.ReadLines(Path.Combine(Corpus, name + ".hex")).Select(Convert.FromHexString)];
}
