using System.Composition;
using System.Linq;
using System.Threading.Tasks;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeFixes;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Quorum.Managed.CodeFixes;

/// <summary>
/// QM0002: declares the connection with <c>using</c>, or with <c>await using</c> in an asynchronous method.
/// </summary>
[ExportCodeFixProvider(LanguageNames.CSharp)]
[Shared]
public sealed class DisposeFix() : QuorumFix("QM0002")
{
    /// <inheritdoc/>
    public override async Task RegisterCodeFixesAsync(CodeFixContext context)
    {
        SyntaxNode root = await RootAsync(context).ConfigureAwait(false);
        SemanticModel model = await ModelAsync(context).ConfigureAwait(false);
        // The section of a switch cannot contain a using declaration.
        if (Declaration(root.FindNode(context.Span, getInnermostNodeForTie: true))
                is { Parent: BlockSyntax or GlobalStatementSyntax } declaration
            && model.GetDeclaredSymbol(declaration.Declaration.Variables[0], context.CancellationToken)
                is ILocalSymbol { Type: { Name: not "Task" } type } variable
            && (declaration.Parent is BlockSyntax block ? block : root) is { } scope
            && !scope.DescendantNodes().OfType<IdentifierNameSyntax>()
                .Any(name => name.Identifier.Text == variable.Name && MayOutlive(name, scope, model)))
        {
            if (Is(type, "IAsyncDisposable") && IsAsynchronous(declaration))
            {
                Offer(context, "Declare it with 'await using'", () => Fix(root, declaration, isAsynchronous: true));
            }
            else if (Is(type, "IDisposable"))
            {
                Offer(context, "Declare it with 'using'", () => Fix(root, declaration, isAsynchronous: false));
            }
        }
    }

    // The declaration of the variable, if the variable holds the connection itself and not a result from it.
    private static LocalDeclarationStatementSyntax? Declaration(SyntaxNode connection)
    {
        SyntaxNode value = connection;
        while (value.Parent is AwaitExpressionSyntax or CastExpressionSyntax or ParenthesizedExpressionSyntax
            or InvocationExpressionSyntax or MemberAccessExpressionSyntax
            {
                Name.Identifier.Text: "AsTask" or "ConfigureAwait" or "GetAwaiter" or "GetResult" or "Result"
                    or "WaitAsync",
            })
        {
            value = value.Parent;
        }

        return value.Parent is EqualsValueClauseSyntax
        {
            Parent.Parent: VariableDeclarationSyntax { Variables.Count: 1, Parent: { } statement },
        }
            ? statement as LocalDeclarationStatementSyntax
            : null;
    }

    // Whether this use may need the connection after the end of the using: in a function that runs later, through
    // another variable, or in a task or a sequence that nobody waits for here. Assigning the variable again also
    // counts, because using forbids that.
    private static bool MayOutlive(SyntaxNode use, SyntaxNode scope, SemanticModel model)
    {
        SyntaxNode result = use;
        while (result.Parent is MemberAccessExpressionSyntax or InvocationExpressionSyntax)
        {
            result = result.Parent;
        }

        string type = model.GetTypeInfo(result).Type?.Name ?? "";
        bool isPending = type.Contains("Task") || type.Contains("Enumera");
        return result == use
            || (isPending && result.Parent is not (AwaitExpressionSyntax or CommonForEachStatementSyntax))
            || use.Ancestors().TakeWhile(around => around != scope)
                .Any(static around => around is AnonymousFunctionExpressionSyntax or LocalFunctionStatementSyntax);
    }

    private static bool Is(ITypeSymbol type, string disposable) =>
        type.Name == disposable || type.AllInterfaces.Any(each => each.Name == disposable);

    private static bool IsAsynchronous(SyntaxNode node)
    {
        // await is not allowed inside a lock.
        SyntaxNode? function = node.Ancestors().FirstOrDefault(static around =>
            around is BaseMethodDeclarationSyntax or LocalFunctionStatementSyntax or AnonymousFunctionExpressionSyntax
                or AccessorDeclarationSyntax or LockStatementSyntax);
        return function switch
        {
            BaseMethodDeclarationSyntax method => method.Modifiers.Any(SyntaxKind.AsyncKeyword),
            LocalFunctionStatementSyntax local => local.Modifiers.Any(SyntaxKind.AsyncKeyword),
            AnonymousFunctionExpressionSyntax lambda => lambda.Modifiers.Any(SyntaxKind.AsyncKeyword),
            // Top-level statements may use await.
            null => true,
            _ => false,
        };
    }

    private static SyntaxNode Fix(SyntaxNode root, LocalDeclarationStatementSyntax declaration, bool isAsynchronous)
    {
        SyntaxToken first = SyntaxFactory
            .Token(isAsynchronous ? SyntaxKind.AwaitKeyword : SyntaxKind.UsingKeyword)
            .WithLeadingTrivia(declaration.GetLeadingTrivia())
            .WithTrailingTrivia(SyntaxFactory.Space);
        LocalDeclarationStatementSyntax bare = declaration.WithLeadingTrivia();
        LocalDeclarationStatementSyntax changed = isAsynchronous
            ? bare.WithAwaitKeyword(first).WithUsingKeyword(
                SyntaxFactory.Token(SyntaxKind.UsingKeyword).WithTrailingTrivia(SyntaxFactory.Space))
            : bare.WithUsingKeyword(first);
        return root.ReplaceNode(declaration, changed);
    }
}
