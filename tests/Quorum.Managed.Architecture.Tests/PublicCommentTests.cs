using System.Xml.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Quorum.Managed.Architecture.Tests;

/// <summary>The compiler accepts a comment's reference to an internal member, but a user cannot follow it.</summary>
public sealed class PublicCommentTests
{
    // A user's program that references everything, but is no friend of our assemblies.
    private static readonly CSharpCompilation User = CSharpCompilation.Create(
        "User",
        references: ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Select(static path => MetadataReference.CreateFromFile(path)));

    [TestCase("Quorum.Managed")]
    [TestCase("Quorum.Managed.AspNetCore")]
    [TestCase("Quorum.Managed.Hosting")]
    [TestCase("Quorum.Managed.Ipc")]
    [TestCase("Quorum.Managed.OpenTelemetry")]
    [TestCase("Quorum.Managed.Protocol")]
    [TestCase("Quorum.Managed.Testing")]
    public void Public_comment_refers_only_to_what_users_can_see(string library)
    {
        XElement[] comments =
        [
            .. XDocument.Load(Path.Combine(AppContext.BaseDirectory, library + ".xml")).Descendants("member")
                .Where(static comment => IsVisible((string)comment.Attribute("name")!)),
        ];

        Assert.That(comments, Is.Not.Empty);
        Assert.That(
            from comment in comments
            from reference in comment.Descendants().Attributes("cref")
            where !IsVisible(reference.Value)
            select $"{comment.Attribute("name")!.Value} refers to {reference.Value}",
            Is.Empty);
    }

    private static bool IsVisible(string id) =>
        DocumentationCommentId.GetSymbolsForDeclarationId(id, User).Any(IsVisible);

    private static bool IsVisible(ISymbol symbol) =>
        symbol.DeclaredAccessibility is Accessibility.Public or Accessibility.Protected
            or Accessibility.ProtectedOrInternal
        && (symbol.ContainingType is null || IsVisible(symbol.ContainingType));
}
