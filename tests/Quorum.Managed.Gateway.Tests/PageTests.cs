using System.Globalization;
using System.Text.Json;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Gateway.Tests;

/// <summary>
/// The page in a real Chromium. The pictures go to the folder that QUORUM_TEST_PICTURES names.
/// </summary>
[Category(Lane.Rare)]
public sealed class PageTests : SimulatedFixture
{
    private const int Stop = 19;
    private const int Continue = 18;
    private const string NotRunning = "<pacemaker-result><status code=\"102\"/></pacemaker-result>";

    // The texts outside the banner and the footer that are not dimmed, or whose contrast is below WCAG's 4.5:1.
    private const string BadlyDimmed = """
        (() => {
          const rgb = color => color.match(/[\d.]+/g).slice(0, 3).map(Number);
          const linear = value => value <= 10 ? value / 3294 : ((value / 255 + .055) / 1.055) ** 2.4;
          const light = ([r, g, b]) => .2126 * linear(r) + .7152 * linear(g) + .0722 * linear(b) + .05;
          const opacity = item => item ? getComputedStyle(item).opacity * opacity(item.parentElement) : 1;
          const paper = rgb(getComputedStyle(document.body).backgroundColor);
          return [...document.querySelectorAll("main :is(p, li, dt, dd, th, td, span, time)")]
            .filter(item => item.checkVisibility() && !item.closest("#banner"))
            .filter(item => {
              const part = opacity(item);
              const ink = rgb(getComputedStyle(item).color).map((value, i) => part * value + (1 - part) * paper[i]);
              return part === 1 || Math.max(light(ink) / light(paper), light(paper) / light(ink)) < 4.5;
            })
            .map(item => item.textContent).join("|");
        })()
        """;

    private static readonly string? Pictures = Environment.GetEnvironmentVariable("QUORUM_TEST_PICTURES");

    private static readonly (string Scheme, int Width)[] Looks =
        [("light", 1000), ("dark", 1000), ("dark", 360), ("light", 360)];

    [OneTimeSetUp]
    public static void RequireBrowser() => Browser.Require();

    [Test]
    public async Task Page_follows_the_states_and_says_unknown_when_it_loses_the_gateway()
    {
        await using GatewayProcess gateway = await StartLiveAsync();
        await gateway.UntilAsync("quorate");
        await using Browser browser = await OpenAsync(gateway.Address);
        string text = await browser.ReadUntilAsync("Quorate – ");
        Assert.Multiple(() =>
        {
            Assert.That(text, Does.Contain("Cluster simulated, knet, seen by node 1"));
            Assert.That(text, Does.Contain("3 of 3, quorum 2"));
            Assert.That(text, Does.Contain("node1 (this node)"));
            Assert.That(text, Does.Match(@"node2\s+member\s+1\s+link 0 up"));
        });
        await PhotographAsync(browser, "quorate");

        Simulator.Cluster.Partition([1], [2, 3]);
        await browser.ReadUntilAsync("Not quorate – ");
        text = await browser.ReadUntilAsync("absent");
        Assert.That(text, Does.Contain("Not quorate, ring ").And.Contain("1 of 3, quorum 2"));
        await PhotographAsync(browser, "inquorate");

        Simulator.Cluster.Kill(1);
        text = await browser.ReadUntilAsync("Unknown – ");
        Assert.That(text, Does.Match(@"Unknown since [^\n]+: there is no connection to corosync"));
        await PhotographAsync(browser, "unknown");

        gateway.Process.Signal(NodeProcess.Kill);
        text = await browser.ReadUntilAsync("this page has no contact with the gateway");
        Assert.That(text, Does.StartWith("Unknown – ").And.Contain("It last said: unknown."));
        await PhotographAsync(browser, "lost");
    }

    [Test]
    public async Task Page_reports_what_Pacemaker_knows_of_the_nodes()
    {
        FakeCrmMon pacemaker = new(Folder, FakeCrmMon.Answer(node2: "online standby", node3: "unclean"));
        await using GatewayProcess gateway = await StartBesideAsync(pacemaker);
        await gateway.UntilAsync("quorate");
        Simulator.Cluster.Partition([1, 2], [3]);
        await using Browser browser = await OpenAsync(gateway.Address);
        string text = await browser.ReadUntilAsync("absent, not fenced yet");
        Assert.That(text, Does.Match(@"node1 \(this node\)\s+member\s+1"));
        Assert.That(text, Does.Match(@"node2\s+member, standby\s+1"));
        Assert.That(text, Does.Match(@"node3\s+absent, not fenced yet: resources wait\s+1"));
        Assert.That(text, Does.Contain("Fencing of node3 is pending.").And.Contain("See 'stonith_admin --history"));
        await PhotographAsync(browser, "pacemaker");
    }

