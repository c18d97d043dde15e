using BenchmarkDotNet.Reports;
using BenchmarkDotNet.Running;
using Harness;
using Quorum.Managed.Testing;

// A benchmark keeps the daemon busy, so the node's own corosync is used only if the first argument asks for it.
bool real = args is ["corosync", ..];
await using QuorumSimulator? simulator = real ? null : QuorumSimulator.Start();
Environment.SetEnvironmentVariable(Calls.EndpointVariable, simulator?.Endpoint ?? "default");
Console.WriteLine(real ? "Measuring corosync on this node." : "Measuring a simulator.");

// Jobs run in this process, unless an attribute adds others. All other arguments are BenchmarkDotNet's.
Summary? summary = BenchmarkRunner.Run<Calls>(args: ["--inProcess", .. real ? args[1..] : args]);
return summary is { Reports.Length: > 0 } && summary.Reports.All(static report => report.Success) ? 0 : 1;
