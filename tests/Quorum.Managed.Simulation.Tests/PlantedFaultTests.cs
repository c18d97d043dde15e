namespace Quorum.Managed.Simulation.Tests;

// A simulation that finds nothing proves little. So it must find each fault of Planted/faults.txt.
[Category(Lane.Rare)]
public sealed class PlantedFaultTests
{
    // Each change of the library gives the seeds other stories, so the first one that finds a fault can come later.
    private const int MostSeeds = 5 * Planted.Seeds;

    private Campaign _campaign = null!;

    private static string[] Faults => Planted.All;

    [OneTimeSetUp]
    public void Start() => _campaign = new Campaign();

    [OneTimeTearDown]
    public void End() => _campaign.Dispose();

    [TestCaseSource(nameof(Faults))]
    public void Planted_fault_is_found(string fault)
    {
        Assert.That(Planted.AreBuilt, "This build has no planted faults. Run tests/run.sh mutants/simulation.");

        Outcome? found = _campaign.Run(Enumerable.Range(1, MostSeeds), fault)
            .FirstOrDefault(static outcome => outcome.Violation is not null);

        Assert.That(found, Is.Not.Null);
        Assert.That(_campaign.Run([found.Seed]).Single().Violation, Is.Null, "The seed also fails without the fault.");
        TestContext.Out.WriteLine($"seed {found.Seed}: {found.Violation}");
    }
}
