using NATS.Client.JetStream;
using NATS.Client.JetStream.Models;
using NATS.Net;
using Quorum.Managed;
using Quorum.Managed.Hosting;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
builder.Services.AddSystemd();
string url = builder.Configuration.GetConnectionString("Nats") ?? throw new("ConnectionStrings__Nats is not set.");
if (args.Any(argument => argument.Trim().Equals("create", StringComparison.OrdinalIgnoreCase)))
{
    await using NatsClient nats = new(url);
    INatsJSContext broker = nats.CreateJetStreamContext();
    if (!await broker.ListStreamNamesAsync().ContainsAsync("orders"))
    {
        await broker.CreateStreamAsync(new StreamConfig("orders", ["orders.>"]));
    }

    if (!await broker.ListConsumerNamesAsync("orders").ContainsAsync("billing"))
    {
        // The broker holds back the next message until the last one is acknowledged, which keeps their order.
        // Raise AckWait if your handler can take longer, or even a healthy leader may handle a message twice.
        ConsumerConfig config = new("billing") { MaxAckPending = 1, AckWait = TimeSpan.FromSeconds(30) };
        await broker.CreateConsumerAsync("orders", config);
    }

    return;
}

builder.Services.AddLeaderElection("billing");
builder.Services.AddHostedService(services => ActivatorUtilities.CreateInstance<Orders>(services, url));
await builder.Build().RunAsync();

internal sealed class Orders(ILeaderElection election, ILogger<Orders> log, string url)
    : LeaderBackgroundService(election)
{
    protected override async Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost)
    {
        while (!lost.IsCancellationRequested)
        {
            try
            {
                await using NatsClient nats = new(url); // A connection that has been through a partition can stall.
                INatsJSContext broker = nats.CreateJetStreamContext();
                // CreateOrUpdate would replace all settings of a stream or a consumer, even the number of replicas.
                INatsJSConsumer consumer = await broker.GetConsumerAsync("orders", "billing", lost);
                while (await consumer.NextAsync<string>(cancellationToken: lost) is { } message)
                {
                    await Work.RunAsync($"Order {message.Data}", lost);
                    await message.AckAsync(cancellationToken: lost); // Only now, or a change of leader loses it.
                }
            }
            catch (Exception error) when (!lost.IsCancellationRequested)
            {
                log.LogError(error, "Trying again in 10 s");
                await Task.Delay(TimeSpan.FromSeconds(10), lost);
            }
        }
    }
}
