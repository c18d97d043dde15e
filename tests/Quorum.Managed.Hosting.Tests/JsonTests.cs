using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>States and events can be written with the defaults of System.Text.Json, as a web endpoint does.</summary>
public sealed partial class JsonTests
{
    // The library's public records, except for options and callbacks, and the classes that describe a state.
    private static IEnumerable<Type> StatesAndEvents => typeof(QuorumMonitor).Assembly.GetExportedTypes()
        .Where(static type => type.GetMethod("<Clone>$") is not null)
        .Where(static type => !type.Name.Contains("Options") && !type.Name.Contains("Callbacks"))
        .Concat([typeof(Leadership), typeof(QuorumExplanation), typeof(QuorumForecast), typeof(CfgNodeStatus)])
        .Concat([typeof(VoteQuorumInfo), typeof(SimulatedView)]);

    private static IEnumerable<object> Examples()
    {
        (NodeId node, RingId ring) = (new(2), new(new(1), 9));
        CpgMember member = new(node, 7, CpgReason.Join);
        return
        [
            new CpgMessage(member, "hello"u8.ToArray()), new CpgGroupChanged([member], [member], [member]),
            new CpgGroup("group", [member]), new VoteQuorumExpectedVotesChanged(5, 3),
            new VoteQuorumChanged(5, true, [default(VoteQuorumNode) with { Id = node }]),
            CmapValue.Of(7u), CmapValue.FromBytes(CmapValueType.Binary, [1, 2]),
            new CmapKey("key", CmapValueType.U8, 1),
            new CfgNodeStatus(node, true, true, true, [new(1, true, true, 1400, "from", "to", true)]),
            new ClusterView { LocalNode = node, RingId = ring, Nodes = [new() { Id = node, Addresses = ["address"] }] },
            new LeaderInfo("billing", node, LeaderSource.Election) { Value = "value", NodeName = "two" },
        ];
    }

    // Hangfire and others store their arguments with it.
    [TestCaseSource(nameof(Examples))]
    public void Value_keeps_its_content_in_Newtonsoft_Json(object value)
    {
        string text = Newtonsoft.Json.JsonConvert.SerializeObject(value);
        object? read = Newtonsoft.Json.JsonConvert.DeserializeObject(text, value.GetType());
        Assert.That(JsonSerializer.Serialize(read), Is.EqualTo(JsonSerializer.Serialize(value)));
    }

    [Test]
    public void List_of_nodes_is_written_by_Newtonsoft_Json_and_never_read_as_empty()
    {
        string text = Newtonsoft.Json.JsonConvert.SerializeObject(new QuorumChanged(true, default, [new NodeId(2)]));
        Assert.That(text, Does.Contain("\"Members\":[{\"Value\":2}]"));
        Assert.Catch<Newtonsoft.Json.JsonException>(
            () => Newtonsoft.Json.JsonConvert.DeserializeObject<QuorumChanged>(text));
    }

    [Test]
    public async Task Snapshot_has_its_names_and_in_an_outage_its_error([Values] bool isGenerated)
    {
        JsonSerializerOptions options = isGenerated ? Generated.Default.Options : JsonSerializerOptions.Web;
        await using QuorumSimulator simulator = QuorumSimulator.Start();
        await using QuorumMonitor monitor = new(new()
        {
            Connection = PatientOptions.At(simulator.Endpoint),
            MaxStaleness = Wait.Bound,
            IncludeNames = true,
            IncludeVotes = true,
        });
        monitor.Start();
        QuorumSnapshot healthy = await Wait.ForAsync(monitor.WatchAsync(), static now => now.Names is not null, "names");
        Assert.That(
            JsonSerializer.SerializeToNode(healthy, options)!["names"]!["2"]!.GetValue<string>(), Is.EqualTo("node2"));

        simulator.Cluster.Kill(1);
        QuorumSnapshot down = await Wait.ForAsync(
            monitor.WatchAsync(), static now => now is { Error: not null, VotesPart.Error: not null }, "errors");
        Assert.That(
            JsonSerializer.SerializeToNode(down, options)!["error"]!["message"]!.GetValue<string>(),
            Is.EqualTo(down.Error!.Message));
    }

    [Test]
    public void Notification_has_its_fields_when_it_is_written_as_its_base_type() =>
        Assert.That(
            JsonSerializer.Serialize<QuorumNotification>(new QuorumChanged(true, default, default)),
            Does.Contain("\"Quorate\":true"));

    [TestCaseSource(nameof(StatesAndEvents))]
    public void Type_has_no_member_that_cannot_be_written(Type type) =>
        Assert.That(FindUnwritable(type, type.Name), Is.Empty);

    // The serializer fails only when such a member has a value. So this follows the types, and not an example.
    private static IEnumerable<string> FindUnwritable(Type type, string path)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        JsonTypeInfo info = JsonSerializerOptions.Default.GetTypeInfo(type);
        bool isOurs = type.Namespace!.StartsWith("Quorum.", StringComparison.Ordinal)
            && !type.IsAssignableTo(typeof(Exception));
        return info.Kind switch
        {
            JsonTypeInfoKind.None => [],
            JsonTypeInfoKind.Enumerable => FindUnwritable(info.ElementType!, path),
            JsonTypeInfoKind.Dictionary when info.KeyType == typeof(string) => FindUnwritable(info.ElementType!, path),
            JsonTypeInfoKind.Object when isOurs => info.Properties
                .Where(static property => property is { Get: not null, CustomConverter: null })
                .SelectMany(property => FindUnwritable(property.PropertyType, $"{path}.{property.Name}")),
            _ => [path],
        };
    }

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(QuorumSnapshot))]
    private sealed partial class Generated : JsonSerializerContext;
}
