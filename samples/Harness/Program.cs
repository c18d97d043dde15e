using BenchmarkDotNet.ConsoleArguments;
using BenchmarkDotNet.ConsoleArguments.ListBenchmarks;
using BenchmarkDotNet.Loggers;
using BenchmarkDotNet.Reports;
using BenchmarkDotNet.Running;
using Harness;
using Quorum.Managed.Testing;

// A benchmark keeps the daemon busy, so the node's own corosync is used only if the first argument asks for it.
// All other arguments are BenchmarkDotNet's.
bool real = args is ["corosync", ..];
string[] arguments = real ? args[1..] : args;

await using QuorumSimulator? simulator = real ? null : QuorumSimulator.Start();
Environment.SetEnvironmentVariable(Calls.EndpointVariable, simulator?.Endpoint ?? "default");
Console.WriteLine(real ? "Measuring corosync on this node." : "Measuring a simulator.");

Summary? summary = await BenchmarkRunner.RunAsync<Calls>(args: arguments);
bool hasMeasured = summary is { Reports.Length: > 0 } && summary.Reports.All(static report => report.Success);
CommandLineOptions? options = ConfigParser.Parse(arguments, NullLogger.Instance).options;
bool onlyPrints = options is { ListBenchmarkCaseMode: not ListBenchmarkCaseMode.Disabled } or { PrintInformation: true }
    || arguments.Contains("--help") || arguments.Contains("--version");
return hasMeasured || onlyPrints ? 0 : 1;
