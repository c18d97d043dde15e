using System.Runtime.Versioning;
using System.Xml.Linq;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Pacemaker;

/// <summary>
/// The ways to write a constraint. Pacemaker's own tools answer from a file, beside a simulated corosync.
/// </summary>
[Category("Corosync")]
[Category(Lane.Forecasts)]
[NotWith(Surroundings.OtherReleases, "The answers depend on the release of Pacemaker, not on that of corosync.")]
[UnsupportedOSPlatform("windows")]
public sealed class ConstraintFormTests
{
    private const string Dummy = "class='ocf' provider='pacemaker' type='Dummy'";
    private const string Web = $"<primitive id='web' {Dummy}/>";
    private const string Forecast = "check --without node1 --services";
    private const string Moves = "web moves to node2";
    private const string Depends = "web has no known place: that depends on the node attribute web-live";
    private const string NotUnderstood = "the constraint place has a form";

    // Each node has the permanent attribute web-fixed and the transient attribute web-live.
    [TestCase("^(web)$", "score-attribute='%1-live'", "#uname", 2, Depends)]
    [TestCase("(w|web)", "score='INFINITY'", "%0-live", 2, Depends)]
    [TestCase("^([[:alpha:]]+)$", "score-attribute='%1-fixed'", "%1-fixed", 0, Moves)]
    [TestCase("^(mail)$", "score-attribute='%1-live'", "%1-live", 0, Moves)]
    [TestCase(@"^(\w+)$", "score-attribute='%1-live'", "#uname", 2, NotUnderstood)]
    [TestCase("^(web)$", "score='1'", "%2-live", 2, NotUnderstood)]
    [TestCase(@"^\w+$", "score='1'", "web-fixed", 0, Moves)]
    public async Task Submatch_is_expanded_or_its_constraint_is_named(
        string pattern, string score, string attribute, int code, string words)
    {
        CommandResult result = await AskAsync(Forecast, Web, Location($"rsc-pattern='{pattern}'", score, attribute));
        Assert.That(result.Output, Does.Contain(words), result.Error);
        Assert.That(result.ExitCode, Is.EqualTo(code));
    }

    [Test]
    public async Task Rule_of_another_constraint_gets_the_submatches_of_the_one_that_refers_to_it()
    {
        CommandResult result = await AskAsync(
            Forecast,
            Web,
            Location("rsc-pattern='^(mail)$'", "score-attribute='%1-live'", "#uname")
            + "<rsc_location rsc-pattern='^(web)$'><rule id-ref='rule'/></rsc_location>");
        Assert.That(result.Output, Does.Contain(Depends), result.Error);
    }

    [TestCase(Dummy, 0, Moves)]
    [TestCase("class='ocf' provider='unreadable' type='web'", 2, "give one node a permanent value")]
    public async Task Attribute_that_no_node_has_counts_only_if_an_agent_may_set_it(
        string agent, int code, string words)
    {
        CommandResult result = await AskAsync(
            Forecast, $"<primitive id='web' {agent}/>", Location("rsc='web'", "score='-INFINITY'", "drain"));
        Assert.That(result.Output, Does.Contain(words), result.Error);
        Assert.That(result.ExitCode, Is.EqualTo(code));
    }

    // Each resource is stopped by a constraint of another form. The last three are stopped only by their ban.
    [Test]
    public async Task Service_that_is_stopped_on_purpose_is_no_problem_however_that_is_written()
    {
        string[] plain = ["million", "more", "shared", "own-score", "after", "ban-weak", "ban-loose", "ban-optional"];
        string resources = $"""
            <template id='vm' {Dummy}/><group><primitive id='vm1' template='vm'/></group>
            <template id='disk' {Dummy}/>
            <primitive id='base' template='disk'>
              <meta_attributes><nvpair name='target-role' value='Stopped'/></meta_attributes>
            </primitive>
            {string.Concat(plain.Select(static id => $"<primitive id='{id}' {Dummy}/>"))}
            """;
        CommandResult result = await AskAsync("status --json", resources, $"""
            <rsc_ticket rsc='vm' ticket='site'/>
            <rsc_order first='disk' then='after'/>
            <rsc_colocation rsc='million' with-rsc='base' score='1000000'/>
            <rsc_colocation rsc='more' with-rsc='base' score='+5000000000'/>
            <rsc_order kind='Optional'>{Set("shared", "id='set'")}</rsc_order>
            <rsc_colocation score='INFINITY'><resource_set id-ref='set'/></rsc_colocation>
            <rsc_colocation score='1'>{Set("own-score", "score='INFINITY'")}</rsc_colocation>
            <rsc_colocation rsc='ban-weak' with-rsc='base' score='999999'/>
            <rsc_order>{Set("ban-loose", "sequential='0'")}</rsc_order>
            <rsc_order>{Set("ban-optional", "kind='Optional'")}</rsc_order>
            {Location("rsc-pattern='^ban-'", "score='-INFINITY'", "#uname")}
            """);
        Assert.That(
            QuorumCli.Parse(result.Output).GetProperty("problems").EnumerateArray()
                .Select(static problem => problem.GetProperty("service").GetString()),
            Is.EquivalentTo(plain[^3..]));

        static string Set(string id, string options) =>
            $"<resource_set {options}><resource_ref id='base'/><resource_ref id='{id}'/></resource_set>";
    }

