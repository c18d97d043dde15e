// A program written for commit 8653aac. It must go on to compile and to run, so it is never changed.
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Quorum.Managed;
using Quorum.Managed.Hosting;
using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;

await using SimulatorGroup nodes = SimulatorGroup.Start(3);
string endpoint = nodes[1].Endpoint;

// The transport.
IpcConnectionOptions ipcOptions = new() { Addresses = QuorumEndpoint.Parse(endpoint).Addresses };
using (IpcConnection ipc = IpcConnection.Connect(ipcOptions))
{
    byte[] request = new byte[GetQuorumTypeRequest.Size];
    new GetQuorumTypeRequest().WriteTo(request);
    byte[] response = new byte[QuorumTypeResponse.Size];
    int length = ipc.Request(request, response, TimeSpan.FromSeconds(10));
    QuorumTypeResponse type = QuorumTypeResponse.Read(response.AsSpan(0, length));
    Check(type == new QuorumTypeResponse(ResponseIds.GetQuorumType, CorosyncError.Ok, QuorumType.Set), "type");
    Check((RequestIds.GetQuorumType, EventIds.QuorumV1) == (WireMessage.ReadId(request), 6), "constants");
    IpcSharedRequest shared = new(ipc, request, QuorumTypeResponse.Size);
    Check(shared.Request(response, TimeSpan.FromSeconds(10)) == length, "shared request");
    Check(await shared.RequestAsync(response, TimeSpan.FromSeconds(10)) == length, "shared request, asynchronous");
}

// The connection, with callbacks that are methods.
QuorumConnectionOptions options = new()
{
    Endpoint = QuorumEndpoint.Parse(endpoint),
    ConnectTimeout = TimeSpan.FromSeconds(10),
    RequestTimeout = TimeSpan.FromSeconds(10),
    Model = QuorumModel.V1,
    WaitStrategy = WaitStrategy.Adaptive,
    Context = "context",
    Callbacks = new QuorumCallbacks { QuorumChanged = Callbacks.OnQuorum, NodeListChanged = Callbacks.OnNodes },
};
using (QuorumConnection connection = QuorumConnection.Connect(options))
{
    Check(connection.GetQuorate() && connection.QuorumType == QuorumType.Set, "quorate");
    connection.TrackStart(TrackFlags.Current | TrackFlags.Changes);
    while (Callbacks.Calls < 2)
    {
        connection.Dispatch(DispatchFlags.One);
    }

    connection.TrackStop();
    Check((string?)connection.Context == "context" && connection.Daemon.ProcessId != 0, "connection");
}

await using (QuorumConnection old = await QuorumConnection.ConnectAsync(new QuorumConnectionOptions
{
    Endpoint = QuorumEndpoint.Parse(endpoint),
    Model = QuorumModel.V0,
    CallbacksV0 = new QuorumCallbacksV0 { QuorumChanged = Callbacks.OnQuorumV0 },
}))
{
    Check(await old.GetQuorateAsync(), "model V0");
}

await using (QuorumConnection connection = await QuorumConnection.ConnectAsync(options with { Callbacks = null }))
{
    await connection.TrackStartAsync(TrackFlags.Current);
    await foreach (QuorumNotification notification in connection.ReadNotificationsAsync())
    {
        if (notification is QuorumChanged(true, var ring, var members))
        {
            Check(ring.Sequence > 0 && members.Contains(new NodeId(3)), "notification");
            break;
        }
    }
}

try
{
    QuorumConnection.Connect(new() { Endpoint = QuorumEndpoint.Abstract("nobody-is-here") }).Dispose();
}
catch (QuorumConnectException error) when (error.Stage != IpcStage.None && error.Errno == Errno.ECONNREFUSED)
{
    Console.WriteLine("refused");
}

// The monitor.
QuorumMonitorOptions monitorOptions = new()
{
    Connection = new() { Endpoint = QuorumEndpoint.Parse(endpoint) },
    MaxStaleness = TimeSpan.FromSeconds(5),
    RecoverySettleTime = TimeSpan.FromMilliseconds(1),
    ProbeInterval = TimeSpan.FromMilliseconds(100),
    Name = "mine",
};
await using (QuorumMonitor monitor = new(monitorOptions))
{
    monitor.Changed += static (_, now) => Console.WriteLine($"{now.State}, {now.UnknownReason}");
    monitor.Start();
    QuorumSnapshot snapshot = await monitor.WaitForQuorumAsync();
    Check(snapshot.IsQuorate && snapshot.Members.Count == 3 && !monitor.QuorumLost.IsCancellationRequested, "monitor");
    TaskCompletionSource started = new();
    Task<bool> running = monitor.RunWhileQuorateAsync(
        token =>
        {
            started.SetResult();
            return new TaskCompletionSource().Task.WaitAsync(token);
        },
        new RunWhileQuorateOptions { Restart = false, Grace = TimeSpan.FromSeconds(10) });
    await started.Task;
    nodes.Cluster.Partition([1], [2, 3]);
    Check(!await running, "work that was cancelled");
    nodes.Cluster.Heal();
}