    // A gateway that is stopped closes nothing: only the missing heartbeats tell.
    [Test]
    public async Task Page_believes_no_gateway_that_is_silent()
    {
        await using GatewayProcess gateway = await StartLiveAsync();
        await gateway.UntilAsync("quorate");
        await using Browser browser = await OpenAsync(gateway.Address);
        await browser.ReadUntilAsync("Quorate – ");
        gateway.Process.Signal(Stop);
        string text = await browser.ReadUntilAsync("this page has no contact with the gateway");
        Assert.That(text, Does.StartWith("Unknown – ").And.Contain("It last said: quorate."));
        gateway.Process.Signal(Continue);
        await browser.ReadUntilAsync("Quorate – ");
    }

    [Test]
    public async Task Nobody_leads_only_if_this_node_would_hear_of_a_leader()
    {
        string name = "test" + Guid.NewGuid().ToString("N").PadRight(60, 'w');
        string key = "quorum_managed.leader." + name;
        await using GatewayProcess gateway = await StartBesideAsync(NoPacemaker(), "--leader", name);
        await using Browser browser = await OpenAsync(gateway.Address);
        await browser.ReadUntilAsync($"{name}: nobody.");
        await PhotographAsync(browser, "nobody");
        Simulator.SetKey(key, CmapValue.Of("version=1 token=7 since=1"));
        await browser.ReadUntilAsync($"{name}: this node. Pacemaker has chosen it, but no program leads there.");
        Simulator.Cluster.Partition([1], [2, 3]);
        await browser.ReadUntilAsync($"{name}: not known, because this node is not quorate.");
        Simulator.SetKey(key, null);
        Simulator.Cluster.SetExpectedVotes(1);
        await browser.ReadUntilAsync($"{name}: not known, because this node is quorate without a majority.");
        Simulator.Cluster.Heal();
        await browser.ReadUntilAsync($"{name}: nobody.");
    }

    [Test]
    public async Task Each_fact_of_a_lost_gateway_is_dimmed_and_still_readable([Values("light", "dark")] string scheme)
    {
        Simulator.SetKey("quorum_managed.leader.billing", CmapValue.Of("version=1 token=7 since=1"));
        await using GatewayProcess gateway = await StartBesideAsync(NoPacemaker(), "--leader", "billing");
        await using Browser browser = await OpenAsync(gateway.Address);
        await browser.ReadUntilAsync("Leader of billing: this node.");
        gateway.Process.Signal(NodeProcess.Kill);
        await browser.ReadUntilAsync("this page has no contact with the gateway");
        await browser.PhotographAsync(Path.Combine(Pictures ?? Folder, $"quorum-page-dim-{scheme}.png"), scheme, 1000);
        Assert.That((await browser.EvaluateAsync(BadlyDimmed)).GetString(), Is.Empty);
    }

    [Test]
    public async Task Age_grows_while_the_gateway_is_silent()
    {
        await using GatewayProcess gateway = await StartLiveAsync();
        await using Browser browser = await OpenAsync(gateway.Address);
        await browser.ReadUntilAsync("Quorate – ");
        gateway.Process.Signal(Stop);
        await browser.ReadUntilAsync("this page has no contact with the gateway");
        await browser.UntilAsync("parseFloat(document.getElementById('age').textContent) > 12");
    }

    [Test]
    public async Task Stream_that_hangs_is_replaced()
    {
        await using GatewayProcess gateway = await StartLiveAsync();
        await using Relay relay = new(gateway);
        await using Browser browser = await OpenAsync(relay.Address);
        await browser.ReadUntilAsync("Quorate – ");
        relay.ForgetConnections();
        Simulator.Cluster.Partition([1], [2, 3]);
        await browser.ReadUntilAsync("Not quorate – ");
    }

