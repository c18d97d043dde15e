using System.Diagnostics.CodeAnalysis;
using BenchmarkDotNet.Attributes;
using Quorum.Managed;
using Quorum.Managed.Ipc;

namespace Harness;

// One connection serves all calls of a case. Connecting for each call would make corosync slower until it restarts.
[MemoryDiagnoser]
[SuppressMessage("Maintainability", "CA1515", Justification = "BenchmarkDotNet needs a public class.")]
public class Calls
{
    // A job runs in another process, which inherits the environment but no static field.
    public const string EndpointVariable = "HARNESS_ENDPOINT";

    private QuorumConnection _connection = null!;

    [Params(WaitStrategy.Adaptive, WaitStrategy.Blocking)]
    public WaitStrategy Wait { get; set; }

    [GlobalSetup]
    public void Connect()
    {
        // There is no default, so that nothing measures the node's corosync without being asked.
        string endpoint = Environment.GetEnvironmentVariable(EndpointVariable)
            ?? throw new InvalidOperationException($"Set {EndpointVariable} to the daemon that is to be measured.");
        _connection = QuorumConnection.Connect(new() { Endpoint = QuorumEndpoint.Parse(endpoint), WaitStrategy = Wait });
    }

    [GlobalCleanup]
    public void Close() => _connection?.Dispose();

    [Benchmark]
    public bool GetQuorate() => _connection.GetQuorate();

    [Benchmark]
    public ValueTask<bool> GetQuorateAsync() => _connection.GetQuorateAsync();
}
