using System.Text.Json;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Gateway.Tests;

/// <summary>The fields from which the page knows whether to say "nobody", and whether to miss Pacemaker.</summary>
public sealed class PacemakerRoleTests : SimulatedFixture
{
    private const string Leader = "<resource id=\"billing\" resource_agent=\"ocf:quorum:leader\" managed=\"true\" ";

    [TestCase("NotRunning", false, true)]
    [TestCase("Answered", true, true)]
    [TestCase("Refused", true, false)]
    public async Task Nobody_leads_unless_the_answer_of_a_running_Pacemaker_is_missing(
        string outcome, bool isInUse, bool nobodyLeads)
    {
        JsonElement status = await StatusAsync(new FakeCrmMon(Folder, "", FakeCrmMon.Outcomes[outcome].Script));
        Assert.That(status.GetProperty("pacemaker").GetProperty("inUse").GetBoolean(), Is.EqualTo(isInUse));
        Assert.That(NobodyLeads(status), Is.EqualTo(nobodyLeads));
    }

    [TestCase("role=\"Stopped\" active=\"false\">", true)]
    [TestCase("role=\"Started\" active=\"true\"><node name=\"node2\" id=\"2\"/>", false)]
    public async Task Nobody_leads_unless_Pacemaker_has_chosen_a_node(string resource, bool nobodyLeads)
    {
        string answer = FakeCrmMon.Answer().Replace(
            "<resources/>", $"<resources>{Leader}{resource}</resource></resources>", StringComparison.Ordinal);
        Assert.That(NobodyLeads(await StatusAsync(new FakeCrmMon(Folder, answer))), Is.EqualTo(nobodyLeads));
    }

    [Test]
    public async Task Node_without_quorum_does_not_say_that_nobody_leads()
    {
        Simulator.Cluster.Partition([1], [2, 3]);
        Assert.That(NobodyLeads(await StatusAsync(new FakeCrmMon(Folder, FakeCrmMon.Answer()))), Is.False);
    }

    private static bool NobodyLeads(JsonElement status) =>
        status.GetProperty("leaders")[0].GetProperty("nobodyLeads").GetBoolean();

    // The first status that has the answers of corosync and Pacemaker.
    private async Task<JsonElement> StatusAsync(FakeCrmMon pacemaker)
    {
        await using GatewayProcess gateway = await StartBesideAsync(pacemaker, "--leader", "billing");
        await gateway.GetUntilAsync("/status", HasAnswers, "both answers");

        // An answer can arrive while a status is being written, so that only its later fields show it.
        return (await gateway.GetUntilAsync("/status", HasAnswers, "both answers")).Json;

        static bool HasAnswers(GatewayAnswer answer) => answer.Text("state") != "unknown"
            && answer.Text("explanation") is not null
            && answer.Json.GetProperty("pacemaker").ValueKind == JsonValueKind.Object
            && answer.Json.GetProperty("leaders")[0].GetProperty("error").ValueKind == JsonValueKind.Null;
    }
}
