using System.Diagnostics.CodeAnalysis;

// NUnit's adapter can run more tests than it reports. So this prints NUnit's own count, and tests/run.sh fails a lane
// that has reported fewer. The class is outside of all namespaces, so that NUnit runs it around all tests.
[SetUpFixture]
[SuppressMessage("Design", "CA1050", Justification = "NUnit applies a fixture only to the tests of its namespace.")]
public static class PassedCount
{
    [OneTimeTearDown]
    public static void Print() => TestContext.Progress.WriteLine(
        $"Tests that NUnit has seen pass: {TestContext.CurrentContext.Result.PassCount}");
}
