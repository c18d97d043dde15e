using System.Collections.Generic;
using System.Composition;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeFixes;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Quorum.Managed.CodeFixes;

/// <summary>QM0001: passes the work's token to each call in the work that accepts a token.</summary>
[ExportCodeFixProvider(LanguageNames.CSharp)]
[Shared]
public sealed class UseTokenFix() : QuorumFix("QM0001")
{
    /// <inheritdoc/>
    public override async Task RegisterCodeFixesAsync(CodeFixContext context)
    {
        SyntaxNode root = await RootAsync(context).ConfigureAwait(false);
        SemanticModel model = await ModelAsync(context).ConfigureAwait(false);
        SyntaxNode? work = root.FindNode(context.Span, getInnermostNodeForTie: true);
        if (work is ExpressionSyntax and not AnonymousFunctionExpressionSyntax)
        {
            // The work is the name of a method, which the analyzer has found in the same file.
            ISymbol? method = model.GetSymbolInfo(work, context.CancellationToken).Symbol;
            work = method?.DeclaringSyntaxReferences.FirstOrDefault()?.GetSyntax(context.CancellationToken);
        }

        if (work is not null
            && Parameter(work) is { } parameter
            && Calls(work, model, context.CancellationToken) is { Count: > 0 } calls)
        {
            Offer(context, "Pass the token on", () => Fix(root, work, parameter, calls));
        }
    }

    // The token is the last parameter. Returns null if it has no declaration, as in delegate { ... }.
    private static ParameterSyntax? Parameter(SyntaxNode work) => work switch
    {
        SimpleLambdaExpressionSyntax simple => simple.Parameter,
        ParenthesizedLambdaExpressionSyntax lambda when NeedsDiscards(lambda) => null,
        _ => work.ChildNodes().OfType<ParameterListSyntax>().FirstOrDefault()?.Parameters.LastOrDefault(),
    };

    // If the second parameter of (_, _) gets a name, the first becomes a variable, which "_ = ..." would then assign.
    private static bool NeedsDiscards(ParenthesizedLambdaExpressionSyntax lambda) =>
        lambda.ParameterList.Parameters.Count(static each => each.Identifier.Text == "_") > 1
        && lambda.Body.DescendantTokens().Any(static each => each.Text == "_");

    // Returns the calls that accept a token but do not get one. Each comes with the name of the parameter, if the call
    // must name it.
    private static Dictionary<InvocationExpressionSyntax, string?> Calls(
        SyntaxNode work, SemanticModel model, CancellationToken cancellationToken)
    {
        Dictionary<InvocationExpressionSyntax, string?> calls = [];
        // Skip static functions, because they cannot see the token. Skip code that cleans up, because it must also run
        // after the token was cancelled.
        foreach (InvocationExpressionSyntax call in work
            .DescendantNodes(node => node == work
                || !(IsStaticFunction(node) || node is CatchClauseSyntax or FinallyClauseSyntax))
            .OfType<InvocationExpressionSyntax>())
        {
            if (model.GetSymbolInfo(call, cancellationToken).Symbol is not IMethodSymbol method)
            {
                continue;
            }

            int given = call.ArgumentList.Arguments.Count;
            IParameterSymbol? optional = method.Parameters.FirstOrDefault(
                static each => each.IsOptional && IsToken(each.Type));
            if (optional is not null)
            {
                if (optional.Ordinal >= given && call.ArgumentList.Arguments.All(static each => each.NameColon is null))
                {
                    calls.Add(call, optional.Ordinal == given ? null : optional.Name);
                }
            }
            else if (given == method.Parameters.Length && HasOverload(method, IsAwaited(call)))
            {
                calls.Add(call, null);
            }
        }

        return calls;
    }

    private static bool IsStaticFunction(SyntaxNode node) => node switch
    {
        AnonymousFunctionExpressionSyntax lambda => lambda.Modifiers.Any(SyntaxKind.StaticKeyword),
        LocalFunctionStatementSyntax local => local.Modifiers.Any(SyntaxKind.StaticKeyword),
        _ => false,
    };

    private static bool IsAwaited(SyntaxNode value) => value.Parent switch
    {
        AwaitExpressionSyntax => true,
        MemberAccessExpressionSyntax { Name.Identifier.Text: "ConfigureAwait", Parent: { } call } => IsAwaited(call),
        _ => false,
    };

    // Whether there is an overload with a token as an additional last parameter. Some of these overloads return a
    // ValueTask instead of a Task, which works only if the call is awaited.
    private static bool HasOverload(IMethodSymbol method, bool isAwaited) =>
        method.ContainingType.GetMembers(method.Name).OfType<IMethodSymbol>().Any(other =>
            other.IsStatic == method.IsStatic
            && (isAwaited || SymbolEqualityComparer.Default.Equals(other.ReturnType, method.ReturnType))
            && other.Parameters.Length == method.Parameters.Length + 1
            && IsToken(other.Parameters[method.Parameters.Length].Type)
            && method.Parameters.Zip(
                other.Parameters, static (a, b) => SymbolEqualityComparer.Default.Equals(a.Type, b.Type))
                .All(static same => same));

    private static bool IsToken(ITypeSymbol type) => type.ToDisplayString() == "System.Threading.CancellationToken";

    private static SyntaxNode Fix(
        SyntaxNode root,
        SyntaxNode work,
        ParameterSyntax parameter,
        Dictionary<InvocationExpressionSyntax, string?> calls)
    {
        // If the work already uses the name "token", it means something else there, so choose another name.
        string other = parameter.Parent is ParameterListSyntax { Parameters.Count: > 1 } ? "termLost" : "quorumLost";
        string unnamed = work.DescendantTokens().Any(static each => each.Text == "token") ? other : "token";
        string name = parameter.Identifier.Text == "_" ? unnamed : parameter.Identifier.Text;
        return root.ReplaceNodes(
            calls.Keys.Cast<SyntaxNode>().Append(parameter),
            (original, current) => original is InvocationExpressionSyntax call
                ? WithToken((InvocationExpressionSyntax)current, calls[call], name)
                : ((ParameterSyntax)current).WithIdentifier(
                    SyntaxFactory.Identifier(name).WithTriviaFrom(parameter.Identifier)));
    }

    private static InvocationExpressionSyntax WithToken(
        InvocationExpressionSyntax call, string? parameter, string token) =>
        call.WithArgumentList(call.ArgumentList.AddArguments(
            SyntaxFactory.Argument(
                parameter is null ? null : SyntaxFactory.NameColon(parameter),
                default,
                SyntaxFactory.IdentifierName(token)).NormalizeWhitespace()));
}
