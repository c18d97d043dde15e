using System.Reflection;

namespace Quorum.Managed.Interop.Tests;

/// <summary>docs/errors.md is complete: each message has a test that brings it about, and each test its message.</summary>
[NotWith(Surroundings.OtherReleases, "It needs no daemon.")]
public sealed class ErrorTableTests
{
    [Test]
    public void Page_and_tests_have_the_same_messages()
    {
        IEnumerable<string> tested = typeof(ErrorTableFixture).Assembly.GetTypes()
            .Where(static type => type.IsSubclassOf(typeof(ErrorTableFixture)))
            .SelectMany(static type => type.GetMethods(BindingFlags.Public | BindingFlags.Instance))
            .Select(static method => method.GetCustomAttribute<RowAttribute>()?.Message)
            .OfType<string>();
        Assert.That(ErrorTableFixture.Table.Keys, Is.EquivalentTo(tested.Distinct(StringComparer.Ordinal)));
    }
}
