using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeActions;
using Microsoft.CodeAnalysis.CodeFixes;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Text;
using Quorum.Managed.CodeFixes;

namespace Quorum.Managed.Analyzers.Tests;

/// <summary>What an editor offers for each rule. What it makes has no warning, and compiles.</summary>
public sealed class CodeFixTests
{
    private static IEnumerable<Type> Fixes => typeof(QuorumFix).Assembly.GetTypes()
        .Where(static type => type.IsSubclassOf(typeof(CodeFixProvider)) && !type.IsAbstract);

    // A plain "dotnet format" applies each fix that has a FixAllProvider, and nobody reviews a commit that formats.
    [Test]
    public void No_fix_can_be_applied_in_bulk()
    {
        Assert.That(Fixes, Is.Not.Empty);
        Assert.That(
            Fixes.Where(static type =>
                ((CodeFixProvider)Activator.CreateInstance(type)!).GetFixAllProvider() is not null),
            Is.Empty);
    }

    [TestCase(
        "await monitor.RunWhileQuorateAsync(token => Work());",
        "await monitor.RunWhileQuorateAsync(token => Work(token));")]
    [TestCase(
        "await monitor.RunWhileQuorateAsync(async _ => { await Work(); await Flush(); });",
        "await monitor.RunWhileQuorateAsync(async token => { await Work(token); await Flush(token); });")]
    [TestCase(
        "await monitor.RunWhileQuorateAsync(async (CancellationToken lost) => await Named());",
        "await monitor.RunWhileQuorateAsync(async (CancellationToken lost) => await Named(stop: lost));")]
    [TestCase(
        "CancellationToken token = default; await monitor.RunWhileQuorateAsync(_ => Both(Work(token), Work()));",
        "CancellationToken token = default; "
            + "await monitor.RunWhileQuorateAsync(quorumLost => Both(Work(token), Work(quorumLost)));")]
    [TestCase(
        "await monitor.RunWhileQuorateAsync(_ => { Func<Task> not = static () => Work(); return not(); });", null)]
    [TestCase("await monitor.RunWhileQuorateAsync(token => Both(Task.CompletedTask, Task.CompletedTask));", null)]
    [TestCase("await monitor.RunWhileQuorateAsync(async delegate { await Work(); });", null)]
    [TestCase(
        "await monitor.RunWhileQuorateAsync(async _ => { try { await Work(); } finally { await Flush(); } });",
        "await monitor.RunWhileQuorateAsync(async token => { try { await Work(token); } "
            + "finally { await Flush(); } });")]
    [TestCase("await monitor.RunWhileQuorateAsync(_ => Console.In.ReadLineAsync());", null)]
    [TestCase(
        "await monitor.RunWhileQuorateAsync(async _ => await Console.In.ReadLineAsync().ConfigureAwait(false));",
        "await monitor.RunWhileQuorateAsync(async token => await Console.In.ReadLineAsync(token)"
            + ".ConfigureAwait(false));")]
    [TestCase(
        "Task Local(CancellationToken _) => Work(); await monitor.RunWhileQuorateAsync(Local);",
        "Task Local(CancellationToken token) => Work(token); await monitor.RunWhileQuorateAsync(Local);")]
    public Task Token_is_passed_on(string code, string? expected) =>
        CheckAsync(new IgnoredTokenAnalyzer(), new UseTokenFix(), code, expected);

    [TestCase("await Work();", "await Work(quorumLost);")]
    [TestCase("await Task.Yield();", null)]
    public Task Service_passes_its_token_on(string code, string? expected) =>
        CheckAsync(new IgnoredTokenAnalyzer(), new UseTokenFix(), code, expected, static code => Code.Around(
            "",
            $$"""
            private sealed class Service(IQuorumMonitor monitor) : QuorateBackgroundService(monitor)
            {
                protected override async Task ExecuteWhileQuorateAsync(CancellationToken quorumLost) { {{code}} }
            }
            """));

    [TestCase(
        "var c = QuorumConnection.Connect(); c.GetQuorate();",
        "await using var c = QuorumConnection.Connect(); c.GetQuorate();")]
    [TestCase(
        "QuorumConnection c = await QuorumConnection.ConnectAsync(); await c.GetQuorateAsync();",
        "await using QuorumConnection c = await QuorumConnection.ConnectAsync(); await c.GetQuorateAsync();")]
    [TestCase(
        "void Ask() { /* once */ var c = QuorumConnection.Connect(); c.GetQuorate(); } Ask();",
        "void Ask() { /* once */ using var c = QuorumConnection.Connect(); c.GetQuorate(); } Ask();")]
    [TestCase(
        "lock (this) { var c = QuorumConnection.Connect(); c.GetQuorate(); }",
        "lock (this) { using var c = QuorumConnection.Connect(); c.GetQuorate(); }")]
    [TestCase("switch (1) { default: var c = QuorumConnection.Connect(); c.GetQuorate(); break; }", null)]
    [TestCase(
        "IpcConnection c = IpcConnection.Connect(null!); c.ToString();",
        "using IpcConnection c = IpcConnection.Connect(null!); c.ToString();")]
    [TestCase(
        "var c = (IDisposable)(await QuorumConnection.ConnectAsync().ConfigureAwait(false));",
        "using var c = (IDisposable)(await QuorumConnection.ConnectAsync().ConfigureAwait(false));")]
    [TestCase("QuorumConnection.Connect().GetQuorate();", null)]
    [TestCase("bool q = QuorumConnection.Connect().GetQuorate();", null)]
    [TestCase("object c = QuorumConnection.Connect();", null)]
    [TestCase("var pending = QuorumConnection.ConnectAsync();", null)]
    [TestCase("var pending = QuorumConnection.ConnectAsync().AsTask();", null)]
    [TestCase("var c = QuorumConnection.Connect(); c = null;", null)]
    [TestCase("var c = QuorumConnection.Connect(); Func<bool> ask = () => c.GetQuorate();", null)]
    [TestCase("Func<bool> ask = () => QuorumConnection.Connect().GetQuorate();", null)]
    [TestCase("Action act = () => { bool q = QuorumConnection.Connect().GetQuorate(); };", null)]
    public Task Connection_is_declared_with_using(string code, string? expected) =>
        CheckAsync(new NotDisposedAnalyzer(), new DisposeFix(), code, expected);

