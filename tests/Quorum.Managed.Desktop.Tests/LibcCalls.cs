using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.InteropServices;

// Fails the run if the product has called libc off Linux, even if it has caught the exception. macOS has a libc, which
// would take Linux's numbers for others. So the calls are noticed when the runtime binds them, on every system.
[SetUpFixture]
[SuppressMessage("Design", "CA1050", Justification = "NUnit applies a fixture only to the tests of its namespace.")]
public static class LibcCalls
{
    private static readonly ConcurrentQueue<string> Found = new();

    [OneTimeSetUp]
    public static void Watch()
    {
        if (OperatingSystem.IsLinux())
        {
            return;
        }

        // LayerTests allows no other assembly to call native code.
        foreach (string name in (string[])["Quorum.Managed.Ipc", "Quorum.Managed.Programs", "quorum"])
        {
            NativeLibrary.SetDllImportResolver(Assembly.Load(name), static (library, _, _) =>
            {
                Found.Enqueue(Environment.StackTrace);
                throw new DllNotFoundException($"Only Linux has this {library}.");
            });
        }
    }

    [OneTimeTearDown]
    public static void AssertNone()
    {
        if (Found.TryPeek(out string? first))
        {
            Assert.Fail($"libc was called off Linux:\n{first}");
        }
    }
}
