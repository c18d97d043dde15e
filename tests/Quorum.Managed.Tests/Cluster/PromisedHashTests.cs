namespace Quorum.Managed.Tests;

/// <summary>
/// The settings hash stays the same, because nodes with different releases are compared during an upgrade. The numbers
/// are what <c>quorum status --json</c> of 0.9.9 printed on real clusters with the settings of these recordings. Never
/// change them.
/// </summary>
public sealed class PromisedHashTests : RecordedCmapFixture
{
    [TestCase("three", ExpectedResult = 3265277578u)]
    [TestCase("weighted", ExpectedResult = 3923160216u)]
    [TestCase("tie_breaker", ExpectedResult = 3674121571u)]
    [TestCase("device", ExpectedResult = 2530195353u)]
    public async Task<uint?> Every_release_gives_the_same_number(string recording) => (await ReadAsync(recording)).Hash;
}