    [Test]
    public async Task Start_of_the_gateway_is_not_the_start_of_quorum()
    {
        await using GatewayProcess gateway = await StartLiveAsync();
        await using Browser browser = await OpenAsync(gateway.Address);
        Assert.That(
            await browser.ReadUntilAsync("Quorate, ring "),
            Does.Contain("\nAt least since ").And.Contain("The gateway started"));
        Simulator.Cluster.Partition([1], [2, 3]);
        await browser.ReadUntilAsync("Not quorate, ring ");
        Assert.That(await browser.ReadAsync(), Does.Contain("\nSince "));
    }

    [Test]
    public async Task Members_and_ring_are_empty_without_corosync()
    {
        await using GatewayProcess gateway = await StartLiveAsync();
        await using Browser browser = await OpenAsync(gateway.Address);
        await browser.ReadUntilAsync("Members\n1 2 3");
        Simulator.Cluster.Kill(1);
        Assert.That(await browser.ReadUntilAsync("Unknown – "), Does.Contain("Members\n–\nRing\n–\n"));
    }

    [Test]
    public async Task Minority_has_no_majority_and_reads_the_reason_first()
    {
        Simulator.Cluster.Partition([1], [2, 3]);
        await using GatewayProcess gateway = await StartLiveAsync();
        string reason = (await gateway.GetUntilAsync(
            "/status",
            static answer => answer.Text("explanation")?.StartsWith("Not known", StringComparison.Ordinal) == false,
            "the reason")).Text("explanation")!;
        await using Browser browser = await OpenAsync(gateway.Address);
        string text = await browser.ReadUntilAsync(reason);
        Assert.That(text, Does.Contain("Majority\nno"));
        Assert.That(text[..text.IndexOf(reason, StringComparison.Ordinal)], Does.Match(@"ince [^\n]+\s+$"));
    }

    [Test]
    public async Task Pacemaker_is_missed_only_after_it_has_run()
    {
        FakeCrmMon pacemaker = NoPacemaker();
        await using GatewayProcess gateway = await StartBesideAsync(pacemaker);
        await using Browser browser = await OpenAsync(gateway.Address);
        Assert.That(await browser.ReadUntilAsync("Pacemaker does not run"), Does.Not.Contain("Not known: Pacemaker"));
        await pacemaker.SayAsync(FakeCrmMon.Answer());
        await browser.ReadUntilAsync("Pacemaker was asked at ");
        await pacemaker.SayAsync(NotRunning);
        await browser.ReadUntilAsync("Not known: Pacemaker. Pacemaker does not run");
    }

    [TestCase(32, "node", 320)]
    [TestCase(3, "databaseserver.frankfurt.production.example.com", 320)]
    public async Task Table_of_nodes_fits_a_phone(int count, string name, int width)
    {
        SimulatedCluster cluster = new(Enumerable.Range(1, count).Select(id => new SimulatedNode((uint)id)
        {
            Name = string.Create(CultureInfo.InvariantCulture, $"{name}{id}"),
            Addresses = [new([10, 0, 0, (byte)id]), new([10, 0, 1, (byte)id])],
        }));
        cluster.Kill(2);
        await using QuorumSimulator simulator = QuorumSimulator.Start(new() { Cluster = cluster });
        await using GatewayProcess gateway = await GatewayProcess.StartAsync("--endpoint", simulator.Endpoint);
        await using Browser browser = await OpenAsync(gateway.Address);
        await browser.ReadUntilAsync("link 1 down");
        await browser.ReadUntilAsync("link 1 up");
        await browser.PhotographAsync(Path.Combine(Pictures ?? Folder, $"quorum-page-{name}.png"), "light", width);
        Assert.That(
            (await browser.EvaluateAsync("(box => box.scrollWidth - box.clientWidth)(document.querySelector('.wide'))"))
                .GetInt32(),
            Is.Zero);
        Assert.That(await LinesOfAsync(browser, "document.querySelector('.link.bad')"), Is.EqualTo(1), "link 0 down");
    }

    [Test]
    public async Task State_of_a_change_is_not_split_on_a_phone()
    {
        Simulator.Cluster.Partition([1], [2, 3]);
        await using GatewayProcess gateway = await StartLiveAsync();
        await using Browser browser = await OpenAsync(gateway.Address);
        await browser.ReadUntilAsync("Not quorate, ring ");
        await browser.PhotographAsync(Path.Combine(Pictures ?? Folder, "quorum-page-changes.png"), "light", 320);

        Assert.That(
            await LinesOfAsync(browser, "document.querySelector('#changes .bad')", "Not quorate".Length),
            Is.EqualTo(1));
    }

