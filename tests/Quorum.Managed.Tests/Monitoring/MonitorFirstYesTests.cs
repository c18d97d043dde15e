using Quorum.Managed.Protocol;

namespace Quorum.Managed.Tests;

/// <summary>What the first yes has, if nothing has to be proved before it.</summary>
public sealed class MonitorFirstYesTests : MonitorFixture
{
    private readonly AsyncLocal<string?> _request = new();
    private string? _seen;

    private protected override QuorumMonitorOptions Options => new() { Assurance = QuorumAssurance.None };

    [Test]
    public async Task First_yes_has_a_fencing_token()
    {
        Monitor.Start();
        Daemon.Say(true, Ring, All);
        QuorumSnapshot first = await Monitor.WaitForQuorumAsync().WaitAsync(Bound);
        Assert.That((first.IsExclusive, first.FencingToken), Is.EqualTo(((bool?)true, (ulong?)Ring.Sequence)));
    }

    [Test]
    public async Task Work_has_a_fencing_token_if_a_shorter_node_list_brings_quorum_back()
    {
        Dictionary<NodeId, ulong> shorter = Daemon.Votes;
        Daemon.Votes = new(shorter) { [new(4)] = 3 };
        Daemon.Say(false, Ring, All);
        Monitor.Start();
        await Daemon.WaitAnswersAsync(1);
        ulong? token = null;
        Task work = Monitor.RunWhileQuorateAsync(_ => Task.FromResult(token = Monitor.Current.FencingToken));

        // A reading that begins after the yes takes longer than the work.
        Daemon.Reads = () => Daemon.VotesListed = Monitor.Current.IsQuorate ? work : Task.CompletedTask;
        Daemon.Votes = shorter;
        Daemon.Say(true, Ring, All);
        await work.WaitAsync(Bound);
        Assert.That(token, Is.EqualTo(Ring.Sequence));
    }

    // The process was suspended just before it asked, and the ring has changed meanwhile.
    [Test]
    public async Task Answer_does_not_confirm_a_ring_whose_end_was_reported_before_it()
    {
        await MakeQuorateAsync();
        DateTimeOffset? confirmed = Monitor.Current.LastConfirmed;
        TaskCompletionSource<QuorumSnapshot> atNextQuestion = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Daemon.Asked = () =>
        {
            Daemon.Say(true, new(Ring.NodeId, Ring.Sequence + 4), All);
            Daemon.Asked = () => atNextQuestion.TrySetResult(Monitor.Current);
        };

        await PassAsync(TimeSpan.FromSeconds(0.5));

        QuorumSnapshot seen = await atNextQuestion.Task.WaitAsync(Bound);
        Assert.That((seen.RingId, seen.IsChanging, seen.LastConfirmed), Is.EqualTo((Ring, true, confirmed)));
    }

    [Test]
    public async Task Yes_ends_with_the_connection_although_that_is_slow_to_close()
    {
        TaskCompletionSource closed = new();
        Daemon.Closed = closed.Task;
        await MakeQuorateAsync();
        try
        {
            Daemon.Die(Gone());

            await WaitAsync(static snapshot => snapshot.UnknownReason == QuorumUnknownReason.Disconnected);
        }
        finally
        {
            closed.SetResult();
        }
    }

    // A monitor that is started while a request is served outlives that request.
    [Test]
    public async Task The_monitor_keeps_nothing_of_the_context_of_its_starter()
    {
        _request.Value = "request";
        await using QuorumMonitor monitor = new(Options, Time, async (options, identity, time, token) =>
        {
            _seen = _request.Value ?? "nothing";
            return await Daemon.ConnectAsync(options, identity, time, token);
        });
        monitor.Start();
        Daemon.Say(true, Ring, All);
        await monitor.WaitForQuorumAsync().WaitAsync(Bound);
        Assert.That(_seen, Is.EqualTo("nothing"));
    }

    [Test]
    public async Task Work_does_not_wait_for_a_settle_time_that_is_over()
    {
        await MakeQuorateAsync();
        await PassAsync(TimeSpan.FromSeconds(6));
        RunWhileQuorateOptions options = new() { SettleTime = TimeSpan.FromSeconds(4) };
        Assert.That(await Monitor.RunWhileQuorateAsync(_ => Task.CompletedTask, options).WaitAsync(Bound));
    }
}
