using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Pacemaker;

/// <summary>
/// Mistakes with the resource agent <c>ocf:quorum:leader</c> on a real Pacemaker: no node is fenced, and a leader that has
/// nothing to do with the mistake goes on leading. LeaderAgentTests has each action by itself.
/// </summary>
[Category("Corosync")]
[NonParallelizable]
[Category(Lane.Patient), Category(Lane.Rare)]
[NotWith(Surroundings.OtherReleases, "Their root directories have no Pacemaker.")]
public sealed class PacemakerAgentTests
{
    private const string Key = "quorum_managed.leader.billing";

    private PacemakerCluster? _cluster;

    private PacemakerCluster Cluster => _cluster!;

    [OneTimeSetUp]
    public async Task StartClusterAsync()
    {
        PacemakerCluster.Require();
        _cluster = await PacemakerCluster.StartAsync(2);
        // A leader that balances the load would move whenever a resource comes.
        await ApplyAsync("--create", Resource("billing", meta: "resource-stickiness=100"));
    }

    [OneTimeTearDown]
    public async Task EndClusterAsync()
    {
        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
        }
    }

    [TestCase("wrong", "grace=10x", "", "grace is '10x'")]
    [TestCase("wrong", "grace=10x", "target-role=Stopped", "")]
    [TestCase("wrong", "above=many", "", "above is 'many'")]
    [TestCase("wrong", "hung=kill", "", "hung is 'kill'")]
    [TestCase("wrong", "name=two words", "", "the name 'two words'")]
    [TestCase("invoices.billing", "", "", "the name 'invoices.billing'")]
    [TestCase("wrong", "grace=10x", "is-managed=false", "")]
    [TestCase("wrong", "", "requires=quorum", "with requires=quorum")]
    public async Task Resource_with_a_mistake_fences_nobody(string id, string parameters, string meta, string reason)
    {
        string leader = await LeaderAsync();
        await ApplyAsync("--create", Resource(id, parameters, meta));
        Assert.That(await StatusAsync(), Does.Contain(reason));
        await ApplyAsync("--delete", $"<primitive id='{id}'/>");
        await NobodyIsFencedAsync(leader);
    }

    [Test]
    public async Task Clone_is_refused_and_fences_nobody()
    {
        string leader = await LeaderAsync();
        await ApplyAsync("--create", $"<clone id='clones'>{Resource("cloned")}</clone>");
        Assert.That(await StatusAsync(), Does.Contain("a clone cannot lead"));
        await ApplyAsync("--delete", "<clone id='clones'/>");
        await NobodyIsFencedAsync(leader);
    }

    [Test]
    public async Task Mistake_in_an_update_stops_the_leader_until_it_is_corrected()
    {
        string leader = await LeaderAsync();
        await ApplyAsync("--create", Resource("updated", "grace=10"));
        Assert.That(await KeysAsync(), Does.Contain("leader.updated "));

        await ApplyAsync("--modify", Resource("updated", "grace=10x"));
        Assert.That(await KeysAsync(), Does.Not.Contain("leader.updated "));
        Assert.That(await StatusAsync(), Does.Contain("grace is '10x'"));

        await ApplyAsync("--modify", Resource("updated", "grace=10s"));
        Assert.That(await KeysAsync(), Does.Contain("leader.updated "));
        await ApplyAsync("--delete", "<primitive id='updated'/>");
        await NobodyIsFencedAsync(leader);
    }

    [TestCase("false")]
    [TestCase("Off")]
    public async Task Resource_starts_only_when_fencing_is_on_again_and_a_leader_continues(string off)
    {
        string leader = await LeaderAsync();
        await SetFencingAsync(off);
        await ApplyAsync("--create", Resource("unfenced"));
        (string status, string keys) = (await StatusAsync(), await KeysAsync());

        await SetFencingAsync("yes");
        await Cluster.RunAsync("exec", "1", "crm_resource", "--cleanup", "--resource", "unfenced");
        await Cluster.RunAsync(
            "exec", "1", "sh", "-c", "until crm_mon -1 | grep -q 'unfenced.*Started'; do sleep 0.5; done");
        await ApplyAsync("--delete", "<primitive id='unfenced'/>");
        Assert.That(status, Does.Contain("fencing is off").And.Contain("(Source=Election)"));
        Assert.That(keys, Does.Not.Contain("leader.unfenced "));
        await NobodyIsFencedAsync(leader);

        Task SetFencingAsync(string value) =>
            Cluster.RunAsync("exec", "1", "crm_attribute", "--name", "stonith-enabled", "--update", value);
    }

    [Test]
    public async Task Remote_node_is_not_fenced()
    {
        string leader = await LeaderAsync();
        await Cluster.RunAsync("remote", "3");
        await ApplyAsync(
            "--create",
            """
            <primitive id='node3' class='ocf' provider='pacemaker' type='remote'><instance_attributes id='node3-a'>
              <nvpair id='node3-a1' name='server' value='10.79.0.3'/></instance_attributes></primitive>
            """);
        // Pacemaker tries the emptiest node first.
        await ApplyAsync("--create", Resource("beside"));
        string status = await StatusAsync();
        Assert.That(status, Does.Contain("RemoteOnline: [ node3 ]"));
        Assert.That(status, Does.Match(@"beside\s+\(ocf:quorum:leader\):\s+Started node[12]"));
        await ApplyAsync("--delete", "<primitive id='beside'/>");
        await ApplyAsync("--delete", "<primitive id='node3'/>");
        await NobodyIsFencedAsync(leader);
    }

    // After a cut both would have acted: PacemakerLeaderTests has the cut.
    [Test]
    public async Task Second_resource_with_the_name_does_not_lead()
    {
        string leader = await LeaderAsync();
        await ApplyAsync("--create", Resource("invoices.billing", "name=billing"));
        Assert.That(await StatusAsync(), Does.Contain("the resource 'billing' leads as 'billing' already"));
        await ApplyAsync("--delete", "<primitive id='invoices.billing'/>");
        await NobodyIsFencedAsync(leader);
    }

    [Test]
    public async Task Changed_grace_leaves_the_leader_alone()
    {
        string leader = await LeaderAsync();
        await ApplyAsync("--modify", Resource("billing", "grace=12s", "resource-stickiness=100"));
        await NobodyIsFencedAsync(leader);
    }

    // Clusters of virtual machines have allow-migrate=true among the defaults of all resources.
    [Test]
    public async Task Leader_that_may_migrate_moves_there_and_back()
    {
        string leader = await LeaderAsync();
        await ApplyAsync("--create", Resource("migrant", meta: "allow-migrate=true"));
        for (int move = 0; move < 2; move++)
        {
            string target = await Cluster.RunAsync("exec", "1", "crm_resource", "-r", "migrant", "--locate", "--quiet")
                is "node1\n" ? "2" : "1";
            await Cluster.RunAsync("exec", "1", "crm_resource", "-r", "migrant", "--move", "--node", "node" + target);
            await Cluster.RunAsync("settle", "1");
            await Cluster.RunAsync("exec", target, "corosync-cmapctl", "-g", "quorum_managed.leader.migrant");
            Assert.That((await KeysAsync()).Split('\n'), Has.One.Contain("leader.migrant "));
        }

        Assert.That(await StatusAsync(), Does.Not.Contain("migrate_"));
        await Cluster.RunAsync("exec", "1", "crm_resource", "-r", "migrant", "--clear");
        await ApplyAsync("--delete", "<primitive id='migrant'/>");
        await NobodyIsFencedAsync(leader);
    }

    [Test]
    public async Task Start_by_hand_of_the_leader_changes_nothing()
    {
        string leader = await LeaderAsync();
        string node = (await StatusAsync()).Split("Started node", 3)[^1][..1];
        await Cluster.RunAsync("exec", node, "crm_resource", "--force-start", "-r", "billing");
        await NobodyIsFencedAsync(leader);
    }

    [Test]
    public async Task Agent_passes_the_tests_of_resource_agents()
    {
        Requirement.Check(
            Corosync.IsInstalled("ocf-tester") && Corosync.IsInstalled("xmllint")
                ? null
                : "Not installed: resource-agents and libxml2-utils.",
            Assert.Ignore,
            Assert.Fail);
        // Its DTD does not know what OCF 1.1 has added, and refuses Pacemaker's own agents for it.
        string output = await Cluster.RunAsync(
            "exec",
            "1",
            "sh",
            "-c",
            """
            sed 's/ reloadable="1"//; /name="reload-agent"/d' /usr/lib/ocf/resource.d/quorum/leader >/run/leader
            chmod 755 /run/leader && ocf-tester -n tested /run/leader
            """);
        Assert.That(output, Does.Contain("passed all tests"));
    }

    private static string Resource(string id, string parameters = "", string meta = "")
    {
        return $"""
            <primitive id='{id}' class='ocf' provider='quorum' type='leader'>
              {Set("instance_attributes", parameters)}{Set("meta_attributes", meta)}
              <operations>
                <op id='{id}-o1' name='monitor' interval='5s' timeout='20s'/>
                <op id='{id}-o2' name='monitor' interval='6s' timeout='20s' role='Stopped'/>
              </operations>
            </primitive>
            """;

        string Set(string element, string pair) => pair.Length == 0 ? "" :
            $"<{element} id='{id}-{element}'><nvpair id='{id}-{element}-1' name='{pair.Split('=')[0]}' "
            + $"value='{pair.Split('=')[1]}'/></{element}>";
    }

    // Returns when Pacemaker has nothing left to do.
    private async Task ApplyAsync(string action, string xml)
    {
        await Cluster.RunAsync("exec", "1", "cibadmin", action, "--scope", "resources", "--xml-text", xml);
        await Cluster.RunAsync("settle", "1");
    }

    private Task<string> StatusAsync() => Cluster.RunAsync("exec", "1", "crm_mon", "-1r");

    private async Task<string> KeysAsync()
    {
        const string Show = "corosync-cmapctl quorum_managed.leader || :";
        return await Cluster.RunAsync("exec", "1", "sh", "-c", Show)
            + await Cluster.RunAsync("exec", "2", "sh", "-c", Show);
    }

    // The key with its token.
    private async Task<string> LeaderAsync()
    {
        string[] keys =
            [.. (await KeysAsync()).Split('\n').Where(static line => line.StartsWith(Key, StringComparison.Ordinal))];
        Assert.That(keys, Has.Length.EqualTo(1));
        return keys[0];
    }

    private async Task NobodyIsFencedAsync(string leader)
    {
        Assert.That(Cluster.Fencings, Is.Empty);
        Assert.That(await LeaderAsync(), Is.EqualTo(leader));
    }
}