    [Test]
    public async Task Standby_on_the_leaders_own_node_is_told_apart_and_the_leaders_name_stays_selected()
    {
        await using SimulatorGroup nodes = SimulatorGroup.Start(3);
        await using GatewayProcess gateway = await GatewayProcess.StartAsync(
            "--endpoint", nodes[1].Endpoint, "--leader", "billing", "--interval", "200ms", "--max-staleness", "10m");
        await using CpgConnection leader = await JoinAsync(nodes[2], "quorum_managed.election.billing");
        await using CpgConnection beside = await JoinAsync(nodes[2], "quorum_managed.election.billing");
        await using CpgConnection board = await JoinAsync(nodes[2], "quorum_managed.leaders.billing");
        await Wait.UntilAsync(() => board.GetMembers("quorum_managed.leaders.billing").Count == 2, "the gateway");
        await board.SendAsync("source=Election\ntoken=7\nsince=1\n\n"u8.ToArray());
        await using Browser browser = await OpenAsync(gateway.Address);
        await browser.ReadUntilAsync("billing: node2. 1 standby on the same node. No other node would take over.");
        await PhotographAsync(browser, "standby");
        await SelectAsync(browser, "#leaders", "node2");

        await using CpgConnection elsewhere = await JoinAsync(nodes[3], "quorum_managed.election.billing");

        await browser.ReadUntilAsync("billing: node2. 2 standbys.");
        Assert.That(await SelectionAsync(browser), Is.EqualTo("node2"));
    }

    [Test]
    public async Task Selected_node_stays_selected_when_its_row_changes()
    {
        await using GatewayProcess gateway = await StartLiveAsync();
        await using Browser browser = await OpenAsync(gateway.Address);
        await browser.ReadUntilAsync("link 0 up");
        await SelectAsync(browser, "#nodes", "node3");

        Simulator.Cluster.Partition([1, 2], [3]);

        await browser.ReadUntilAsync("link 0 down");
        Assert.That(await SelectionAsync(browser), Is.EqualTo("node3"));
    }

    [Test]
    public async Task Sentences_of_a_silent_gateway_are_marked_as_old_until_it_is_back()
    {
        Simulator.SetKey("quorum_managed.leader.billing", CmapValue.Of("version=1 token=7 since=1"));
        await using GatewayProcess gateway = await StartBesideAsync(NoPacemaker(), "--leader", "billing");
        await using Browser browser = await OpenAsync(gateway.Address);
        await browser.ReadUntilAsync("\nLeader of billing: this node.");
        await browser.ReadUntilAsync("\nQuorate with 3 of 3 votes");

        gateway.Process.Signal(Stop);

        Assert.That(
            await browser.ReadUntilAsync("this page has no contact with the gateway"),
            Does.Contain("\nLast known: Quorate with 3 of 3 votes").And.Contain("\nLast known: Leader of billing"));
        gateway.Process.Signal(Continue);
        Assert.That(await browser.ReadUntilAsync("Quorate – "), Does.Not.Contain("Last known"));
    }

    [Test]
    public async Task Title_names_the_node_and_its_cluster_even_when_corosync_is_gone()
    {
        await using GatewayProcess gateway = await StartLiveAsync();
        await using Browser browser = await OpenAsync(gateway.Address);
        await browser.ReadUntilAsync("Quorate – node1 – simulated\n");

        Simulator.Cluster.Kill(1);

        Assert.That(await browser.ReadUntilAsync("Not known: "), Does.Contain(" – node1 – simulated\n"));
    }

    // A browser has six connections to a host.
    [Test]
    public async Task Hidden_tab_frees_its_connection_and_claims_no_state()
    {
        await using GatewayProcess gateway = await StartLiveAsync();
        await using Browser browser = await OpenAsync(gateway.Address);
        await browser.ReadUntilAsync("Quorate – node1 – simulated");
        for (int tab = 2; tab <= 8; tab++)
        {
            await browser.OpenTabAsync(gateway.Address, "Quorate – ");
        }

        Assert.That(await browser.ReadAsync(), Does.StartWith("node1 – simulated\n").And.Contain("\nUnknown\n"));
        Simulator.Cluster.Partition([1], [2, 3]);
        await browser.BringToFrontAsync();
        await browser.ReadUntilAsync("Not quorate – ");
    }

