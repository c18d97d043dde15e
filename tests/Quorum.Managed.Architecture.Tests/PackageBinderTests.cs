namespace Quorum.Managed.Architecture.Tests;

/// <summary>A build fails with QM0005 exactly if the options that its program binds lose their keys.</summary>
[Parallelizable]
[Category(Lane.Slow)]
public sealed class PackageBinderTests
{
    private const string Program =
        """
        using Microsoft.Extensions.Configuration;
        using Microsoft.Extensions.DependencyInjection;
        using Microsoft.Extensions.Options;
        using Quorum.Managed;

        IConfiguration keys = new ConfigurationBuilder().AddCommandLine(["Strict=true", "Jobs:0:Strict=true"]).Build();
        ServiceCollection services = new();
        services.AddOptions<Own>().Bind(keys);
        Own own = services.BuildServiceProvider().GetRequiredService<IOptions<Own>>().Value;
        Console.WriteLine($"{keys.Get<RunWhileQuorateOptions>()?.Strict is true} {own.Jobs is [{ Strict: true }]}");

        class Own { public List<RunWhileQuorateOptions> Jobs { get; set; } = []; }
        """;

    private string _project = "";

    [OneTimeSetUp]
    public async Task WriteProject() => _project = await PackageFeed.WriteProjectAsync(
        "Binder",
        Program,
        PackageFeed.Reference("Quorum.Managed.Hosting")
            + PackageFeed.Reference("Microsoft.Extensions.Hosting", "11.0.0"));

    [TestCase("build -p:EnableConfigurationBindingGenerator=true", true)]
    [TestCase("build", false, Category = Lane.Rare)]
    [TestCase("build -p:PublishAot=true", true, Category = Lane.Rare)]
    [TestCase("build -p:PublishAot=true -p:EnableConfigurationBindingGenerator=false", false, Category = Lane.Rare)]
    [TestCase("build -p:IsAotCompatible=true", false, Category = Lane.Rare)]
    [TestCase("publish -p:PublishTrimmed=true", true, Category = Lane.Rare)]
    public async Task Build_fails_if_and_only_if_Strict_is_lost(string command, bool isLost)
    {
        // A folder of its own, because a build that has nothing to compile does not repeat its warnings.
        string files = Path.Combine(PackageFeed.Folder, "binder-" + TestContext.CurrentContext.Test.ID);
        string[] build = ["dotnet", .. command.Split(' '), _project, "--artifacts-path", files, "-o", files];
        string output = (await PackageFeed.EndAsync(build)).Output;
        Assert.That(
            output.Split('\n').Where(static line => line.Contains("error QM", StringComparison.Ordinal)).Distinct(),
            Has.Exactly(isLost ? 2 : 0).Items.And.All.Match("QM0005.*'RunWhileQuorateOptions'.*GetValue"));

        if (isLost)
        {
            output = await PackageFeed.RunAsync([.. build, "-p:NoWarn=QM0005"]);
        }

        Assert.That(
            await PackageFeed.RunAsync(Path.Combine(files, "Binder")), Is.EqualTo($"{!isLost} {!isLost}\n"), output);
    }
}
