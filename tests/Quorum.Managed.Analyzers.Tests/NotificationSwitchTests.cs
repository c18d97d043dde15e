using System.Globalization;

namespace Quorum.Managed.Analyzers.Tests;

/// <summary>The compiler checks that a user's switch expression has an arm for each notification.</summary>
[TestFixture("QuorumNotification", "QuorumChanged or NodeListChanged", "QuorumChangedV0")]
[TestFixture("CpgNotification", "CpgMessage or CpgGroupChanged", "CpgRingChanged")]
[TestFixture(
    "VoteQuorumNotification", "VoteQuorumChanged or VoteQuorumNodeListChanged", "VoteQuorumExpectedVotesChanged")]
public sealed class NotificationSwitchTests(string type, string others, string last)
{
    [Test]
    public void Complete_switch_needs_no_discard_arm() =>
        Assert.That(WarningsOf($"{others} => 1, {last} => 2"), Is.Empty);

    [Test]
    public void Complete_switch_may_have_a_discard_arm() =>
        Assert.That(WarningsOf($"{others} => 1, {last} => 2, _ => 3"), Is.Empty);

    [Test]
    public void Forgotten_notification_is_named() =>
        Assert.That(WarningsOf($"{others} => 1"), Has.One.Items.And.All.Contain($"'Quorum.Managed.{last}'"));

    private IEnumerable<string> WarningsOf(string arms) => Code
        .Compile($"using Quorum.Managed; class Program {{ int Of({type} one) => one switch {{ {arms} }}; }}")
        .GetDiagnostics().Select(static each => each.GetMessage(CultureInfo.InvariantCulture));
}
