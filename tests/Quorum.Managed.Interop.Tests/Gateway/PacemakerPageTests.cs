using Quorum.Managed.Gateway.Tests;
using Quorum.Managed.Interop.Tests.Pacemaker;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>
/// The gateway's page in Chromium, on a real cluster with Pacemaker. The pictures go to the folder that
/// QUORUM_TEST_PICTURES names.
/// </summary>
[Category("Corosync")]
[Category(Lane.Gateways), Category(Lane.Rare)]
[NotWith(Surroundings.OtherReleases, "Their root directories have no Pacemaker.")]
public sealed class PacemakerPageTests
{
    private const string Resource = """
        <configuration>
          <resources><primitive id="billing" class="ocf" provider="quorum" type="leader"/></resources>
          <constraints><rsc_location id="first" rsc="billing" node="node2" score="100"/></constraints>
        </configuration>
        """;

    private string _folder = null!;

    [SetUp]
    public void CreateFolder() => _folder = Directory.CreateTempSubdirectory("quorum-page-").FullName;

    [TearDown]
    public void DeleteFolder() => Directory.Delete(_folder, recursive: true);

    [Test]
    public async Task Page_shows_the_links_the_leader_a_move_and_a_fencing()
    {
        PacemakerCluster.Require();
        Browser.Require();
        await using PacemakerCluster cluster = await PacemakerCluster.StartAsync(3);
        await using GatewayProcess gateway = await GatewayProcess.StartAsync(cluster.Script(
            "exec", "1", "env", "QUORUM_GATEWAY_SHOW_PACEMAKER=1", GatewayProcess.Program,
            "--listen", $"unix:{_folder}/socket", "--leader", "billing", "--interval", "1s", "--max-staleness", "1m"));
        await using NodeProcess program = cluster.Script(
            "exec", "2", QuorumCli.Program, "exec", "--restart", "--leader", "billing", "--leader-source", "pacemaker",
            "--", "sleep", "infinity");
        await cluster.RunAsync("exec", "1", "cibadmin", "--modify", "--scope", "configuration", "--xml-text", Resource);
        await using Relay relay = new(gateway);
        await using Browser browser = await Browser.OpenAsync(relay.Address, Path.Combine(_folder, "browser"));

        await browser.ReadUntilAsync("Pacemaker was asked at ");
        await browser.ReadUntilAsync("link 0 up, ");
        string text = await browser.ReadUntilAsync("Leader of billing: node2.\n");
        Assert.That(text, Does.Match(@"node3\s+member\s+1\s+link 0 up").And.Contain(" – node1 – "));
        await PhotographAsync("healthy");

        await cluster.RunAsync("exec", "1", "crm_standby", "-N", "node2", "-v", "on");
        await browser.ReadUntilAsync("member, standby");
        await cluster.RunAsync("switch", "reboot=no");
        await cluster.RunAsync("off", "3");
        await browser.ReadUntilAsync("last fenced at ");
        text = await browser.ReadUntilAsync("this node. Pacemaker has chosen it, but no program leads there.");
        Assert.That(text, Does.Contain("2 of 3, quorum 2"));
        await PhotographAsync("fenced");

        Task PhotographAsync(string name) => browser.PhotographAsync(
            Path.Combine(
                Environment.GetEnvironmentVariable("QUORUM_TEST_PICTURES") ?? _folder, $"quorum-page-real-{name}.png"),
            "light",
            1000);
    }
}