    [Test]
    public async Task Selected_change_stays_selected_when_others_follow()
    {
        await using GatewayProcess gateway = await StartLiveAsync();
        await using Browser browser = await OpenAsync(gateway.Address);
        await browser.ReadUntilAsync("Quorate, ring ");
        await browser.EvaluateAsync("getSelection().selectAllChildren(document.querySelector('#changes li')), true");
        Simulator.Cluster.Partition([1], [2, 3]);
        await browser.ReadUntilAsync("Not quorate, ring ");
        Assert.That(
            (await browser.EvaluateAsync("getSelection().toString()")).GetString(), Does.Contain("Quorate, ring "));
    }

    [Test]
    public async Task Unknown_has_the_date_of_its_first_change()
    {
        await using GatewayProcess gateway = await StartLiveAsync();
        await using Browser browser = await OpenAsync(gateway.Address);
        await browser.ReadUntilAsync("Quorate – ");
        gateway.Process.Signal(NodeProcess.Kill);
        Assert.That(await browser.ReadUntilAsync("no contact"), Does.Match(@"Unknown since [^\n]*20\d\d"));

        // After a pause of the gateway, "since" is the end of that pause.
        const string detail = """
            detail({ state: "STATE", since: "2031-06-01T00:00Z", reasonText: "", changes: [
              { state: "STATE", time: "2031-06-01T00:00Z" },
              { state: "unknown", time: "2030-06-01T00:00Z" },
              { state: "quorate", time: "2029-06-01T00:00Z" }] })
            """;
        Assert.That(await DetailAsync("unknown"), Does.Match("^Unknown since .*2030"));
        Assert.That(await DetailAsync("inquorate"), Does.Match("^At least since .*2031"));

        async Task<string?> DetailAsync(string state) =>
            (await browser.EvaluateAsync(detail.Replace("STATE", state, StringComparison.Ordinal))).GetString();
    }

    private static async Task<CpgConnection> JoinAsync(QuorumSimulator node, string group)
    {
        CpgConnection member = await CpgConnection.ConnectAsync(new()
        {
            Endpoint = QuorumEndpoint.Parse(node.Endpoint),
            ConnectTimeout = Wait.Bound,
            RequestTimeout = Wait.Bound,
        });
        await member.JoinAsync(group);
        return member;
    }

    // Selects a word, as a double click does.
    private static Task<JsonElement> SelectAsync(Browser browser, string selector, string word) =>
        browser.EvaluateAsync($$"""
            (texts => {
              while (!texts.nextNode().data.includes("{{word}}"));
              const start = texts.currentNode.data.indexOf("{{word}}");
              getSelection().setBaseAndExtent(texts.currentNode, start, texts.currentNode, start + {{word.Length}});
              return true;
            })(document.createTreeWalker(document.querySelector("{{selector}}"), NodeFilter.SHOW_TEXT))
            """);

    private static async Task<string?> SelectionAsync(Browser browser) =>
        (await browser.EvaluateAsync("getSelection().toString()")).GetString();

    // On how many lines the first letters of an element stand.
    private static async Task<int> LinesOfAsync(Browser browser, string element, int letters = int.MaxValue) =>
        (await browser.EvaluateAsync($$"""
            (text => {
              const range = document.createRange();
              range.setStart(text, 0);
              range.setEnd(text, Math.min({{letters}}, text.length));
              return range.getClientRects().length;
            })({{element}}.firstChild)
            """)).GetInt32();

    private FakeCrmMon NoPacemaker() => new(Folder, NotRunning, constraints: "<constraints/>");

    private Task<Browser> OpenAsync(string address) => Browser.OpenAsync(address, Path.Combine(Folder, "browser"));

    // No width makes a person scroll sideways.
    private async Task PhotographAsync(Browser browser, string name)
    {
        foreach ((string scheme, int width) in Looks)
        {
            string path = Path.Combine(
                Pictures ?? Folder,
                string.Create(CultureInfo.InvariantCulture, $"quorum-page-{name}-{scheme}-{width}.png"));
            await browser.PhotographAsync(path, scheme, width);
            await browser.FitsAsync(path);
            if (Pictures is null)
            {
                File.Delete(path);
            }
        }
    }
}
