using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

// What a lease rests on stays true if something happens between two steps.
public sealed class LeaseOrderTests : SimulatorFixture
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    [Test]
    public async Task Monitor_that_starts_while_the_last_one_ends_gets_a_new_group()
    {
        await using QuorumConnection daemon = await QuorumConnection.ConnectAsync(At(1));
        LeaseGroups groups = new();
        await using LeaseGroups.User last = groups.Use(daemon, At(1), Time);
        await using LeaseGroups.User next = groups.Use(daemon, At(1), Time);
        await Wait.UntilAsync(() => last.Follow(Day).Proof is not null, "the first proof");
        Time.Jump(TimeSpan.FromSeconds(1));

        Task ending = last.DisposeAsync().AsTask();
        _ = next.Follow(Day);
        await Wait.ForAsync(ending);
        await Wait.UntilAsync(() => next.Follow(Day).Proof is not null, "a proof");
        Assert.That(next.Follow(Day).Proof?.Start, Is.EqualTo(Time.Now()));
    }

    [Test]
    public async Task Monitor_that_is_woken_by_its_group_finds_the_new_result()
    {
        LeaseGroup group = new(new(), Time);
        Task<Exception?> found = group.Newest.Replaced.WaitAsync().ContinueWith(
            _ => group.Newest.Error, CancellationToken.None, TaskContinuationOptions.None, new AtOnceScheduler());
        IOException error = new("The daemon has gone.");
        _ = ((IReconnectingClient<CpgConnection>)group).Ended(error);
        Assert.That(await Wait.ForAsync(found), Is.SameAs(error));
    }

    [Test]
    public async Task Proof_starts_before_its_first_message_however_long_the_messages_take()
    {
        await using CpgConnection own = await JoinAsync(1, Name);
        PairSender sender = new(own, Time);
        List<Moment> passed = [];
        Drops = (service, id) =>
        {
            if ((service, id) == ("cpg", CpgMessageEvent.Id))
            {
                passed.Add(Time.Now());
                Time.Jump(TimeSpan.FromSeconds(1));
            }

            return false;
        };

        using CancellationTokenSource limit = new(Wait.Bound);
        RingProof? proof = null;
        while (proof is null)
        {
            proof = await sender.StepAsync(Day, new TaskCompletionSource().Task, limit.Token);
        }

        Assert.That(proof.Value.Start <= passed[^2]);
    }

    // Otherwise the tokens of the new ring would seem to show that the old ring is alive.
    [Test]
    public async Task Ring_that_forms_after_the_first_counter_was_read_shows_in_all_counters_of_rings()
    {
        using DaemonRecords records = new(At(1), Wait.Bound);
        TotemTokenState before = (await records.ReadTokenAsync(default))!.Value;
        Refuses = (_, _) =>
        {
            Refuses = null;
            Nodes.Cluster.Leave(3);
            return null;
        };
        TotemTokenState read = (await records.ReadTokenAsync(default))!.Value;
        Assert.That(read.GatherEntered, Is.GreaterThan(before.GatherEntered));
        Assert.That(read.CommitEntered, Is.GreaterThan(before.CommitEntered));
        Assert.That(read.OperationalEntered, Is.GreaterThan(before.OperationalEntered));
    }

    // The event can be of a candidate that does not wait for a long lease.
    [Test]
    public async Task Leader_has_not_caught_up_with_a_time_before_which_an_unread_event_came()
    {
        await using CpgConnection own = await JoinAsync(1, Name);
        await Wait.UntilAsync(() => own.TakeNotification() is CpgRingChanged, "the events of the join");
        using CancellationTokenSource stop = new();
        InterruptedClock clock = new(Time);
        bool isRead = false;
        ElectionReader reader = new(own, clock, next => isRead |= next is CpgMessage, _ => stop.Cancel());

        clock.InterruptAt(1, before: () =>
        {
            own.Send("event"u8);
            _ = own.GetGroups();
        });
        await reader.RunAsync(Day, stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Assert.That(isRead);
    }

    // Runs a task as the quickest other thread could: before the thread that has woken it takes its next step.
    private sealed class AtOnceScheduler : TaskScheduler
    {
        protected override void QueueTask(Task task) => TryExecuteTask(task);

        protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => TryExecuteTask(task);

        protected override IEnumerable<Task> GetScheduledTasks() => [];
    }
}
