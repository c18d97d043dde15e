using System.Runtime.Versioning;

namespace Quorum.Managed.Tests;

/// <summary>
/// An election's file of fencing tokens still opens, whichever release wrote it. Each text is the file that two runs of
/// <c>quorum exec --leader billing</c> left in /dev/shm beside a real corosync. Never change these texts.
/// </summary>
[UnsupportedOSPlatform("windows")]
public sealed class PromisedTokenFileTests
{
    // Written by commit ad36c5f5. Its second run had the token 1799101840527.
    private const string OneRecord = " 00000001799100980418 00000001799101840527";

    // Written by commit a4975566 on .NET 11. Its second run had the token 1799101850316.
    private const string ManyRecords =
        " 00000001799100980419 00000000000000000000 00000001799100980419 00000000000000000000"
        + " 00000001799100980419 00000000000000000000 00000001799100980419 00000000000000000000"
        + " 00000001799100980419 00000000000000000000 00000001799100980419 00000001799101844840"
        + " 00000001799100980419 00000001799101844840 00000001799100980419 00000001799101850316"
        + " 00000001799100980419 00000001799101844840 00000001799100980419 00000001799101850316"
        + " 00000001799100980419 00000001799101850316";

    private static readonly Moment Now = new(TimeSpan.TicksPerSecond);

    private string _directory = null!;

    private string FilePath => Path.Combine(_directory, "quorum_managed.election.billing");

    [SetUp]
    public void SetUp() => _directory = Directory.CreateTempSubdirectory().FullName;

    [TearDown]
    public void TearDown() => Directory.Delete(_directory, recursive: true);

    // With a wall clock in 1970, only the file can give such numbers.
    [TestCase(OneRecord, 1799100980418, 1799101840527, TestName = "File_with_one_record_gives_its_clock_and_token")]
    [TestCase(ManyRecords, 1799100980419, 1799101850316, TestName = "File_with_many_records_gives_its_highest_token")]
    public void File_gives_its_clock_and_its_highest_token(string stored, long atStart, long token)
    {
        File.WriteAllText(FilePath, stored);
        using ElectionMemory memory = ElectionMemory.Open(_directory, "billing");
        ElectionClock clock = memory.Recall(DateTimeOffset.UnixEpoch, Now);
        Assert.That(memory.Problem, Is.Null);
        Assert.That((clock.AtStart, clock.HighestToken), Is.EqualTo((atStart, token)));
    }

    // After a rollback, the previous release reads what this one has written.
    [Test]
    public void Same_numbers_are_written_as_the_same_bytes()
    {
        using ElectionMemory memory = ElectionMemory.Open(_directory, "billing");
        memory.Keep(ElectionClock.Continue(1799100980418, 1799101840527, DateTimeOffset.UnixEpoch, Now));
        Assert.That(File.ReadAllText(FilePath), Is.EqualTo(OneRecord));
    }
}
