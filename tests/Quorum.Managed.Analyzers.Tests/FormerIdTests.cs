using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace Quorum.Managed.Analyzers.Tests;

/// <summary>
/// QM0003 was the id of another rule in 0.1.0, and then for a while that of QM0004. Whoever has silenced it gets no
/// failing build, and still hears of QM0004. In all of these tests warnings are errors.
/// </summary>
public sealed class FormerIdTests
{
    private const string Work = """
        public static Task Lead(ILeaderElection election) =>
            election.RunWhileLeaderAsync((term, lost) => { _ = Work(lost); return Task.CompletedTask; });
        """;

    // A setting is a line of .editorconfig, of the project file, or of the source.
    [TestCase("", ExpectedResult = "QM0004 Error")]
    [TestCase("QM0003=Error", ExpectedResult = "QM0004 Error")]
    [TestCase("QM0003=Suppress", ExpectedResult = "QM0004 Info")]
    [TestCase("QM0003=Info", ExpectedResult = "QM0004 Info")]
    [TestCase("QM0003=Suppress;all=error", ExpectedResult = "QM0004 Info")]
    [TestCase("<NoWarn>", ExpectedResult = "QM0004 Info")]
    [TestCase("<WarningsNotAsErrors>", ExpectedResult = "QM0004 Info")]
    [TestCase("#pragma warning disable QM0003", ExpectedResult = "QM0004 Info")]
    [TestCase("[System.Diagnostics.CodeAnalysis.SuppressMessage(\"\", \"QM0003\")]", ExpectedResult = "QM0004 Info")]
    [TestCase("QM0003=Suppress;QM0004=Error", ExpectedResult = "QM0004 Error")]
    [TestCase("QM0003=Suppress;QM0004=Suppress", ExpectedResult = "")]
    [TestCase("#pragma warning disable QM0003, QM0004", ExpectedResult = "")]
    [TestCase("QM0004=Suppress", ExpectedResult = "")]
    public async Task<string> Settings_give(string settings)
    {
        Dictionary<string, string> config = settings.Split(';').Select(static each => each.Split('='))
            .Where(static pair => pair.Length == 2).ToDictionary(static pair => pair[0], static pair => pair[1]);
        Dictionary<string, ReportDiagnostic> project = settings switch
        {
            "<NoWarn>" => new() { ["QM0003"] = ReportDiagnostic.Suppress },
            "<WarningsNotAsErrors>" => new() { ["QM0003"] = ReportDiagnostic.Default },
            _ => [],
        };
        string source = Code.Around("", (settings is ['#' or '[', ..] ? $"\n{settings}\n" : "") + Work);
        ImmutableArray<Diagnostic> found = await Code.Compile(source)
            .WithOptions(Code.Options
                .WithGeneralDiagnosticOption(ReportDiagnostic.Error)
                .WithSpecificDiagnosticOptions(project)
                .WithSyntaxTreeOptionsProvider(new Severities(config)))
            .WithAnalyzers([new LeftRunningAnalyzer()], new AnalyzerOptions([], new ForAllRules(config)))
            .GetAnalyzerDiagnosticsAsync();
        return string.Join(", ", found.Select(static each => $"{each.Id} {each.Severity}"));
    }

    // dotnet_diagnostic.ID.severity
    private sealed class Severities(Dictionary<string, string> config) : SyntaxTreeOptionsProvider
    {
        public override GeneratedKind IsGenerated(SyntaxTree tree, CancellationToken cancellationToken) =>
            GeneratedKind.NotGenerated;

        public override bool TryGetDiagnosticValue(
            SyntaxTree tree, string diagnosticId, CancellationToken cancellationToken, out ReportDiagnostic severity) =>
            Enum.TryParse(config.GetValueOrDefault(diagnosticId), out severity);

        public override bool TryGetGlobalDiagnosticValue(
            string diagnosticId, CancellationToken cancellationToken, out ReportDiagnostic severity)
        {
            severity = default;
            return false;
        }
    }

    // dotnet_analyzer_diagnostic.severity
    private sealed class ForAllRules(Dictionary<string, string> config) : AnalyzerConfigOptionsProvider
    {
        public override AnalyzerConfigOptions GlobalOptions { get; } = new Options(config);

        public override AnalyzerConfigOptions GetOptions(SyntaxTree tree) => GlobalOptions;

        public override AnalyzerConfigOptions GetOptions(AdditionalText textFile) => GlobalOptions;
    }

    private sealed class Options(Dictionary<string, string> config) : AnalyzerConfigOptions
    {
        public override bool TryGetValue(string key, [NotNullWhen(true)] out string? value) =>
            config.TryGetValue(key is "dotnet_analyzer_diagnostic.severity" ? "all" : key, out value);
    }
}
