using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Differential;

/// <summary>The list of deliberate differences, and how the comparison uses it.</summary>
[NotWith(Surroundings.OtherReleases, "It needs no daemon.")]
public sealed class DeliberateDifferencesTests
{
    [Test]
    public void Every_recorded_transcript_is_of_a_scenario_there_is() => Assert.That(
        Transcripts.Read().Keys,
        Is.EquivalentTo(Scenarios.OneNode.Keys.Concat(Scenarios.WithoutProvider.Keys)));

    [TestCase("finalize", true, false, "BadHandle", "Ok", ExpectedResult = "finalize-twice")]
    [TestCase("finalize", false, false, "BadHandle", "Ok", ExpectedResult = null)]
    [TestCase("dispatch all", false, true, "Library", "Ok", ExpectedResult = "events-before-death")]
    [TestCase("dispatch all", false, false, "Library", "Ok", ExpectedResult = null)]
    [TestCase("quorate", false, true, "Library", "Ok 1", ExpectedResult = null)]
    [TestCase("quorate", false, false, "Ok 0", "Ok 1", ExpectedResult = null)]
    public string? Explain_names_deliberate_differences_and_no_others(
        string step, bool finalized, bool gone, string native, string managed) =>
        DeliberateDifferences.Explain(new StepResult(Step.Parse(step), finalized, gone, native, managed, [], []))?.Name;

    [Test]
    public void Results_that_differ_in_one_argument_of_a_callback_are_not_equal()
    {
        StepResult result = new(Step.Parse("dispatch all"), false, false, "Ok", "Ok", ["Q 1 [1] 1.5"], ["Q 1 [1] 1.6"]);
        Assert.That(result.IsEqual, Is.False);
        Assert.That((result with { ManagedLog = ["Q 1 [1] 1.5"] }).IsEqual);
    }
}
