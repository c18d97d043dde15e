using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeActions;
using Microsoft.CodeAnalysis.CodeFixes;

namespace Quorum.Managed.CodeFixes;

/// <summary>The base of all fixes. Each fix is for one rule and makes one change to the document.</summary>
public abstract class QuorumFix : CodeFixProvider
{
    private protected QuorumFix(string rule) => FixableDiagnosticIds = ImmutableArray.Create(rule);

    /// <inheritdoc/>
    public sealed override ImmutableArray<string> FixableDiagnosticIds { get; }

    /// <summary>
    /// Returns null, so that no fix is applied in bulk. A fix can change what a working program does, and a plain
    /// <c>dotnet format</c> would apply it without asking.
    /// </summary>
    public sealed override FixAllProvider? GetFixAllProvider() => null;

    private protected static async Task<SyntaxNode> RootAsync(CodeFixContext context) =>
        (await context.Document.GetSyntaxRootAsync(context.CancellationToken).ConfigureAwait(false))!;

    private protected static async Task<SemanticModel> ModelAsync(CodeFixContext context) =>
        (await context.Document.GetSemanticModelAsync(context.CancellationToken).ConfigureAwait(false))!;

    private protected static void Offer(CodeFixContext context, string title, Func<SyntaxNode> change) =>
        context.RegisterCodeFix(
            CodeAction.Create(title, _ => Task.FromResult(context.Document.WithSyntaxRoot(change())), title),
            context.Diagnostics);
}
