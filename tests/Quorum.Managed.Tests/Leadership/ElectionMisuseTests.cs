using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

// A mistake of the program is refused before corosync is asked.
public sealed class ElectionMisuseTests
{
    private static readonly CorosyncConnectionOptions NoDaemon =
        new() { Endpoint = QuorumEndpoint.Path("/nonexistent") };

    private static readonly CorosyncConnectionOptions Invalid =
        NoDaemon with { RequestTimeout = TimeSpan.FromDays(-1) };

    private static TestCaseData[] InvalidOptions =>
    [
        new(new LeaderElectionOptions { Source = (LeaderSource)3 }, "Source"),
        new(new LeaderElectionOptions { Connection = null! }, "Connection"),
        new(new LeaderElectionOptions { Connection = Invalid }, "RequestTimeout"),
        new(new LeaderElectionOptions { Value = new string('ä', 513) }, "Value"),
    ];

    [TestCaseSource(nameof(InvalidOptions))]
    public void Option_that_is_not_valid_is_named(LeaderElectionOptions options, string name) => Assert.That(
        Assert.Catch<ArgumentException>(() => _ = new LeaderElection("billing", options))!.ParamName, Is.EqualTo(name));

    [Test]
    public void Longest_value_and_name_are_accepted()
    {
        using LeaderElection election = new(new string('a', 64), new() { Value = new string('ä', 512) });

        Assert.That(election.Name, Has.Length.EqualTo(64));
        Assert.Throws<ArgumentException>(() => _ = new LeaderElection(new string('a', 65)));
        Assert.Throws<ArgumentNullException>(() => _ = new LeaderElection(null!));
    }

    [TestCase(-1)]
    [TestCase((24 * 3600) + 1)]
    public async Task Grace_outside_of_its_range_is_refused(int seconds)
    {
        using LeaderElection election = new("billing", new() { Connection = NoDaemon });
        RunWhileLeaderOptions options = new() { Grace = TimeSpan.FromSeconds(seconds) };

        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(
            () => Wait.ForAsync(election.RunWhileLeaderAsync(static (_, _) => Task.CompletedTask, options)));
    }

    [Test]
    public async Task Run_without_work_is_refused()
    {
        using LeaderElection election = new("billing", new() { Connection = NoDaemon });

        await Assert.ThrowsAsync<ArgumentNullException>(() => Wait.ForAsync(election.RunWhileLeaderAsync(null!)));
    }

    [Test]
    public async Task Disposed_election_does_not_start()
    {
        LeaderElection election = new("billing", new() { Connection = NoDaemon });
        await election.DisposeAsync();

        Assert.Throws<ObjectDisposedException>(election.Start);
    }

    [Test]
    public async Task List_of_leaders_refuses_options_that_are_not_valid() =>
        await Assert.CatchAsync<ArgumentException>(() => LeaderElection.GetLeadersAsync(Invalid));

    [Test]
    public async Task Step_of_negative_length_is_refused() => await Assert.ThrowsAsync<ArgumentOutOfRangeException>(
        () => StepTime.WaitAsync(
            TimeSpan.FromTicks(-1), static () => TimeSpan.Zero, static () => null, TimeProvider.System, default));
}
