using Quorum.Managed.Gateway.Tests;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>
/// The site of docs/build.sh, and its pages in a real Chromium, on a screen as narrow as a telephone's.
/// </summary>
[NonParallelizable]
[Category(Lane.Site), Category(Lane.Rare)]
public sealed class SiteTests
{
    private const int Narrow = 390;

    private string _folder = null!;
    private NodeProcess _server = null!;
    private string _address = null!;

    [OneTimeSetUp]
    public async Task BuildAndServe()
    {
        _folder = Directory.CreateTempSubdirectory("quorum-site-").FullName;
        string script = Path.Combine(Repository.Root, "docs/build.sh");
        await using NodeProcess build = NodeProcess.Start(["bash", script]);
        CommandResult built = await build.WaitAsync(Wait.BuildBound);
        Assert.That(built.ExitCode, Is.Zero, built.Output + built.Error);
        string site = Path.Combine(Repository.Root, "artifacts/site");
        _server = NodeProcess.Start(
            ["python3", "-u", "-m", "http.server", "--bind", "127.0.0.1", "--directory", site, "0"]);
        // Serving HTTP on 127.0.0.1 port 40123 (http://127.0.0.1:40123/) ...
        string serving = await _server.ReadUntilAsync(
            static line => line.Contains("http://", StringComparison.Ordinal), Wait.Bound);
        _address = serving[serving.IndexOf("http://", StringComparison.Ordinal)..serving.IndexOf(')')];
    }

    [OneTimeTearDown]
    public async Task StopServing()
    {
        if (_server is not null)
        {
            await _server.DisposeAsync();
        }

        if (_folder is not null)
        {
            Directory.Delete(_folder, recursive: true);
        }
    }

    // The script fails for a warning and for a link that leads nowhere.
    [Test]
    public void Site_is_built_and_begins_with_the_way_in() =>
        Assert.That(PackageFeed.Read("artifacts/site/index.html"), Does.Contain("Begin with"));

    // Tables and code scroll by themselves. The last two have names that are longer than a line.
    [TestCase("index.html", "Begin with")]
    [TestCase("docs/command.html", "Exit codes")]
    [TestCase("samples/README.html", "use it for")]
    [TestCase("docs/from-libquorum.html", "Where it differs")]
    [TestCase("api/Quorum.Managed.Protocol.CfgShutdownFlags.html", "Regardless")]
    public async Task Page_fits_the_width_of_the_screen(string page, string text)
    {
        Browser.Require();
        string name = Path.GetFileNameWithoutExtension(page);
        await using Browser browser = await Browser.OpenAsync(_address + page, Path.Combine(_folder, name));
        await browser.ReadUntilAsync(text);
        string pictures = Environment.GetEnvironmentVariable("QUORUM_TEST_PICTURES") ?? _folder;
        await browser.PhotographAsync(Path.Combine(pictures, $"site-{name}.png"), "light", Narrow);
        await browser.FitsAsync(page);
    }
}