// The host, with each key that its settings had.
ConfigurationManager configuration = new();
configuration.AddInMemoryCollection(new Dictionary<string, string?>
{
    ["Quorum:Endpoint"] = endpoint,
    ["Quorum:Name"] = "host",
    ["Quorum:SharedMemoryDirectory"] = "/dev/shm",
    ["Quorum:ConnectTimeout"] = "00:00:10",
    ["Quorum:MaxStaleness"] = "00:00:05",
    ["Quorum:ReconnectDelay"] = "00:00:00.1",
    ["Quorum:ReconnectMaxDelay"] = "00:00:01",
    ["Quorum:RecoverySettleTime"] = "00:00:00.001",
    ["Quorum:ProbeInterval"] = "00:00:00.2",
    ["Quorum:InquorateHealth"] = "Degraded",
});
HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
builder.Services.AddQuorumMonitor(configuration.GetSection("Quorum"));
builder.Services.AddHealthChecks().AddQuorum();
builder.Services.AddHostedService<Service>();
using IHost host = builder.Build();
QuorumMonitorSettings settings = host.Services.GetRequiredService<IOptions<QuorumMonitorSettings>>().Value;
Check(
    (settings.Endpoint, settings.Name, settings.SharedMemoryDirectory) == (endpoint, "host", "/dev/shm")
        && settings.ConnectTimeout == TimeSpan.FromSeconds(10)
        && settings.MaxStaleness == TimeSpan.FromSeconds(5)
        && settings.ReconnectDelay == TimeSpan.FromSeconds(0.1)
        && settings.ReconnectMaxDelay == TimeSpan.FromSeconds(1)
        && settings.ProbeInterval == TimeSpan.FromSeconds(0.2)
        && settings.InquorateHealth == HealthStatus.Degraded,
    "settings");
await host.StartAsync();
await Service.Working.Task;
HealthReport health = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
Check(health.Status == HealthStatus.Healthy && health.Entries.ContainsKey("quorum"), "health");
await host.StopAsync();

// The simulator.
SimulationScript script = SimulationScript.Parse("at 0s partition 1 | 2 3\nat 1s heal\n");
await script.RunAsync(nodes.Cluster, speed: 100);
Check(nodes.Cluster.View(1).Quorate && !nodes.Cluster.IsPartitioned, "script");
using (nodes[1].Inject(SimulatorFault.Refuse(Errno.EACCES).Times(1)))
{
    try
    {
        QuorumConnection.Connect(new() { Endpoint = QuorumEndpoint.Parse(endpoint) }).Dispose();
    }
    catch (QuorumConnectException error) when (error.Error == CorosyncError.Access)
    {
        Console.WriteLine("no access");
    }
}

Console.WriteLine("all right");

internal static partial class Program
{
    public static void Check(bool condition, string what)
    {
        Console.WriteLine($"{what}: {condition}");
        if (!condition)
        {
            throw new InvalidOperationException(what);
        }
    }
}

internal static class Callbacks
{
    public static int Calls { get; private set; }

    public static void OnQuorum(QuorumConnection connection, QuorumNotificationV1 notification) =>
        Calls += notification.Quorate && notification.Members.Length == 3 ? 1 : 0;

    public static void OnNodes(QuorumConnection connection, NodeListNotification notification) =>
        Calls += notification.RingId.Sequence > 0 ? 1 : 0;

    public static void OnQuorumV0(QuorumConnection connection, QuorumNotificationV0 notification) =>
        Calls += notification.RingSequence > 0 ? 1 : 0;
}

internal sealed class Service(QuorumMonitor monitor, ILogger<Service> logger)
    : QuorateBackgroundService(monitor, new RunWhileQuorateOptions { SettleTime = TimeSpan.FromMilliseconds(1) }, logger)
{
    public static TaskCompletionSource Working { get; } = new();

    protected override async Task ExecuteWhileQuorateAsync(CancellationToken quorumLost)
    {
        Program.Check(Monitor.Current.IsQuorate, "monitor of a service");
        Working.TrySetResult();
        await new TaskCompletionSource().Task.WaitAsync(quorumLost);
    }
}
