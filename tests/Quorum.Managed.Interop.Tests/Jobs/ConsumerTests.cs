using System.Text.Json.Nodes;

namespace Quorum.Managed.Interop.Tests.Jobs;

/// <summary>
/// docs/recipes.md, "Run a message consumer on the leader". At the broker, a leader holds a message that it has not
/// acknowledged, or a request for the next one.
/// </summary>
[Category(Lane.Servers)]
public sealed class ConsumerTests : JobFixture
{
    [Test]
    public Task Next_leader_gets_the_message_that_the_lost_one_was_handling() =>
        JobCluster.PlayEachAsync(Enum.GetValues<Loss>(), static async (nodes, loss) =>
        {
            string[] program = await PrepareAsync(nodes);
            JobProcess victim = nodes.StartVictim(loss, program);
            await nodes.Broker.PublishAsync("1");
            await victim.UntilJobAsync();
            JobProcess next = nodes.StartProgram(2, program);
            await nodes.LoseAsync(victim, loss);
            await nodes.Broker.PublishAsync("2");
            await AssertOrdersAsync(next);
        });

    [Test]
    public Task Next_leader_gets_the_message_that_the_lost_one_had_asked_for() =>
        JobCluster.PlayEachAsync(Enum.GetValues<Loss>(), static async (nodes, loss) =>
        {
            string[] program = await PrepareAsync(nodes);
            JobProcess victim = nodes.StartVictim(loss, program);
            await UntilLeaderAsksAsync(nodes);
            JobProcess next = nodes.StartProgram(2, program);
            await nodes.LoseAsync(victim, loss);
            await nodes.Broker.PublishAsync("1");
            await nodes.Broker.PublishAsync("2");
            await AssertOrdersAsync(next);
        });

    [TestCase("limits")]
    [TestCase("workqueue")]
    public async Task Neither_a_term_nor_the_command_that_creates_changes_an_operators_settings(string retention)
    {
        string[] program = await Builds.CommandOfAsync("Consumer");
        await using JobCluster nodes = await JobCluster.StartAsync();
        await nodes.Broker.StartClusterAsync();
        await nodes.Broker.AskAsync(
            "$JS.API.STREAM.CREATE.orders",
            $$"""
            { "name": "orders", "subjects": ["orders.>", "refunds.>"], "retention": "{{retention}}",
              "num_replicas": 3, "max_age": 2592000000000000 }
            """);
        await nodes.Broker.AskAsync(
            "$JS.API.CONSUMER.DURABLE.CREATE.orders.billing",
            """
            { "stream_name": "orders", "config":
              { "durable_name": "billing", "ack_policy": "explicit", "max_ack_pending": 1, "max_deliver": 5 } }
            """);
        string before = await SettingsAsync();
        Assert.That(before, Does.Contain("\"num_replicas\": 3"));

        await nodes.Broker.CreateAsync(program);
        await nodes.Broker.PublishAsync("1");
        await nodes.StartProgram(1, program).UntilJobAsync();
        Assert.That(await SettingsAsync(), Is.EqualTo(before));

        async Task<string> SettingsAsync()
        {
            JsonNode stream = await nodes.Broker.AskAsync(JobBroker.StreamInfo);
            JsonNode consumer = await nodes.Broker.AskAsync(JobBroker.ConsumerInfo);
            return $"{stream["config"]}\n{consumer["config"]}";
        }
    }

    [Test]
    public async Task Command_that_creates_adds_the_consumer_to_an_operators_stream()
    {
        string[] program = await Builds.CommandOfAsync("Consumer");
        await using JobCluster nodes = await JobCluster.StartAsync();
        await nodes.Broker.StartAsync();
        await nodes.Broker.AskAsync(
            "$JS.API.STREAM.CREATE.orders", """{ "name": "orders", "subjects": ["orders.>"] }""");
        await nodes.Broker.CreateAsync(program);
        await nodes.Broker.PublishAsync("1");
        await nodes.StartProgram(1, program).UntilJobAsync();
    }

    [TestCase("create --environment Production")]
    [TestCase("--environment Production create")]
    public async Task Command_that_creates_works_beside_other_arguments(string arguments)
    {
        string[] program = await Builds.CommandOfAsync("Consumer");
        await using JobCluster nodes = await JobCluster.StartAsync();
        await nodes.Broker.StartAsync();
        JobProcess creation = nodes.StartProgram(3, [.. program, .. arguments.Split(' ')]);
        Assert.That(await creation.UntilExitAsync(), Is.Zero, creation.Error);
        await nodes.Broker.AskAsync(JobBroker.ConsumerInfo);
    }

    [Test]
    public async Task Leader_reports_a_stream_that_is_gone_and_continues_when_it_is_back()
    {
        await using JobCluster nodes = await JobCluster.StartAsync();
        string[] program = await PrepareAsync(nodes);
        JobProcess leader = nodes.StartProgram(1, program);
        await UntilLeaderAsksAsync(nodes);
        await nodes.Broker.StopAsync();
        Directory.Delete(nodes.Broker.Store, recursive: true);
        await nodes.Broker.StartAsync();
        await leader.UntilAsync("NATS.Client.JetStream.NatsJSApiException: stream not found");

        await nodes.Broker.CreateAsync(program);
        await nodes.Broker.PublishAsync("1");
        await leader.UntilJobAsync();
    }

    private static async Task<string[]> PrepareAsync(JobCluster nodes)
    {
        string[] program = await Builds.CommandOfAsync("Consumer");
        await nodes.PrepareServerAsync("Consumer", program);
        return program;
    }

    private static Task<JsonNode> UntilLeaderAsksAsync(JobCluster nodes) =>
        nodes.Broker.AskAsync(JobBroker.ConsumerInfo, "", static consumer => (int)consumer["num_waiting"]! > 0);

    private static async Task AssertOrdersAsync(JobProcess leader)
    {
        Assert.That(await leader.UntilJobAsync(), Is.EqualTo("Order 1"));
        await leader.FinishJobAsync();
        Assert.That(await leader.UntilJobAsync(), Is.EqualTo("Order 2"));
    }
}
