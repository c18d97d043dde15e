using System.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Quorum.Managed.Analyzers;

// Recognises a statement that waits until a token is cancelled, and then throws. A wait that it does not know may end
// without an exception.
internal sealed class EndlessWait(bool countsLongestDelay)
{
    // The value of ConfigureAwaitOptions.SuppressThrowing, which .NET Standard lacks.
    private const int SuppressThrowing = 2;

    // Limits how many variables and methods are followed, because a method can call itself.
    private const int MostDepth = 8;

    public static bool Is(IOperation statement) => new EndlessWait(countsLongestDelay: false).Is(statement, depth: 0);

    // Also a delay of int.MaxValue, which ends after 25 days. Some people mean "forever" by it, and others make a
    // longer wait out of such pieces.
    public static bool MayBeMeant(IOperation statement) =>
        new EndlessWait(countsLongestDelay: true).Is(statement, depth: 0);

    // The task that a statement waits for, if an exception of that task leaves the statement.
    public static IOperation? TaskOf(IOperation statement) => statement switch
    {
        IExpressionStatementOperation expression => TaskOf(expression.Operation),
        IReturnOperation { ReturnedValue: { } value } => TaskOf(value) ?? value,
        IAwaitOperation awaited => Unwrapped(awaited.Operation),
        IInvocationOperation { TargetMethod.Name: "GetResult", Instance: { } awaiter } => Unwrapped(awaiter),
        IInvocationOperation { TargetMethod: { Name: "Wait", ReturnsVoid: true }, Instance: { } task } => task,
        _ => null,
    };

    private bool Is(IOperation statement, int depth) => statement is IWhileLoopOperation loop
        ? OnlySleepsUntilCancelled(loop)
        : TaskOf(statement) is { } task && NeverSucceeds(task, BlocksWithToken(statement), depth);

    private static bool BlocksWithToken(IOperation statement) =>
        statement is IExpressionStatementOperation { Operation: IInvocationOperation call } && PassesToken(call);

    private static IOperation Unwrapped(IOperation task) => task switch
    {
        IInvocationOperation { TargetMethod.Name: "GetAwaiter", Instance: { } inner } => Unwrapped(inner),
        IInvocationOperation { TargetMethod.Name: "ConfigureAwait", Instance: { } inner, Arguments.Length: 1 } call
            when StillThrows(call.Arguments[0].Value) => inner,
        _ => task,
    };

    private static bool StillThrows(IOperation awaitOptions) =>
        awaitOptions.Type?.SpecialType == SpecialType.System_Boolean
        || (awaitOptions.ConstantValue.Value is int options && (options & SuppressThrowing) == 0);

    // hasToken: whether a call around this task ends the wait when a token is cancelled.
    private bool NeverSucceeds(IOperation task, bool hasToken, int depth) => depth < MostDepth && task switch
    {
        IInvocationOperation call when IsDelay(call) =>
            (hasToken || PassesToken(call))
            && call.Arguments.Any(argument => argument.Parameter?.Ordinal == 0 && IsForever(argument.Value)),
        IInvocationOperation { TargetMethod.Name: "WaitAsync", Instance: { Type.Name: "Task" } inner } call =>
            NeverSucceeds(inner, hasToken || PassesToken(call), depth),
        IInvocationOperation call =>
            (PassesToken(call) || call.TargetMethod.MethodKind == MethodKind.LocalFunction)
            && OnlyStatement(Work.BodyOf(call)) is { } statement
            && Is(statement, depth + 1),
        ILocalReferenceOperation variable =>
            Uses(variable).All(static use => use.Parent is IAwaitOperation or IInvocationOperation)
            && Rules.InitialValue(variable) is { } value
            && NeverSucceeds(value, hasToken, depth + 1),
        IPropertyReferenceOperation { Property.Name: "Task", Instance: { Type.Name: "TaskCompletionSource" } source } =>
            GetsNoResult(source, hasToken),
        _ => false,
    };

    private static bool GetsNoResult(IOperation source, bool hasToken) => source switch
    {
        IObjectCreationOperation => hasToken,
        ILocalReferenceOperation variable =>
            Rules.InitialValue(variable) is IObjectCreationOperation
            && Uses(variable).All(static use => use.Parent is IPropertyReferenceOperation || Cancels(use.Parent))
            && (hasToken || Uses(variable).Any(static use => Cancels(use.Parent))),
        _ => false,
    };

    private static bool Cancels(IOperation? use) =>
        use is IInvocationOperation { TargetMethod.Name: "SetCanceled" or "TrySetCanceled" };

    // while (!token.IsCancellationRequested) await Task.Delay(time, token). The token is almost always cancelled during
    // the delay, and not between two delays.
    private static bool OnlySleepsUntilCancelled(IWhileLoopOperation loop)
    {
        List<IOperation> statements = loop.Body is IBlockOperation block ? [.. block.Operations] : [loop.Body];
        return loop.Condition is IUnaryOperation
        {
            Operand: IPropertyReferenceOperation { Property.Name: "IsCancellationRequested", Instance: { } token },
        }
            && statements.Any(Sleeps)
            && statements.All(statement => Sleeps(statement) || Logs(statement));

        bool Sleeps(IOperation statement) => statement is IExpressionStatementOperation
            && TaskOf(statement) is IInvocationOperation call
            && IsDelay(call)
            && call.Arguments.Any(argument => argument.Value.Syntax.IsEquivalentTo(token.Syntax, topLevel: false));

        static bool Logs(IOperation statement) =>
            statement is IExpressionStatementOperation { Operation: IInvocationOperation call } && Rules.Logs(call);
    }

    private static bool IsDelay(IInvocationOperation call) =>
        call.TargetMethod is { Name: "Delay", ContainingType.Name: "Task" };

    private bool IsForever(IOperation time) => time switch
    {
        { ConstantValue.Value: -1 or -1L or -1.0 } => true,
        { ConstantValue.Value: int.MaxValue } => countsLongestDelay,
        IFieldReferenceOperation { Field: { Name: "InfiniteTimeSpan", ContainingType.Name: "Timeout" } } => true,
        IInvocationOperation { TargetMethod: { Name: "FromMilliseconds", ContainingType.Name: "TimeSpan" } } call =>
            IsForever(call.Arguments[0].Value),
        _ => false,
    };

    // A member of an extension block can get the token as its instance.
    private static bool PassesToken(IInvocationOperation call) =>
        IsToken(call.Instance) || call.Arguments.Any(static argument => IsToken(argument.Value));

    private static bool IsToken(IOperation? value) =>
        value?.Type?.Name == "CancellationToken"
        && Rules.Unconverted(value)
            is not (IDefaultValueOperation or IPropertyReferenceOperation { Property.Name: "None" });

    // The compiler adds a return to a function that ends without one.
    private static IOperation? OnlyStatement(IOperation? body) =>
        body?.ChildOperations.OfType<IBlockOperation>().FirstOrDefault()?.Operations
            .Where(static each => each is not IReturnOperation { IsImplicit: true, ReturnedValue: null })
            .ToList() is { Count: 1 } statements
            ? statements[0]
            : null;

    private static IEnumerable<IOperation> Uses(ILocalReferenceOperation variable) =>
        Rules.Root(variable).Descendants().OfType<ILocalReferenceOperation>()
            .Where(use => SymbolEqualityComparer.Default.Equals(use.Local, variable.Local));
}
