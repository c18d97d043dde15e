namespace Quorum.Managed.Analyzers.Tests;

/// <summary>QM0005 on calls of the configuration binder. PackageBinderTests run the real generator.</summary>
public sealed class GeneratedBindingTests
{
    private const string Generated =
        "namespace Microsoft.Extensions.Configuration.Binder.SourceGeneration { file class BindingExtensions { } }";

    [TestCase("section.Get<RunWhileQuorateOptions>()")]
    [TestCase("section.Get<RunWhileLeaderOptions>(binder => binder.ErrorOnUnknownConfiguration = true)")]
    [TestCase("section.Get(typeof(LeaderElectionOptions))")]
    [TestCase("section.Bind(new QuorumMonitorOptions())")]
    [TestCase("section.Bind(\"Key\", new QuorumConnectionOptions())")]
    [TestCase("ConfigurationBinder.Bind(instance: default(IpcConnectionOptions), configuration: section)")]
    [TestCase("services.Configure<RunWhileQuorateOptions>(section)")]
    [TestCase("services.Configure<RunWhileQuorateOptions>(\"name\", section)")]
    [TestCase("services.AddOptions<RunWhileQuorateOptions>().Bind(section)")]
    [TestCase("services.AddOptions<Nested>().BindConfiguration(\"Key\")")]
    [TestCase("section.Get<Nested[]>()")]
    [TestCase("section.Get<Dictionary<string, IReadOnlyList<Nested>>>()")]
    [TestCase("section.Get<Derived>()")]
    [TestCase("section.Get<Positional?>()")]
    [TestCase("section.Get<Jobs>()")]
    [TestCase("section.Get<Endless<Nested>>()")]
    public async Task Binding_options_is_reported_only_with_the_generator(string call)
    {
        await CheckAsync($"«{call}»", Generated);
        await CheckAsync(call, "");
    }

    [TestCase("section.GetValue(\"Strict\", false)")]
    [TestCase("section.Get<QuorumMonitorSettings>()")]
    [TestCase("section.Get<LeaderElectionSettings>()")]
    [TestCase("section.Get<OwnOptions>()")]
    [TestCase("section.Get<Endless<int>>()")]
    [TestCase("section.Bind(null)")]
    [TestCase("services.AddQuorumMonitor(section)")]
    [TestCase("services.Configure<Nested>(nested => { })")]
    public Task Call_that_loses_nothing_is_not_reported(string call) => CheckAsync(call, Generated);

    [Test]
    public void Lost_keys_fail_the_build() => Assert.That(
        new GeneratedBindingAnalyzer().SupportedDiagnostics.Single().DefaultSeverity,
        Is.EqualTo(Microsoft.CodeAnalysis.DiagnosticSeverity.Error));

    private static Task CheckAsync(string call, string generated) => Code.CheckAsync(
        new GeneratedBindingAnalyzer(),
        $$"""
        using System.Collections.Generic;
        using Microsoft.Extensions.Configuration;
        using Microsoft.Extensions.DependencyInjection;
        using Quorum.Managed;
        using Quorum.Managed.Hosting;
        using Quorum.Managed.Ipc;

        class Program { void Run(IConfigurationSection section, IServiceCollection services) => {{call}}; }
        class Nested { public RunWhileQuorateOptions Work { get; } = new(); }
        class Derived : Nested { }
        record struct Positional(LeaderElectionOptions Election);
        class Jobs : List<RunWhileLeaderOptions> { }
        class Endless<T> { public Endless<Endless<T>>? Next { get; set; } public T? Value { get; set; } }
        class OwnOptions
        {
            public static RunWhileQuorateOptions Shared { get; set; } = new();
            public bool Strict { get; set; }
            public RunWhileQuorateOptions Work => new() { Strict = Strict };
            public System.Action<RunWhileQuorateOptions>? Callback { get; set; }
            private RunWhileQuorateOptions? Hidden { get; set; }
        }
        {{generated}}
        """);
}
