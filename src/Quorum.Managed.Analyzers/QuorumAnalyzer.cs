using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace Quorum.Managed.Analyzers;

/// <summary>An analyzer with one rule, which looks at calls and at the bodies of methods.</summary>
public abstract class QuorumAnalyzer(DiagnosticDescriptor rule, Action<OperationAnalysisContext> analyze)
    : DiagnosticAnalyzer
{
    /// <inheritdoc/>
    public sealed override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics => ImmutableArray.Create(rule);

    /// <inheritdoc/>
    public sealed override void Initialize(AnalysisContext context)
    {
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.EnableConcurrentExecution();
        context.RegisterOperationAction(analyze, OperationKind.Invocation, OperationKind.MethodBody);
    }
}