    [TestCase("(term, lost) => Work()", "(term, lost) => Work(lost)")]
    [TestCase("(_, _) => Work()", "(_, token) => Work(token)")]
    [TestCase("async (_, _) => { _ = flag; await Work(); }", null)]
    public Task Token_of_a_leader_is_passed_on(string work, string? expected) => CheckAsync(
        new IgnoredTokenAnalyzer(),
        new UseTokenFix(),
        work,
        expected,
        static each => Code.Around($"await default(ILeaderElection)!.RunWhileLeaderAsync({each});"));

    // The fix must not close a connection that is still in use.
    [TestCase("ValueTask<bool> Ask() { var c = QuorumConnection.Connect(); return c.GetQuorateAsync(); }")]
    [TestCase("var c = QuorumConnection.Connect(); _ = c.GetQuorateAsync().AsTask();")]
    [TestCase("object Read() { var c = QuorumConnection.Connect(); return c.ReadNotificationsAsync(); }")]
    [TestCase("Func<bool> Make() { var c = QuorumConnection.Connect(); return Ask; bool Ask() => c.GetQuorate(); }")]
    [TestCase("QuorumConnection kept; { var c = QuorumConnection.Connect(); kept = c; } kept.GetQuorate();")]
    public Task Connection_that_is_used_after_its_block_is_left_as_it_is(string code) =>
        CheckAsync(new NotDisposedAnalyzer(), new DisposeFix(), code, expected: null);

    [TestCase("await foreach (var each in c.ReadNotificationsAsync()) { }")]
    [TestCase("await c.GetQuorateAsync().ConfigureAwait(false);")]
    [TestCase("c.GetQuorateAsync().AsTask().Wait();")]
    public Task Connection_whose_calls_end_in_its_block_is_declared_with_using(string use) => CheckAsync(
        new NotDisposedAnalyzer(), new DisposeFix(), $"var c = QuorumConnection.Connect(); {use}",
        $"await using var c = QuorumConnection.Connect(); {use}");

    // Null: nothing is offered.
    private static async Task CheckAsync(
        DiagnosticAnalyzer analyzer,
        CodeFixProvider fix,
        string code,
        string? expected,
        Func<string, string>? around = null)
    {
        around ??= static statements => Code.Around(statements);
        using AdhocWorkspace workspace = new();
        Document document = workspace
            .AddProject(ProjectInfo.Create(
                ProjectId.CreateNewId(), VersionStamp.Default, "Checked", "Checked", LanguageNames.CSharp,
                compilationOptions: Code.Options,
                parseOptions: new CSharpParseOptions(LanguageVersion.Latest),
                metadataReferences: Code.References))
            .AddDocument("Program.cs", SourceText.From(around(code)));
        Diagnostic found = (await FindAsync(analyzer, around(code))).Single();
        // It belongs to another tree of the same text.
        Diagnostic here = Diagnostic.Create(
            found.Descriptor,
            Location.Create((await document.GetSyntaxTreeAsync())!, found.Location.SourceSpan));
        List<CodeAction> offered = [];
        await fix.RegisterCodeFixesAsync(new CodeFixContext(
            document, here, (action, _) => offered.Add(action), CancellationToken.None));
        if (expected is null)
        {
            Assert.That(offered, Is.Empty);
            return;
        }

        ApplyChangesOperation change = (await offered.Single().GetOperationsAsync(CancellationToken.None))
            .OfType<ApplyChangesOperation>().Single();
        string changed = (await change.ChangedSolution.GetDocument(document.Id)!.GetTextAsync()).ToString();
        Assert.That(changed, Is.EqualTo(around(expected)));
        Assert.That(await FindAsync(analyzer, changed), Is.Empty);
    }

    private static Task<ImmutableArray<Diagnostic>> FindAsync(DiagnosticAnalyzer analyzer, string source) =>
        Code.Compile(source).WithAnalyzers([analyzer]).GetAnalyzerDiagnosticsAsync();
}
