using System.Text.Json;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Gateway.Tests;

/// <summary>
/// The gateway takes over a state file, whichever release wrote it, and its readers find the same format. Each text was
/// copied from a gateway that ran with <c>--state-file</c> beside a real, quorate corosync. Never change these texts.
/// </summary>
public sealed class PromisedStateFileTests : SimulatedFixture
{
    // Written by commit 779c50ce, and also by 0.9.9.
    private const string Keepalived = "0\n";

    // Written by commit 779c50ce.
    private const string CompactJson =
        "{\"state\":\"quorate\",\"quorate\":true,\"validUntil\":\"2027-01-04T22:30:28.3314292+00:00\","
        + "\"leaseEndBoottimeNanoseconds\":847913064536,\"ringId\":\"1.5\"}\n";

    // Written by 0.9.9.
    private const string PaddedJson =
        "{\"state\":\"quorate\",\"quorate\":true,                              "
        + "\"validUntil\":\"2027-01-04T22:30:35.0465937Z\",                    "
        + "\"leaseEndBoottimeNanoseconds\":854628228700,                     "
        + "\"ringId\":\"1.5\"                                                  }\n";

    [Test]
    public async Task Number_is_taken_back_and_then_written_again()
    {
        string file = await LeaveAsync("state", Keepalived);
        await using GatewayProcess gateway = await StartLiveAsync("--state-file", file);
        Assert.That(await File.ReadAllTextAsync(file), Is.EqualTo("1\n"));

        Simulator.Cluster.Heal();
        await Wait.UntilAsync(() => File.ReadAllText(file) == Keepalived, "the stored text", GatewayProcess.Bound);
    }

    [TestCase(CompactJson, TestName = "Compact_json_is_taken_back_and_then_has_its_fields_again")]
    [TestCase(PaddedJson, TestName = "Padded_json_is_taken_back_and_then_has_its_fields_again")]
    public async Task Json_is_taken_back_and_then_has_its_fields_again(string stored)
    {
        string file = await LeaveAsync("state.json", stored);
        await using GatewayProcess gateway = await StartLiveAsync("--state-file", file);
        Assert.That(FieldsOf(await File.ReadAllTextAsync(file)), Does.Contain(("quorate", JsonValueKind.False)));

        Simulator.Cluster.Heal();
        await Wait.UntilAsync(
            () => !FieldsOf(stored).Except(FieldsOf(File.ReadAllText(file))).Any(),
            "the stored fields",
            GatewayProcess.Bound);
    }

    private static (string Name, JsonValueKind Kind)[] FieldsOf(string text)
    {
        using JsonDocument json = JsonDocument.Parse(text);
        return [.. json.RootElement.EnumerateObject().Select(static field => (field.Name, field.Value.ValueKind))];
    }

    // The writer was killed, and the node has lost quorum since. The file's time is the expiry of its "quorate".
    private async Task<string> LeaveAsync(string name, string stored)
    {
        string file = Path.Combine(Folder, name);
        await File.WriteAllTextAsync(file, stored);
        File.SetLastWriteTimeUtc(file, DateTime.UtcNow.AddHours(1));
        Simulator.Cluster.Partition([1], [2, 3]);
        return file;
    }
}
