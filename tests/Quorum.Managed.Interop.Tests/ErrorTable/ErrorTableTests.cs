using System.Reflection;

namespace Quorum.Managed.Interop.Tests;

/// <summary>
/// Each message of docs/errors.md has a test that brings it about, and the page has the message of each such test.
/// The library can have further messages, which neither the page nor these tests know.
/// </summary>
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
