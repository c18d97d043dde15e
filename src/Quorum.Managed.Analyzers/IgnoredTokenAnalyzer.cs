using System.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace Quorum.Managed.Analyzers;

/// <summary>
/// QM0001: work that is passed to <c>RunWhileQuorateAsync</c>, or done by a <c>QuorateBackgroundService</c>, ignores
/// its token. Work that ends at once, or that checks a monitor itself, does not need the token.
/// </summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class IgnoredTokenAnalyzer() : QuorumAnalyzer(Rules.IgnoredToken, Analyze)
{
    private static void Analyze(OperationAnalysisContext context)
    {
        foreach (Work work in Work.Find(context, "Quorate"))
        {
            if (!work.UsesToken
                && work.Body.Descendants().Any(GoesOn)
                && !WatchesQuorum(work.Body, context.Operation.SemanticModel!, []))
            {
                context.ReportDiagnostic(Diagnostic.Create(Rules.IgnoredToken, work.Location));
            }
        }
    }

    // Whether work that contains this operation can take a long time.
    private static bool GoesOn(IOperation operation) => operation switch
    {
        IAwaitOperation or IForEachLoopOperation { IsAsynchronous: true } => true,
        IForLoopOperation { Condition: null } => true,
        IWhileLoopOperation { Condition.ConstantValue: { HasValue: true, Value: true } } => true,
        IReturnOperation { ReturnedValue: { Type.Name: "Task" } returned } => returned is not (
            IPropertyReferenceOperation { Property.Name: "CompletedTask" }
            or IInvocationOperation { TargetMethod.Name: "FromResult" or "FromException" or "FromCanceled" }
            or IConversionOperation { Operand: IThrowOperation or ILiteralOperation }),
        _ => false,
    };

    // Whether this code, or code that it calls, uses a monitor, or a variable that comes from a monitor, for example
    // the token QuorumLost.
    private static bool WatchesQuorum(IOperation body, SemanticModel model, HashSet<ISymbol> followed) =>
        body.Descendants().Any(operation => IsMonitor(operation) || operation switch
        {
            ILocalReferenceOperation { Local: { } local } => Rules.Root(operation).Descendants()
                .OfType<IVariableDeclaratorOperation>()
                .Where(declared => SymbolEqualityComparer.Default.Equals(declared.Symbol, local))
                .Any(static declared => declared.Descendants().Any(IsMonitor)),
            IInvocationOperation call => WatchesQuorum(call.TargetMethod, model, followed),
            IPropertyReferenceOperation { Property.GetMethod: { } getter } => WatchesQuorum(getter, model, followed),
            _ => false,
        });

    private static bool WatchesQuorum(IMethodSymbol method, SemanticModel model, HashSet<ISymbol> followed) =>
        followed.Add(method.OriginalDefinition)
        && Work.BodyOf(method.OriginalDefinition, model) is { } body
        && WatchesQuorum(body, model, followed);

    private static bool IsMonitor(IOperation operation) =>
        operation.Type is { } type && (IsMonitor(type) || type.AllInterfaces.Any(IsMonitor));

    private static bool IsMonitor(ITypeSymbol type) => type.Name == "IQuorumMonitor" && Rules.IsOurs(type);
}
