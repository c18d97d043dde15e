using System.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace Quorum.Managed.Analyzers;

// A lambda or a method that the library runs while the node is quorate, or while the process leads.
internal sealed class Work(IMethodSymbol method, IOperation body, Location location)
{
    public IOperation Body => body;

    // Where it is passed to the library, or the name of the service's method.
    public Location Location => location;

    public bool UsesToken =>
        method.Parameters.FirstOrDefault(static each => each.Type.Name == "CancellationToken") is not { } token
        || body.Descendants().OfType<IParameterReferenceOperation>()
            .Any(reference => SymbolEqualityComparer.Default.Equals(reference.Parameter, token));

    // The work of a call or of a method's body. condition: "Quorate" or "Leader", as in the names of the methods.
    public static IEnumerable<Work> Find(OperationAnalysisContext context, string condition) => context.Operation switch
    {
        IInvocationOperation call
            when call.TargetMethod.Name == $"RunWhile{condition}Async"
                && Rules.IsOurs(call.TargetMethod.ContainingType) =>
            call.Arguments.Select(static argument => argument.Value).OfType<IDelegateCreationOperation>()
                .Select(created => Passed(created.Target, call.SemanticModel!)).OfType<Work>(),
        IMethodBodyOperation body
            when context.ContainingSymbol is IMethodSymbol method
                && method.Name == $"ExecuteWhile{condition}Async"
                && Rules.IsOurs(First(method).ContainingType, ".Hosting") =>
            [new Work(method, body, method.Locations[0])],
        _ => [],
    };

    // The body of a method, if the method is in the file that is being analysed. Methods in other files are not
    // followed.
    public static IOperation? BodyOf(IMethodSymbol method, SemanticModel model) =>
        method.DeclaringSyntaxReferences.FirstOrDefault() is { } declared && declared.SyntaxTree == model.SyntaxTree
            ? model.GetOperation(declared.GetSyntax())
            : null;

    // The body of the method that a call runs. A virtual method may have been replaced, so it is not followed.
    public static IOperation? BodyOf(IInvocationOperation call) =>
        call.IsVirtual ? null : BodyOf(call.TargetMethod.OriginalDefinition, call.SemanticModel!);

    private static Work? Passed(IOperation work, SemanticModel model) => work switch
    {
        IAnonymousFunctionOperation lambda => new Work(lambda.Symbol, lambda.Body, work.Syntax.GetLocation()),
        IMethodReferenceOperation { IsVirtual: false, Method.OriginalDefinition: { } method }
            when BodyOf(method, model) is { } body => new Work(method, body, work.Syntax.GetLocation()),
        _ => null,
    };

    private static IMethodSymbol First(IMethodSymbol method) =>
        method.OverriddenMethod is { } overridden ? First(overridden) : method;
}
