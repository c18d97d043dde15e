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
        JsonElement status =
            await StatusAsync(new FakeCrmMon(Folder, "", FakeCrmMon.Outcomes[outcome].Script), nobodyLeads);
        Assert.That(status.GetProperty("pacemaker").GetProperty("inUse").GetBoolean(), Is.EqualTo(isInUse));
        Assert.That(NobodyLeads(status), Is.EqualTo(nobodyLeads));
    }

    [TestCase("role=\"Stopped\" active=\"false\">", true)]
    [TestCase("role=\"Started\" active=\"true\"><node name=\"node2\" id=\"2\"/>", false)]
    public async Task Nobody_leads_unless_Pacemaker_has_chosen_a_node(string resource, bool nobodyLeads)
    {
        string answer = FakeCrmMon.Answer().Replace(
            "<resources/>", $"<resources>{Leader}{resource}</resource></resources>", StringComparison.Ordinal);
        JsonElement status = await StatusAsync(new FakeCrmMon(Folder, answer), nobodyLeads);
        Assert.That(NobodyLeads(status), Is.EqualTo(nobodyLeads));
    }

    [Test]
    public async Task Node_without_quorum_does_not_say_that_nobody_leads()
    {
        Simulator.Cluster.Partition([1], [2, 3]);
        Assert.That(NobodyLeads(await StatusAsync(new FakeCrmMon(Folder, FakeCrmMon.Answer()), false)), Is.False);
    }

    [Test]
    public async Task Minority_whose_quorum_was_forced_does_not_say_that_nobody_leads()
    {
        Simulator.Cluster.Partition([1], [2, 3]);
        Simulator.Cluster.SetExpectedVotes(1);
        JsonElement status =
            await StatusAsync(new FakeCrmMon(Folder, "", FakeCrmMon.Outcomes["NotRunning"].Script), false);
        Assert.That((status.GetProperty("quorate").GetBoolean(), NobodyLeads(status)), Is.EqualTo((true, false)));
    }

    private static bool NobodyLeads(JsonElement status) =>
        status.GetProperty("leaders")[0].GetProperty("nobodyLeads").GetBoolean();

    // A status that has the answers of corosync and Pacemaker, after a leader has had its second to answer. A busy
    // gateway begins that second late, so a test that expects "nobody" waits for it.
    private async Task<JsonElement> StatusAsync(FakeCrmMon pacemaker, bool expectsNobody)
    {
        await using GatewayProcess gateway = await StartBesideAsync(pacemaker, "--leader", "billing");
        DateTimeOffset first = TimeOf(await gateway.GetUntilAsync("/status", HasAnswers, "both answers"));
        return (await gateway.GetUntilAsync(
            "/status",
            answer => HasAnswers(answer)
                && (expectsNobody ? NobodyLeads(answer.Json) : TimeOf(answer) > first.AddSeconds(1.5)),
            "the end of the leader's time to answer")).Json;

        static DateTimeOffset TimeOf(GatewayAnswer answer) => answer.Json.GetProperty("time").GetDateTimeOffset();

        static bool HasAnswers(GatewayAnswer answer) => answer.Text("state") != "unknown"
            && answer.Text("explanation") is not null
            && answer.Json.GetProperty("pacemaker").ValueKind == JsonValueKind.Object
            && answer.Json.GetProperty("leaders")[0].GetProperty("error").ValueKind == JsonValueKind.Null;
    }
}
