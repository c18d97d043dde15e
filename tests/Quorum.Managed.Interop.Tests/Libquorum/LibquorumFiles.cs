using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Libquorum;

/// <summary>
/// Our libquorum.so.5 and the C programs that use it, made once for all tests. QUORUM_TEST_LIBQUORUM names a
/// libquorum.so.5 in a folder that deploy/libquorum.sh has already filled.
/// </summary>
[SetUpFixture]
public static class LibquorumFiles
{
    /// <summary>The folder with the library and the programs. Every user may read it.</summary>
    public static string Folder { get; } = $"/var/tmp/quorum-libquorum-{Environment.ProcessId}";

    public static string Library => Folder + "/libquorum.so.5";

    /// <summary>tests/rigs/native/libquorum_calls.c, linked with corosync's library.</summary>
    public static string Calls => Folder + "/calls";

    /// <summary>tests/rigs/native/libquorum_guest.c. It finds our library without LD_LIBRARY_PATH.</summary>
    public static string Guest => Folder + "/guest";

    /// <summary>The command, with our library in place of corosync's.</summary>
    public static string[] WithOurs(params string[] command) => ["env", "LD_LIBRARY_PATH=" + Folder, .. command];

    /// <summary>Runs a command on this machine. It must succeed. Returns its output.</summary>
    public static async Task<string> ExpectAsync(params string[] command)
    {
        await using NodeProcess process = NodeProcess.Start(command);
        process.CloseInput();
        CommandResult result = await process.WaitAsync(Wait.BuildBound);
        Assert.That(result.ExitCode, Is.Zero, result.Output + result.Error);
        return result.Output;
    }

    [OneTimeSetUp]
    public static async Task BuildAsync()
    {
        string? missing = new[] { "clang", "ld.lld", "gcc", "python3" }
            .FirstOrDefault(static program => !Corosync.IsInstalled(program));
        missing ??= File.Exists("/usr/include/corosync/quorum.h") ? null : "libquorum-dev";
        Requirement.Check(missing is null ? null : $"{missing} is not installed", Assert.Ignore, Assert.Fail);

        await ExpectAsync("mkdir", Folder);
        // The build that these tests belong to has run the analyzers.
        await (Environment.GetEnvironmentVariable("QUORUM_TEST_LIBQUORUM") is { Length: > 0 } built
            ? ExpectAsync("cp", "-P", built, built + ".dbg", Path.ChangeExtension(built, null), Folder)
            : ExpectAsync("env", "RunAnalyzers=false", Path.Combine(Repository.Root, "deploy/libquorum.sh"), Folder));
        await ExpectAsync("gcc", "-O2", "-o", Calls, Source("libquorum_calls.c"), "-lquorum");
        await ExpectAsync("gcc", "-O2", "-o", Guest, Source("libquorum_guest.c"), Library, "-Wl,-rpath," + Folder);
        await ExpectAsync("chmod", "-R", "a+rX", Folder);
    }

    [OneTimeTearDown]
    public static void Remove()
    {
        if (Directory.Exists(Folder))
        {
            Directory.Delete(Folder, recursive: true);
        }
    }

    public static string Source(string name) => Path.Combine(Repository.Root, "tests/rigs/native", name);
}
