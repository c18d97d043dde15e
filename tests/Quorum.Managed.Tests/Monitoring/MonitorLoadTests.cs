using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>Reading the votes takes many requests. It must not feed on itself when the daemon is slow.</summary>
public sealed class MonitorLoadTests : MonitorFixture
{
    private protected override QuorumMonitorOptions Options => new();

    [Test]
    public async Task After_a_gap_the_timeouts_are_read_and_the_votes_are_kept()
    {
        await StartAsync();
        int readings = Daemon.VoteReadings;
        await Wait.UntilAsync(() => Time.IsArmed(TimeSpan.FromTicks(1), TimeSpan.FromSeconds(0.5)), "the next probe");

        // All of the time passes before the monitor asks, or it would be no gap.
        Time.Jump(TimeSpan.FromSeconds(3));
        Time.Advance(TimeSpan.Zero);
        await WaitAsync(static now => now.UnknownReason == QuorumUnknownReason.Settling);
        await RecordAsync();
        Assert.That((await WaitAsync(static now => now.IsQuorate)).IsExclusive, Is.True);
        Assert.That(Daemon.VoteReadings, Is.EqualTo(readings));
    }

    [Test]
    public async Task While_the_votes_are_read_the_daemon_is_still_asked()
    {
        await StartAsync();
        TaskCompletionSource listed = new();
        Daemon.VotesListed = listed.Task;
        Daemon.Votes = new(Daemon.Votes) { [new(3)] = 5 };
        NodeList two = NodeList.Create([new(1), new(2)]);
        Daemon.Say(true, new RingId(new NodeId(1), Ring.Sequence + 4), two);
        await WaitAsync(now => now.Members == two);
        for (int i = 0; i < 12; i++)
        {
            await StepAsync(TimeSpan.FromSeconds(0.5), shortest: TimeSpan.FromTicks(1));
        }

        Assert.That(Monitor.Current.IsQuorate);
        listed.SetResult();
        await WaitAsync(static now => now.IsExclusive == false);
    }

    private async Task StartAsync()
    {
        Daemon.Say(true, Ring, All);
        Monitor.Start();
        await RecordAsync();
        await WaitAsync(static now => now.IsQuorate);
    }

    private async Task RecordAsync()
    {
        await Wait.UntilAsync(
            () => Time.IsArmed(GapJudge.RecordingTime, GapJudge.RecordingTime), "the wait for the record of stalls");
        Time.Advance(GapJudge.RecordingTime);
    }
}
