using System.Runtime.InteropServices;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Text;

namespace Quorum.Managed.Simulation.Tests;

// Draws small changes of the library at random, and writes them all into a copy of its sources, each behind a switch.
// So one build serves for all. Stryker.NET does the same, but cannot reach the simulation's copy of the library.
internal static class Draw
{
    public const string Argument = "--draw";

    private const string Switch = """
        namespace Quorum.Managed.Simulation.Tests;
        internal static class Planted
        {
            private static readonly int Change = int.Parse(Environment.GetEnvironmentVariable("DRAWN_CHANGE") ?? "0");
            public static bool IsDrawn(int change) => change == Change;
        }
        """;

    private const string Usings = """
        global using System; global using System.Collections.Generic; global using System.IO; global using System.Linq;
        global using System.Threading; global using System.Threading.Tasks;
        """;

    private static readonly string[] Projects = ["Quorum.Managed.Protocol", "Quorum.Managed.Ipc", "Quorum.Managed"];
    private static readonly string[] Folders = ["Monitoring", "Acting", "Leadership"];

    private static readonly Dictionary<string, string> OtherOperators = new(StringComparer.Ordinal)
    {
        ["<"] = ">",
        ["<="] = ">",
        [">"] = "<",
        [">="] = "<",
        ["=="] = "!=",
        ["!="] = "==",
        ["+"] = "-",
        ["-"] = "+",
        ["*"] = "/",
        ["/"] = "*",
        ["&&"] = "||",
        ["||"] = "&&",
    };

    private static readonly Dictionary<string, string> OtherMethods = new(StringComparer.Ordinal)
    {
        ["Max"] = "Min",
        ["Min"] = "Max",
        ["Any"] = "All",
        ["All"] = "Any",
    };

    // Changes the files under src, and prints a line for each change.
    // isOther: only the changes that OtherChangesOf makes.
    public static void Run(int seed, int count, string src, bool isOther)
    {
        SyntaxTree[] trees =
        [
            .. Projects
                .SelectMany(project => Directory.GetFiles($"{src}/{project}", "*.cs", SearchOption.AllDirectories))
                .Where(static path => !path.Contains("/obj/", StringComparison.Ordinal)).Order(StringComparer.Ordinal)
                .Select(static path => CSharpSyntaxTree.ParseText(File.ReadAllText(path), path: path)),
        ];
        CSharpCompilation library = CSharpCompilation.Create(
            "library",
            [.. trees, CSharpSyntaxTree.ParseText(Switch), CSharpSyntaxTree.ParseText(Usings)],
            Directory.GetFiles(RuntimeEnvironment.GetRuntimeDirectory(), "System*.dll")
                .Select(static path => MetadataReference.CreateFromFile(path)),
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, allowUnsafe: true));
        List<Change> possible =
        [
            .. trees.Where(tree => Folders.Any(folder =>
                    tree.FilePath.StartsWith($"{src}/Quorum.Managed/{folder}/", StringComparison.Ordinal)))
                .SelectMany(static tree => tree.GetRoot().DescendantNodes(CanBeSwitched))
                .SelectMany(node => isOther ? OtherChangesOf(node) : ChangesOf(node)),
        ];

        Chance.Begin(seed);
        List<Change> drawn = [];
        while (drawn.Count < count && possible.Count > 0)
        {
            Change next = Chance.Of(possible);
            possible.Remove(next);
            if (Compiles(library, next))
            {
                drawn.Add(next with { Number = drawn.Count + 1 });
                Console.WriteLine(drawn[^1]);
            }
        }

        ILookup<SyntaxNode, Change> changes = drawn.ToLookup(static change => change.Node);
        foreach (SyntaxTree file in drawn.Select(static change => change.Node.SyntaxTree).Distinct())
        {
            File.WriteAllText(file.FilePath, $"#pragma warning disable\n{TextOf(file.GetRoot(), changes)}\n");
        }

