using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Jobs;

/// <summary>
/// Base of the fixtures that run docs/recipes.md with the real libraries and servers. Each test has its own cluster.
/// </summary>
[Category(Lane.Rare)]
[Category(Lane.Leaders)]
[Category(Lane.Jobs)]
[Parallelizable(ParallelScope.All)]
public abstract class JobFixture : CorosyncFixture
{
    private protected RecipeBuilds Builds { get; private set; } = null!;

    [OneTimeSetUp]
    public void RequireServers()
    {
        string[] programs = ["psql", "nats-server", "haproxy", "prometheus", "curl"];
        string missing = string.Join(", ", programs.Where(static name => !Corosync.IsInstalled(name)));
        Requirement.Check(missing.Length > 0 ? $"not installed: {missing}" : null, Assert.Ignore, Assert.Fail);
        Builds = new RecipeBuilds();
    }

    [OneTimeTearDown]
    public void DeleteBuilds() => Builds?.Dispose();
}
