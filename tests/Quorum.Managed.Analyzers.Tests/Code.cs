using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;

namespace Quorum.Managed.Analyzers.Tests;

// A program around the statements of a test, and around members if it needs some of its own.
internal static class Code
{
    public static MetadataReference[] References { get; } =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(':')
            .Select(static path => MetadataReference.CreateFromFile(path)),
    ];

    public static CSharpCompilationOptions Options { get; } =
        new(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable);

    public static string Around(string statements, string members = "") =>
        $$"""
            using System;
            using System.Collections.Generic;
            using System.Diagnostics;
            using System.Threading;
            using System.Threading.Tasks;
            using Quorum.Managed;
            using Quorum.Managed.Hosting;
            using Quorum.Managed.Ipc;

            public sealed class Other
            {
                public Task RunWhileQuorateAsync(Func<CancellationToken, Task> work) => work(default);
            }

            public sealed class Program
            {
                private QuorumConnection? kept;

                public async Task Run(QuorumMonitor monitor, IQuorumMonitor watched, Other other, bool flag)
                {
                    {{statements}}
                    await Task.Yield();
                }

                private static Task Work(CancellationToken token = default) => Task.CompletedTask;

                private static Task Named(int times = 1, CancellationToken stop = default) => Task.CompletedTask;

                private static Task Both(Task one, Task other) => Task.WhenAll(one, other);

                private static Task Flush() => Task.CompletedTask;

                private static Task Flush(CancellationToken token) => Task.CompletedTask;

                private static IQuorumMonitor Watched() => throw new InvalidOperationException();

                private bool Leads => Watched().Current.IsQuorate;

                private static void Write(QuorumState? state = null) { }

                private static void Log(string text, params object?[] values) { }

                private static Exception Throws(Action act) => new();

                private static Task<Exception> ThrowsAsync(Func<Task> act) => Task.FromResult(new Exception());

                private static async IAsyncEnumerable<int> Steps() { await Work(); yield return 1; }

                private void Keep(QuorumConnection connection) => kept = connection;

                {{members}}
            }
            """;

    public static Compilation Compile(string source)
    {
        Compilation compilation = CSharpCompilation.Create(
            "Checked",
            [CSharpSyntaxTree.ParseText(source, new CSharpParseOptions(LanguageVersion.Latest))],
            References,
            Options);
        Assert.That(
            compilation.GetDiagnostics().Where(static each => each.Severity == DiagnosticSeverity.Error), Is.Empty);
        return compilation;
    }

    // Checks that the analyzer warns exactly where the code is marked with «».
    public static async Task CheckAsync(DiagnosticAnalyzer analyzer, string marked)
    {
        string source = marked.Replace("«", "", StringComparison.Ordinal).Replace("»", "", StringComparison.Ordinal);
        ImmutableArray<Diagnostic> found =
            await Compile(source).WithAnalyzers([analyzer]).GetAnalyzerDiagnosticsAsync();
        string shown = source;
        foreach (Diagnostic each in found.OrderByDescending(static each => each.Location.SourceSpan.Start))
        {
            Assert.That(each.Id, Is.EqualTo(analyzer.SupportedDiagnostics.Single().Id), each.ToString());
            shown = shown.Insert(each.Location.SourceSpan.End, "»").Insert(each.Location.SourceSpan.Start, "«");
        }

        Assert.That(shown, Is.EqualTo(marked));
    }
}
