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
if (options is not null && Refusal(options) is { } refusal)
{
    await Console.Error.WriteLineAsync(refusal);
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

// These options need a job in another process. In this one, BenchmarkDotNet hangs, crashes or silently ignores them.
static string? Refusal(CommandLineOptions options) => options switch
{
    _ when options.EnvironmentVariables.Any() =>
        "--envVars does not reach jobs in this process. Set the variables before you start it.",
    { Profiler.Length: > 0 } =>
        "--profiler does not work with jobs in this process. "
        + "Start it with 'dotnet run -e DOTNET_EnableEventPipe=1', which writes trace.nettrace.",
    { UseDisassemblyDiagnoser: true } =>
        "--disasm and its options do not work with jobs in this process. "
        + "Start it with 'dotnet run -e DOTNET_JitDisasm=METHOD', which prints that method's machine code.",
    _ when options.Runtimes.Any() || options.CoreRunPaths.Count > 0
        || options is { CliPath: not null } or { Platform: not null } =>
        "--runtimes, --coreRun, --cli and --platform do not change jobs in this process. "
        + "Start it with the runtime that you want to measure.",
    _ => null,
};
