using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Pacemaker;

/// <summary>
/// The forecast of <c>quorum check --without</c> beside what a real Pacemaker then does, by
/// tests/pacemaker/forecasts.py. QUORUM_LONG=1 takes all of its configurations.
/// </summary>
[Category("Corosync")]
[Category(Lane.Forecasts)]
[NotWith(Surroundings.OtherReleases, "The forecast depends on the release of Pacemaker, not on that of corosync.")]
public sealed class PacemakerForecastTests
{
    [Test]
    public async Task Forecast_comes_true_when_the_node_stops()
    {
        PacemakerCluster.Require();
        await using PacemakerCluster cluster = await PacemakerCluster.StartAsync(3);
        string form = Rounds.IsLong ? "all" : "short";
        await using NodeProcess script = NodeProcess.Start(
            [Path.Combine(Repository.Root, "tests/pacemaker/forecasts.py"), form, QuorumCli.Program],
            cluster.Variables);
        CommandResult result = await script.WaitAsync(TimeSpan.FromHours(1));
        Assert.That(result.ExitCode, Is.Zero, result.Output + result.Error);
        Assert.That(result.Output, Does.Match(@"\n[1-9]\d* configurations, 0 wrong"));
    }
}
