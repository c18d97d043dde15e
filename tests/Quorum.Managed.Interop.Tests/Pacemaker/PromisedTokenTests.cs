using System.Globalization;

namespace Quorum.Managed.Interop.Tests.Pacemaker;

/// <summary>
/// The resource agent takes over a leader, whichever release of it has stored the fencing token. Each case was copied
/// from a real Pacemaker on which that agent ran: the configuration, the agent's state file, and its key in corosync.
/// The parameter above=4000000000000 has put the tokens ahead of the clock. Never change these texts.
/// </summary>
[Category("Corosync")]
[Category(Lane.Patient)]
[NotWith(Surroundings.OtherReleases, "Their root directories have no Pacemaker.")]
public sealed class PromisedTokenTests
{
    private const string Key = "quorum_managed.leader.billing";

    private const string TokenAlone =
        """
        <cluster_property_set id="quorum-leaders">
          <nvpair id="quorum-leaders-leader-token-billing" name="leader-token-billing" value="4000000000001"/>
        </cluster_property_set>
        """;

    private const string TokenAndTime =
        """
        <cluster_property_set id="quorum-leaders">
          <nvpair id="quorum-leaders-leader-token-billing" name="leader-token-billing" value="4000000000003"/>
          <nvpair id="quorum-leaders-leader-since-billing" name="leader-since-billing" value="1799101893"/>
        </cluster_property_set>
        <cluster_property_set id="quorum-leader-billing">
          <nvpair id="quorum-leader-billing-resource" name="leader-resource-billing" value="billing"/>
        </cluster_property_set>
        """;

    [OneTimeSetUp]
    public void RequirePacemaker() => PacemakerCluster.Require();

    // Written by the agent of commit ad36c5f5.
    [Test]
    public Task Leader_with_only_a_token_continues_and_the_next_token_is_higher() => TakeOverAsync(
        TokenAlone,
        state: "4000000000001\n",
        key: "version=1 token=4000000000001 since=1799101875 hung=fence",
        lastToken: 4000000000001);

    // Written by the agent of 0.9.9.
    [Test]
    public Task Leader_with_resource_and_time_continues_and_the_next_token_is_higher() => TakeOverAsync(
        TokenAndTime,
        state: "4000000000003 billing 1799101893\n",
        key: "version=1 token=4000000000003 since=1799101893 hung=fence",
        lastToken: 4000000000003);

    private static async Task TakeOverAsync(string configuration, string state, string key, long lastToken)
    {
        await using PacemakerCluster cluster = await PacemakerCluster.StartAsync(2);

        // A start runs a dozen of Pacemaker's tools, which is slow on a busy machine.
        await OnAsync(1, "crm_attribute", "--type", "op_defaults", "--name", "timeout", "--update", "100s");
        await OnAsync(1, "sh", "-c", "printf %s \"$0\" >/run/resource-agents/quorum-leader-billing", state);
        await OnAsync(1, "corosync-cmapctl", "-s", Key, "str", key);
        await OnAsync(
            1, "cibadmin", "--modify", "--allow-create", "--scope", "configuration", "--xml-text",
            $"""
            <configuration>
              <crm_config>{configuration}</crm_config>
              <resources>
                <primitive id="billing" class="ocf" provider="quorum" type="leader">
                  <meta_attributes id="stay">
                    <nvpair id="stay-1" name="resource-stickiness" value="100"/>
                  </meta_attributes>
                </primitive>
              </resources>
            </configuration>
            """);

        // Pacemaker's probe finds the resource running. Node 2 learns of that leader only from Pacemaker.
        await cluster.RunAsync("settle", "1");
        Assert.That(await OnAsync(1, "corosync-cmapctl", "-g", Key), Does.EndWith($"= {key}\n"));
        Assert.That(
            await OnAsync(2, QuorumCli.Command("leaders", "--json")),
            Does.StartWith("""{"election":"billing","node":1,"""));

        await OnAsync(1, "crm_resource", "--move", "--resource", "billing", "--node", "node2");
        await cluster.RunAsync("settle", "1");
        string nextToken = (await OnAsync(2, "corosync-cmapctl", "-g", Key)).Split(" token=")[1].Split(' ')[0];
        Assert.That(long.Parse(nextToken, CultureInfo.InvariantCulture), Is.GreaterThan(lastToken));
        Assert.That(cluster.Fencings, Is.Empty);

        // The agent restores a token from its state file. So only this shows that it still uses the stored entry, which
        // is all that is left after a reboot.
        Assert.That(
            await OnAsync(2, "cibadmin", "--query", "--xpath", "//nvpair[@id='quorum-leaders-leader-token-billing']"),
            Does.Contain($"value=\"{nextToken}\""));

        Task<string> OnAsync(int node, params string[] command) => cluster.RunAsync(["exec", $"{node}", .. command]);
    }
}
