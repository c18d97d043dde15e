using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace Quorum.Managed.Analyzers;

/// <summary>QM0005: the source generator of the configuration binder skips the init properties of options.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class GeneratedBindingAnalyzer() : QuorumAnalyzer(Rules.GeneratedBinding, Analyze)
{
    private const string GeneratedNamespace = "Microsoft.Extensions.Configuration.Binder.SourceGeneration";

    private static void Analyze(OperationAnalysisContext context)
    {
        if (context.Operation is IInvocationOperation call
            && BoundType(call) is { } bound
            && HasGeneratedBinder(context.Compilation)
            && FindOptions(bound, new HashSet<ITypeSymbol>(SymbolEqualityComparer.Default)) is { } options)
        {
            context.ReportDiagnostic(
                Diagnostic.Create(Rules.GeneratedBinding, call.Syntax.GetLocation(), options.Name));
        }
    }

    // Several properties of a build turn the generator on or off. Its output shows whether it has run.
    private static bool HasGeneratedBinder(Compilation compilation) =>
        GeneratedNamespace.Split('.').Aggregate<string, INamespaceSymbol?>(
            compilation.Assembly.GlobalNamespace,
            static (outer, name) => outer?.GetMembers(name).OfType<INamespaceSymbol>().FirstOrDefault()) is not null;

    // Null unless the generator replaces this call.
    private static ITypeSymbol? BoundType(IInvocationOperation call)
    {
        IMethodSymbol method = call.TargetMethod;
        if (method.Name is not ("Get" or "Bind" or "BindConfiguration" or "Configure")
            || method.ContainingType.ToDisplayString() is not (
                "Microsoft.Extensions.Configuration.ConfigurationBinder"
                or "Microsoft.Extensions.DependencyInjection.OptionsBuilderConfigurationExtensions"
                or "Microsoft.Extensions.DependencyInjection.OptionsConfigurationServiceCollectionExtensions"))
        {
            return null;
        }

        return call.Arguments.FirstOrDefault(static each => each.Parameter?.Name is "type" or "instance")?.Value switch
        {
            ITypeOfOperation named => named.TypeOperand,
            IConversionOperation instance => instance.Operand.Type,
            _ => method.TypeArguments.FirstOrDefault(),
        };
    }

    private static ITypeSymbol? FindOptions(ITypeSymbol type, HashSet<ITypeSymbol> visited) => IsOptions(type)
        ? type
        : PartsOf(type).Where(visited.Add).Select(part => FindOptions(part, visited))
            .FirstOrDefault(static found => found is not null);

    private static bool IsOptions(ITypeSymbol type) =>
        type.Name.EndsWith("Options", StringComparison.Ordinal)
        && (Rules.IsOurs(type) || Rules.IsOurs(type, ".AspNetCore") || Rules.IsOurs(type, ".Ipc")
            || Rules.IsOurs(type, ".Testing"));

    // The types that a binder fills along with this one. Members come from the generic definition, because a generic
    // type can otherwise lead to new types without end.
    private static IEnumerable<ITypeSymbol> PartsOf(ITypeSymbol type) => type switch
    {
        IArrayTypeSymbol array => [array.ElementType],
        INamedTypeSymbol { TypeKind: not TypeKind.Delegate, OriginalDefinition: var definition } named =>
            definition.GetMembers().OfType<IPropertySymbol>().Where(IsBound).Select(static each => each.Type)
                .Concat(named.TypeArguments)
                .Concat(definition.BaseType is { } parent ? [parent] : []),
        _ => [],
    };

    // A property that creates the options from other properties is the remedy, and loses nothing.
    private static bool IsBound(IPropertySymbol property) =>
        property is { IsStatic: false, DeclaredAccessibility: Accessibility.Public }
        && property.DeclaringSyntaxReferences.FirstOrDefault()?.GetSyntax() is not PropertyDeclarationSyntax
        {
            ExpressionBody.Expression: BaseObjectCreationExpressionSyntax or WithExpressionSyntax,
        };
}
