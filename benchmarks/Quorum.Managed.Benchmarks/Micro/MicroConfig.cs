using BenchmarkDotNet.Columns;
using BenchmarkDotNet.Configs;
using BenchmarkDotNet.Diagnosers;
using BenchmarkDotNet.Exporters;
using BenchmarkDotNet.Exporters.Csv;
using BenchmarkDotNet.Jobs;
using BenchmarkDotNet.Loggers;
using BenchmarkDotNet.Order;
using BenchmarkDotNet.Toolchains.InProcess.Emit;
using Quorum.Managed.Benchmarks.Support;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Benchmarks.Micro;

// The jobs are BenchmarkDotNet's, so each case runs in a process of its own, which starts its own cluster. Only a dry
// run stays in this process, where all cases share the daemons.
internal sealed class MicroConfig : ManualConfig
{
    public MicroConfig(bool dry)
    {
        if (dry)
        {
            AddJob(Job.Dry.WithToolchain(InProcessEmitToolchain.Default));
        }

        AddDiagnoser(MemoryDiagnoser.Default);
        AddColumnProvider(DefaultColumnProviders.Instance);
        AddLogger(dry ? NullLogger.Instance : ConsoleLogger.Default);
        AddExporter(MarkdownExporter.GitHub, CsvExporter.Default);
        WithOrderer(new DefaultOrderer(SummaryOrderPolicy.Declared));
        ArtifactsPath = Path.Combine(Repository.Root, "BenchmarkDotNet.Artifacts");
        WithOptions(ConfigOptions.DisableLogFile);
    }
}
