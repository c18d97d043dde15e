using System.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace Quorum.Managed.Analyzers;

/// <summary>
/// QM0002: a connection is never disposed. Only certain cases are reported, because a connection that is returned,
/// stored or passed on may be disposed elsewhere.
/// </summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class NotDisposedAnalyzer() : QuorumAnalyzer(Rules.NotDisposed, Analyze)
{
    private static void Analyze(OperationAnalysisContext context)
    {
        if (context.Operation is IInvocationOperation call
            && call.TargetMethod is { Name: "Connect" or "ConnectAsync", IsStatic: true } method
            && IsConnection(method.ContainingType)
            && IsLost(call, []))
        {
            context.ReportDiagnostic(Diagnostic.Create(Rules.NotDisposed, call.Syntax.GetLocation()));
        }
    }

    private static bool IsConnection(ITypeSymbol? type) =>
        type?.Name.EndsWith("Connection", StringComparison.Ordinal) == true
        && (Rules.IsOurs(type) || Rules.IsOurs(type, ".Ipc"));

    // Whether this use of a connection, or of the task that creates it, neither disposes the connection nor passes it
    // on.
    private static bool IsLost(IOperation value, HashSet<ISymbol> followed) => value.Parent switch
    {
        { } use when IsLikeAnArgument(use) => false,
        // The result is still the same connection.
        IAwaitOperation or IConversionOperation or IConditionalOperation or ICoalesceOperation
            or ISwitchExpressionArmOperation or ISwitchExpressionOperation => IsLost(value.Parent, followed),
        IConditionalAccessOperation access when access.Operation == value => access.WhenNotNull.DescendantsAndSelf()
            .OfType<IConditionalAccessInstanceOperation>().Take(1).All(instance => IsLost(instance, followed)),
        IInvocationOperation call => call.TargetMethod.Name switch
        {
            "AsTask" or "ConfigureAwait" or "GetAwaiter" or "GetResult" or "Preserve" or "WaitAsync" =>
                IsLost(call, followed),
            "Dispose" or "DisposeAsync" => false,
            // Other methods of a task may pass the connection on.
            _ => IsConnection(value.Type),
        },
        IPropertyReferenceOperation { Property.Name: "Result" } result => IsLost(result, followed),
        IVariableInitializerOperation { Parent: IVariableDeclaratorOperation declared } =>
            !IsUsing(declared) && IsLost(declared.Symbol, declared, followed),
        IAssignmentOperation assignment when assignment.Value == value => assignment.Target switch
        {
            IDiscardOperation => IsLost(assignment, followed),
            ILocalReferenceOperation to => IsLost(assignment, followed) && IsLost(to.Local, to, followed),
            _ => false,
        },
        // A function that does nothing but connect is expected to fail, as in Assert.Throws(() =>
        // QuorumConnection.Connect()).
        IExpressionStatementOperation => followed.Count > 0 || !IsInFunction(value),
        // The connection is only examined, or its variable is overwritten.
        IIsPatternOperation test => !test.Pattern.DescendantsAndSelf().Any(static each => each
            is IDeclarationPatternOperation { DeclaredSymbol: not null }
            or IRecursivePatternOperation { DeclaredSymbol: not null }),
        IPropertyReferenceOperation or IEventReferenceOperation or IBinaryOperation or IIsTypeOperation
            or IInterpolationOperation or INameOfOperation or IAssignmentOperation => true,
        _ => false,
    };

    // Whether a use gives the connection to other code, although it has no argument: to a member of an extension block,
    // to an operator, or to a union.
    private static bool IsLikeAnArgument(IOperation use) => use
        is IInvocationOperation { TargetMethod.ContainingType.IsExtension: true }
        or IPropertyReferenceOperation { Property.ContainingType.IsExtension: true }
        or IBinaryOperation { OperatorMethod.MethodKind: MethodKind.UserDefinedOperator }
        or ICompoundAssignmentOperation { OperatorMethod.MethodKind: MethodKind.UserDefinedOperator }
        or IConversionOperation { Conversion.MethodSymbol: not null };

    private static bool IsLost(ILocalSymbol local, IOperation within, HashSet<ISymbol> followed) =>
        !followed.Add(local)
        || Rules.Root(within).Descendants().OfType<ILocalReferenceOperation>()
            .Where(reference => SymbolEqualityComparer.Default.Equals(reference.Local, local))
            .All(reference => IsLost(reference, followed));

    // Whether the operation is inside a lambda or a local function.
    private static bool IsInFunction(IOperation operation) =>
        operation.Parent is { } around
        && (around is IAnonymousFunctionOperation or ILocalFunctionOperation || IsInFunction(around));

    private static bool IsUsing(IVariableDeclaratorOperation declared)
    {
        for (IOperation? around = declared.Parent; around is not null and not IBlockOperation; around = around.Parent)
        {
            if (around is IUsingDeclarationOperation or IUsingOperation)
            {
                return true;
            }
        }

        return false;
    }
}
