using System.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace Quorum.Managed.Analyzers;

/// <summary>
/// QM0001: work that runs while this node is quorate, or while this process leads, ignores its token. Work that ends at
/// once, or that watches its monitor or its term itself, does not need the token.
/// </summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class IgnoredTokenAnalyzer() : QuorumAnalyzer(Rules.IgnoredToken, Analyze)
{
    private static void Analyze(OperationAnalysisContext context)
    {
        Analyze(context, "Quorate", static operation => Is(operation, "IQuorumMonitor"));
        Analyze(context, "Leader", WatchesTerm);
    }

    private static void Analyze(OperationAnalysisContext context, string condition, Func<IOperation, bool> isWatch)
    {
        foreach (Work work in Work.Find(context, condition))
        {
            if (!work.UsesToken
                && work.Body.Descendants().Any(GoesOn)
                && !new Watches(isWatch, context.Operation.SemanticModel!).AreIn(work.Body))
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

    // A term or an election that is passed on counts, because the other code may watch it. The members named here do
    // not show that the term has ended.
    private static bool WatchesTerm(IOperation operation) =>
        (Is(operation, "Leadership") || Is(operation, "ILeaderElection"))
        && operation.Parent is not (
            IPropertyReferenceOperation { Property.Name: "FencingToken" or "Since" or "Name" }
            or IInvocationOperation { TargetMethod.Name: "TokenRefused" });

    private static bool Is(IOperation operation, string typeName) =>
        operation.Type is { } type
        && type.AllInterfaces.Prepend<ITypeSymbol>(type).Any(each => each.Name == typeName && Rules.IsOurs(each));

    // Finds the operations by which work watches its quorum or its term.
    private sealed class Watches(Func<IOperation, bool> isWatch, SemanticModel model)
    {
        private readonly HashSet<ISymbol> _followed = new(SymbolEqualityComparer.Default);

        // Whether this code, or code that it calls, has such an operation, or a variable that comes from one, for
        // example the token QuorumLost.
        public bool AreIn(IOperation body) => body.Descendants().Any(operation => isWatch(operation) || operation switch
        {
            ILocalReferenceOperation { Local: { } local } => Rules.Root(operation).Descendants()
                .OfType<IVariableDeclaratorOperation>()
                .Where(declared => SymbolEqualityComparer.Default.Equals(declared.Symbol, local))
                .Any(declared => !IsElection(local) && declared.Descendants().Any(isWatch)),
            IInvocationOperation call => AreIn(call.TargetMethod),
            IPropertyReferenceOperation { Property.GetMethod: { } getter } => AreIn(getter),
            _ => false,
        });

        // For an election, only its use counts, and not the code that has created it.
        private static bool IsElection(ILocalSymbol local) =>
            local.Type.Name.EndsWith("LeaderElection", StringComparison.Ordinal);

        private bool AreIn(IMethodSymbol method) =>
            _followed.Add(method.OriginalDefinition)
            && Work.BodyOf(method.OriginalDefinition, model) is { } body
            && AreIn(body);
    }
}
