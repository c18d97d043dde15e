using System.Text.Json;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Gateway.Tests;

/// <summary>Root's gateway passes Pacemaker's state on to its clients only if somebody has chosen that.</summary>
public sealed class RootGatewayTests : SimulatedFixture
{
    private const string Variable = "QUORUM_GATEWAY_SHOW_PACEMAKER";

    [TestCase("env", ExpectedResult = false)]
    [TestCase($"env {Variable}=0", ExpectedResult = false, Category = Lane.Rare)]
    [TestCase($"env {Variable}=1", ExpectedResult = true)]
    [TestCase("setpriv --bounding-set=-all,+dac_override", ExpectedResult = true, Description = "as under the unit")]
    public async Task<bool> State_is_shown_only_with_the_variable_or_the_capability_alone(string start)
    {
        // A user namespace makes anybody root, with all capabilities.
        Requirement.Check(Environment.IsPrivilegedProcess ? null : Rights.WhyNoMounts, Assert.Ignore, Assert.Fail);
        string[] root = Environment.IsPrivilegedProcess ? [] : ["unshare", "--map-root-user"];
        FakeCrmMon pacemaker = new(Folder, FakeCrmMon.Answer(node2: "online standby"), constraints: "<constraints/>");
        await using GatewayProcess gateway = await GatewayProcess.StartAsync(NodeProcess.Start(
            [.. root, .. start.Split(' '), GatewayProcess.Program, "--listen", "0", "--endpoint", Simulator.Endpoint],
            [pacemaker.SearchPath]));

        GatewayAnswer status = await gateway.GetUntilAsync(
            "/status",
            static each => each.Json.GetProperty("pacemaker").ValueKind == JsonValueKind.Object,
            "Pacemaker's answer");
        bool isShown = (await gateway.GetAsync("/metrics")).Body.Contains("standby", StringComparison.Ordinal);

        Assert.That(status.Json.GetProperty("pacemaker").GetProperty("inUse").GetBoolean());
        Assert.That(
            status.Body, isShown ? Does.Not.Contain(Variable) : Does.Contain(Variable).And.Not.Contain("standby"));
        return isShown;
    }
}