        File.WriteAllText($"{src}/Quorum.Managed/DrawnChange.cs", $"#pragma warning disable\n{Switch}");
    }

    // The text of a node with its own changes, and those of the nodes within it.
    private static string TextOf(SyntaxNode node, ILookup<SyntaxNode, Change> changes)
    {
        IEnumerable<TextChange> inner = node.ChildNodes().Where(static child => !child.Span.IsEmpty).Select(child =>
            new TextChange(new TextSpan(child.SpanStart - node.SpanStart, child.Span.Length), TextOf(child, changes)));
        string text = SourceText.From(node.ToString()).WithChanges(inner).ToString();
        return changes[node].Aggregate(text, static (same, change) => change.Around(same));
    }

    // The value of a static field is computed before any switch is set.
    private static bool CanBeSwitched(SyntaxNode node) =>
        node is not (FieldDeclarationSyntax or AttributeSyntax or PatternSyntax);

    private static IEnumerable<Change> ChangesOf(SyntaxNode node)
    {
        if (node is ExpressionStatementSyntax or ReturnStatementSyntax { Expression: null } or ContinueStatementSyntax
            or ThrowStatementSyntax)
        {
            yield return new Change(node, "removed", "if (!SWITCH) { SAME }");
        }

        if (ConditionOf(node) is { } condition and not LiteralExpressionSyntax)
        {
            yield return new Change(condition, "inverted", "((SAME) != SWITCH)");
        }

        if (node is not BinaryExpressionSyntax binary
            || !OtherOperators.TryGetValue(binary.OperatorToken.Text, out string? other))
        {
            yield break;
        }

        yield return new Change(
            node,
            $"{binary.OperatorToken.Text} becomes {other}",
            $"(SWITCH ? ({binary.Left}) {other} ({binary.Right}) : SAME)");
        foreach (ExpressionSyntax part in other is "&&" or "||" ? new[] { binary.Left, binary.Right } : [])
        {
            string text = other == "||" ? "(SWITCH || (SAME))" : "(!SWITCH && (SAME))";
            yield return new Change(part, "dropped", text);
        }
    }

    private static ExpressionSyntax? ConditionOf(SyntaxNode? node) => node switch
    {
        IfStatementSyntax statement => statement.Condition,
        WhileStatementSyntax loop => loop.Condition,
        ConditionalExpressionSyntax choice => choice.Condition,
        WhenClauseSyntax clause => clause.Condition,
        CatchFilterClauseSyntax filter => filter.FilterExpression,
        _ => null,
    };

    // The conditions and operators that ChangesOf leaves alone.
    private static IEnumerable<Change> OtherChangesOf(SyntaxNode node)
    {
        if (node == ConditionOf(node.Parent))
        {
            yield break;
        }

        string? other = node switch
        {
            LiteralExpressionSyntax { Token.Value: bool value } => value ? "false" : "true",
            BinaryExpressionSyntax { OperatorToken.Text: "??" } choice => $"{choice.Right}",
            PrefixUnaryExpressionSyntax { OperatorToken.Text: "!" } not => $"{not.Operand}",
            AssignmentExpressionSyntax { OperatorToken.Text: "??=" or "|=" or "&=" } assignment =>
                $"{assignment.Left} = {assignment.Right}",
            InvocationExpressionSyntax { Expression: MemberAccessExpressionSyntax member } call
                when OtherMethods.TryGetValue(member.Name.Identifier.Text, out string? name) =>
                $"{member.Expression}.{name}{call.ArgumentList}",
            _ => null,
        };
        bool isOfAwait = node.Parent?.Parent?.Parent is InvocationExpressionSyntax
        {
            Expression: MemberAccessExpressionSyntax { Name.Identifier.Text: "ConfigureAwait" },
        };
        if (other is not null && !isOfAwait && !node.Ancestors().OfType<ParameterSyntax>().Any())
        {
            yield return node.Parent is ExpressionStatementSyntax statement
                ? new Change(statement, "becomes =", $"if (SWITCH) {{ {other}; }} else {{ SAME }}")
                : new Change(node, $"becomes {other.Split('\n')[0]}", $"(SWITCH ? ({other}) : (SAME))");
        }

        if (node is IsPatternExpressionSyntax)
        {
            yield return new Change(node, "inverted", "((SAME) != SWITCH)");
        }
    }

    private static bool Compiles(CSharpCompilation library, Change change)
    {
        SyntaxTree tree = change.Node.SyntaxTree;
        TextChange edit = new(change.Node.Span, change.Around(change.Node.ToString()));
        SyntaxTree changed = tree.WithChangedText(tree.GetText().WithChanges(edit));
        TextSpan member = change.Node.Ancestors().OfType<MemberDeclarationSyntax>().First().Span;
        TextSpan longer = new(member.Start, member.Length + changed.Length - tree.Length);
        return ErrorsIn(library.ReplaceSyntaxTree(tree, changed), changed, longer) <= ErrorsIn(library, tree, member);

        // Some are there anyway, because no source generator runs.
        static int ErrorsIn(CSharpCompilation compilation, SyntaxTree file, TextSpan span) =>
            compilation.GetSemanticModel(file).GetMethodBodyDiagnostics(span)
                .Count(static diagnostic => diagnostic.Severity == DiagnosticSeverity.Error);
    }

    // In Text, SAME stands for the code as it is without this change.
    private sealed record Change(SyntaxNode Node, string Kind, string Text, int Number = 0)
    {
        public string Around(string same) => Text
            .Replace("SWITCH", $"Simulation.Tests.Planted.IsDrawn({Number})", StringComparison.Ordinal)
            .Replace("SAME", same, StringComparison.Ordinal);

        public override string ToString()
        {
            FileLinePositionSpan place = Node.GetLocation().GetLineSpan();
            string code = string.Join(' ', Node.ToString().Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries));
            return $"{Number}\t{Path.GetFileName(place.Path)}:{place.StartLinePosition.Line + 1}\t{Kind}\t{code}";
        }
    }
}