    private static string Location(string resource, string score, string attribute) =>
        $"<rsc_location id='place' {resource}><rule id='rule' {score}>"
        + $"<expression attribute='{attribute}' operation='defined'/></rule></rsc_location>";

    private static string CibOf(string resources, string constraints)
    {
        XElement cib = XElement.Parse($"""
            <cib crm_feature_set='3.10.0' validate-with='pacemaker-3.7' epoch='1' num_updates='0' admin_epoch='0'
                have-quorum='1' dc-uuid='1'>
              <configuration>
                <crm_config>
                  <cluster_property_set><nvpair name='stonith-enabled' value='false'/></cluster_property_set>
                </crm_config>
                <nodes>{Each(static n => $"<node id='{n}' uname='node{n}'>{Attribute("web-fixed")}</node>")}</nodes>
                <resources>{resources}</resources>
                <constraints>{constraints}</constraints>
              </configuration>
              <status>{Each(State)}</status>
            </cib>
            """);
        foreach ((int index, XElement element) in cib.Elements().Elements().Descendants().Index())
        {
            if ((element.Attribute("id") ?? element.Attribute("id-ref")) is null)
            {
                element.SetAttributeValue("id", $"e{index}");
            }
        }

        return cib.ToString();

        static string Each(Func<char, string> node) => string.Concat("123".Select(node));

        static string Attribute(string name) =>
            $"<instance_attributes><nvpair name='{name}' value='1'/></instance_attributes>";

        static string State(char n) =>
            $"<node_state id='{n}' uname='node{n}' in_ccm='true' crmd='online' join='member' expected='member'>"
            + $"<transient_attributes>{Attribute("web-live")}</transient_attributes></node_state>";
    }

    private static async Task<CommandResult> AskAsync(string command, string resources, string constraints)
    {
        PacemakerCluster.Require();

        // The tools of another release run in its root directory, where the folder has to have the same path.
        const string Script = """
            if [ "$QUORUM_TEST_CHROOT" ]; then mount --bind /tmp "$QUORUM_TEST_CHROOT/tmp"; fi
            export TMPDIR=$(mktemp -d -p /tmp); trap 'rm -r "$TMPDIR"' EXIT
            for tool in crm_mon cibadmin crm_simulate; do
                printf '#!/bin/sh\nCIB_file=%s exec /usr/sbin/chroot "%s" /usr/sbin/%s "$@"\n' \
                    "$TMPDIR/cib" "${QUORUM_TEST_CHROOT:-/}" $tool >"$TMPDIR/$tool"
                chmod +x "$TMPDIR/$tool"
            done
            PATH=$TMPDIR:$PATH
            printf %s "$CIB" >"$TMPDIR/first"
            CIB_shadow_dir=$TMPDIR crm_simulate --simulate --xml-file "$TMPDIR/first" --save-output "$TMPDIR/cib" >&2
            "$@"
            """;
        await using QuorumSimulator corosync = QuorumSimulator.Start();
        await using NodeProcess run = NodeProcess.Start(
            ["unshare", "--mount", "sh", "-ec", Script, "sh", .. QuorumCli.Command(command.Split(' '))],
            [new("CIB", CibOf(resources, constraints)), new("QUORUM_ENDPOINT", corosync.Endpoint)]);
        return await run.WaitAsync(Wait.Bound);
    }
}
