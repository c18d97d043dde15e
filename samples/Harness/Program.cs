using BenchmarkDotNet.ConsoleArguments;
using BenchmarkDotNet.ConsoleArguments.ListBenchmarks;
using BenchmarkDotNet.Loggers;
using BenchmarkDotNet.Reports;
using BenchmarkDotNet.Running;
using Harness;
using Quorum.Managed.Testing;

// A benchmark keeps the daemon busy, so the node's own corosync is used only if the first argument asks for it.
bool real = args is ["corosync", ..];

// Jobs run in this process, unless an attribute adds others. All other arguments are BenchmarkDotNet's.
string[] arguments = ["--inProcess", .. real ? args[1..] : args];
CommandLineOptions? options = ConfigParser.Parse(arguments, NullLogger.Instance).options;
if (options?.EnvironmentVariables.Any() == true)
{
    await Console.Error.WriteLineAsync(
        "--envVars does not reach jobs in this process. Set the variables before you start it.");
    return 1;
}

await using QuorumSimulator? simulator = real ? null : QuorumSimulator.Start();
Environment.SetEnvironmentVariable(Calls.EndpointVariable, simulator?.Endpoint ?? "default");
Console.WriteLine(real ? "Measuring corosync on this node." : "Measuring a simulator.");

Summary? summary = BenchmarkRunner.Run<Calls>(args: arguments);
bool hasMeasured = summary is { Reports.Length: > 0 } && summary.Reports.All(static report => report.Success);
bool onlyPrints = options is { ListBenchmarkCaseMode: not ListBenchmarkCaseMode.Disabled } or { PrintInformation: true }
    || arguments.Contains("--help") || arguments.Contains("--version");
return hasMeasured || onlyPrints ? 0 : 1;
