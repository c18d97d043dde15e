using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;

// Fails the run of a test project if the product has left the exception of a task unobserved. In a user's program, an
// error tracker would report it. The class is outside of all namespaces, so that NUnit runs it around all tests.
[SetUpFixture]
[SuppressMessage("Design", "CA1050", Justification = "NUnit applies a fixture only to the tests of its namespace.")]
public static class UnobservedExceptions
{
    private static readonly ConcurrentQueue<Exception> Found = new();

    [OneTimeSetUp]
    public static void Watch() => TaskScheduler.UnobservedTaskException += static (_, unobserved) =>
    {
        foreach (Exception error in unobserved.Exception.Flatten().InnerExceptions.Where(IsOfProduct))
        {
            Found.Enqueue(error);
        }
    };

    [OneTimeTearDown]
    public static void AssertNone()
    {
        // The runtime reports an exception when it finalizes the task.
        GC.Collect();
        GC.WaitForPendingFinalizers();
        if (!Found.IsEmpty)
        {
            Assert.Fail("Nobody has awaited the tasks that failed with these:\n" + string.Join("\n\n", Found));
        }
    }

    // The last frame is the method whose task was dropped. If that is a test's own method, the product is not at fault.
    private static bool IsOfProduct(Exception error)
    {
        string? assembly = new StackTrace(error).GetFrames()
            .Select(static frame => frame.GetMethod()?.Module.Assembly)
            .Prepend(error.GetType().Assembly)
            .Select(static assembly => assembly?.GetName().Name)
            .LastOrDefault(static name => name?.StartsWith("quorum", StringComparison.OrdinalIgnoreCase) == true);
        return assembly is not null
            && !assembly.EndsWith(".Tests", StringComparison.Ordinal)
            && !assembly.EndsWith(".TestSupport", StringComparison.Ordinal);
    }
}
