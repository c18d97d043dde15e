using NATS.Client.JetStream;
using NATS.Client.JetStream.Models;
using NATS.Net;
using Quorum.Managed;
using Quorum.Managed.Hosting;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
builder.Services.AddLeaderElection("billing", settings => settings.LeaseDuration = TimeSpan.FromSeconds(15));
builder.Services.AddHostedService<Orders>();
await builder.Build().RunAsync();

internal sealed class Orders(ILeaderElection election, IConfiguration configuration) : LeaderBackgroundService(election)
{
    protected override async Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost)
    {
        // Each term has its own connection, because one that has been through a partition can stall afterwards.
        await using NatsClient nats = new(configuration.GetConnectionString("Nats")!);
        INatsJSContext broker = nats.CreateJetStreamContext();
        await broker.CreateOrUpdateStreamAsync(new StreamConfig("orders", ["orders.>"]), lost);
        // The broker holds back the next message until the last one is acknowledged, which keeps their order.
        ConsumerConfig config = new("billing") { MaxAckPending = 1, AckWait = TimeSpan.FromSeconds(30) };
        INatsJSConsumer consumer = await broker.CreateOrUpdateConsumerAsync("orders", config, lost);
        await foreach (INatsJSMsg<string> message in consumer.ConsumeAsync<string>(cancellationToken: lost))
        {
            await Work.RunAsync($"Order {message.Data}", lost);
            await message.AckAsync(cancellationToken: lost); // Only now, or a change of leader loses the message.
        }
    }
}
