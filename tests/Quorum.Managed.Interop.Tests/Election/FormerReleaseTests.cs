using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>
/// The same programs with the former release and with this one, through the same faults: the short form of
/// tests/compatibility/faults/compare.py, or all of it with QUORUM_LONG=1.
/// </summary>
[Category(Lane.FormerRelease), Category(Lane.Rare)]
[NotWith(Surroundings.OtherReleases, "It compares two releases of this library on one corosync.")]
public sealed class FormerReleaseTests : CorosyncFixture
{
    private const int NotInHistory = 3;

    [Test]
    public async Task Programs_fare_as_with_the_former_release()
    {
        string[] form = Rounds.IsLong ? [] : ["--short"];
        await using NodeProcess comparison = NodeProcess.Start(
            ["python3", Path.Combine(Repository.Root, "tests/compatibility/faults/compare.py"), .. form],
            [new("MSBUILDDISABLENODEREUSE", "1")],
            keepOutput: true);
        CommandResult result = await comparison.WaitAsync(TimeSpan.FromHours(1));
        if (result.ExitCode == NotInHistory)
        {
            Assert.Ignore(result.Error);
        }

        Assert.That(result.ExitCode, Is.Zero, result.Output + result.Error);
    }
}
