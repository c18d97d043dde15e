using System.Text;
using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

/// <summary>What a process that does not lead answers on the board when it is asked for its role.</summary>
public sealed class StandingTests : SimulatorFixture
{
    private static readonly CmapValue Key = CmapValue.Of("version=1 token=7 since=1");

    [Test]
    public void Question_and_answer_keep_their_bytes_and_name_no_leader()
    {
        byte[] answer = new Standing(ElectionRole.Candidate, "\nsource=Election\ntoken=7\nsince=1\n\n").ToBytes();
        Standing stuck = new(ElectionRole.Stuck, "x") { ProcessId = 1, IsInContainer = true };

        Assert.Multiple(() =>
        {
            Assert.That(Standing.Question.ToArray(), Is.EqualTo("ask=role\n\n"u8.ToArray()));
            Assert.That(stuck.ToBytes(), Is.EqualTo("role=Stuck\npid=1\ncontainer=yes\n\nx"u8.ToArray()));
            Assert.That(Standing.TryRead(stuck.ToBytes()), Is.EqualTo(stuck));
            Assert.That(Notice.TryRead(Standing.Question), Is.Null);
            Assert.That(Notice.TryRead(answer), Is.Null);
        });
    }

    [Test]
    public void Busy_candidate_has_a_role_of_its_own_on_the_wire()
    {
        Standing busy = Standing.Busy with { IgnoresPacemaker = true };

        Assert.That(Encoding.UTF8.GetString(busy.ToBytes()), Does.StartWith("role=Busy\npacemaker=no\n\n"));
        Assert.That(Standing.TryRead(busy.ToBytes()), Is.EqualTo(busy));
    }

    [Test]
    public async Task Candidate_says_whether_it_would_lead_by_Pacemakers_choice([Values] LeaderSource source)
    {
        await using LeaderElection election = new(Name, OptionsAt(1) with { Source = source }, Time);
        using CancellationTokenSource stop = new();
        Task running = election.RunWhileLeaderAsync(static (_, _) => Task.CompletedTask, null, stop.Token);

        Assert.That((await AskAsync()).IgnoresPacemaker, Is.EqualTo(source != LeaderSource.Pacemaker));
        await stop.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => Wait.ForAsync(running));
    }

    [Test]
    public void Unknown_fields_are_skipped_and_an_unknown_role_is_no_answer() => Assert.Multiple(static () =>
    {
        Assert.That(Standing.TryRead("new=1\nrole=Observer\n\n"u8), Is.EqualTo(new Standing(ElectionRole.Observer)));
        Assert.That(Standing.TryRead("role=Judge\n\n"u8), Is.Null);
        Assert.That(Standing.TryRead("role=1\n\n"u8), Is.Null);
        Assert.That(Standing.TryRead("\n"u8), Is.Null);
    });

    [Test]
    public void Long_reason_fits_into_the_smallest_ring_buffer() => Assert.That(
        new Standing(ElectionRole.Candidate, new string('€', 100_000)).ToBytes(),
        Has.Length.LessThan(WireLimits.MinMaxMessageSize / 2));

    [Test]
    public async Task Observer_says_that_it_is_no_candidate()
    {
        await using LeaderElection observer = new(Name, OptionsAt(1), Time);
        observer.Start();

        Assert.That(
            await AskAsync(),
            Is.EqualTo(new Standing(ElectionRole.Observer) { ProcessId = (uint)Environment.ProcessId }));
    }

    [Test]
    public async Task Candidate_gives_the_reason_of_its_own_error()
    {
        await using LeaderElection election = new(Name, OptionsAt(1) with { Source = LeaderSource.Pacemaker }, Time);
        using CancellationTokenSource stop = new();
        Task running = election.RunWhileLeaderAsync(static (_, _) => Task.CompletedTask, null, stop.Token);
        await Wait.UntilAsync(() => election.Error is not null, "the error");

        Standing answer = await AskAsync();
        Assert.That((answer.Role, answer.Reason), Is.EqualTo((ElectionRole.Candidate, election.Error!.Message)));
        await stop.CancelAsync();
        await Assert.CatchAsync<OperationCanceledException>(() => Wait.ForAsync(running));
    }

    [Test]
    public async Task Former_leader_is_stopping_until_its_grace_is_over_and_an_observer_after_its_work()
    {
        Nodes[1].SetKey(ElectionGroups.NamedByPacemaker(Name), Key);
        await using LeaderElection election = new(Name, OptionsAt(1) with { Source = LeaderSource.Pacemaker }, Time);
        SharedTerm term = await PassUntilAsync(election.EnterTermAsync(null, default), "the term");
        await Wait.UntilAsync(() => election.Leader is not null, "the leader");
        Nodes[1].SetKey(ElectionGroups.NamedByPacemaker(Name), null);
        await Wait.UntilAsync(() => election.Leader is null, "the end of the term");
        Assert.That((await AskAsync()).Role, Is.EqualTo(ElectionRole.Stopping));

        term.ReportOverdueWork();
        Assert.That((await AskAsync()).Role, Is.EqualTo(ElectionRole.Stuck));

        term.LeaveAndEndIfLast();
        await Wait.ForAsync(term.Ended);
        Assert.That((await AskAsync()).Role, Is.EqualTo(ElectionRole.Observer));
    }

    // An answer has no token, so all other processes would forget the leader.
    [Test]
    public async Task Process_that_names_a_leader_answers_with_its_notice()
    {
        Nodes[1].SetKey(ElectionGroups.NamedByPacemaker(Name), Key);
        await using LeaderElection observer = new(Name, OptionsAt(1), Time);
        observer.Start();
        await Wait.UntilAsync(() => observer.Leader is not null, "the leader");
        await using CpgConnection asker = await JoinAsync(2, ElectionGroups.Board(Name));
        await asker.SendAsync(Standing.Question.ToArray());

        // One message answers the join, and one the question.
        List<CpgMessage> messages = await Wait.ForAsync(asker.ReadNotificationsAsync().OfType<CpgMessage>()
            .Where(static one => one.Sender.NodeId.Value == 1).Take(2).ToListAsync().AsTask());
        Assert.That(messages.Select(static one => Notice.TryRead(one.Data.Span)), Has.None.Null);
    }

    [Test]
    public async Task List_of_leaders_has_the_answers_and_drops_a_process_that_has_left()
    {
        await using CpgConnection stuck = await JoinAsync(2, ElectionGroups.Board(Name));
        await using CpgConnection leaving = await JoinAsync(3, ElectionGroups.Board(Name));
        LeaderList list = await LeaderList.FindAsync(At(1), Time, default);
        list.AsksRoles = true;
        Task asking = list.AskAsync([Name], default);
        await TimerAsync(0.1);
        Time.Advance(TimeSpan.FromSeconds(0.1));
        await Wait.ForAsync(stuck.ReadNotificationsAsync().OfType<CpgMessage>()
            .AnyAsync(static one => one.Data.Span.SequenceEqual(Standing.Question)).AsTask());
        await leaving.LeaveAsync();
        await stuck.SendAsync(new Standing(ElectionRole.Stuck).ToBytes());
        await Wait.ForAsync(stuck.ReadNotificationsAsync().AnyAsync(static one => one is CpgMessage).AsTask());
        await TimerAsync(1);
        Time.Advance(TimeSpan.FromSeconds(1));
        await Wait.ForAsync(asking);

        Assert.That(
            list.ProcessesOf(Name)!.Select(static one => (one.Member.NodeId.Value, one.Role)),
            Is.EqualTo(new[] { (2u, ElectionRole.Stuck) }));
    }

    [Test]
    public async Task Silent_process_beside_a_leader_gets_a_quarter_of_a_second()
    {
        Nodes[1].SetKey(ElectionGroups.NamedByPacemaker(Name), Key);
        LeaderList list = await LeaderList.FindAsync(At(1), Time, default);
        await using CpgConnection suspended = await JoinAsync(2, ElectionGroups.Board(Name));
        list.AsksRoles = true;
        Task asking = list.AskAsync([Name], default);

        await TimerAsync(0.25);
        await Wait.ForAsync(suspended.ReadNotificationsAsync().AnyAsync(static one => one is CpgMessage).AsTask());
        Time.Advance(TimeSpan.FromSeconds(0.25));

        await Wait.ForAsync(asking);
        Assert.That(list.ProcessesOf(Name)!.Where(static one => one.HasAnswered), Is.Empty);
    }

    [Test]
    public async Task Leader_is_named_although_its_processes_cannot_be_listed([Values] bool isLate)
    {
        Nodes[1].SetKey(ElectionGroups.NamedByPacemaker(Name), Key);
        await using CpgConnection process = await JoinAsync(2, ElectionGroups.Board(Name));
        LeaderList list = await LeaderList.FindAsync(At(1), Time, default);
        list.AsksRoles = true;
        Task<IReadOnlyDictionary<string, LeaderInfo?>> asking = list.AskAsync([Name], default);
        await TimerAsync(1);
        await process.SendAsync(Notice.ToBytes(new(LeaderSource.Election, 8, DateTimeOffset.UnixEpoch, null)));
        Assert.That((await Wait.ForAsync(asking))[Name], Is.Not.Null);
        Assert.That(list.ProcessesOf(Name)!.Single().NamesLeader, "a healthy corosync lists them");

        asking = list.AskAsync([Name], default);
        await TimerAsync(1);
        list.NoTimeForRoles = new(canceled: isLate);
        Refuses = isLate ? null : static (_, _) => CorosyncError.NoMemory;
        await process.SendAsync(Notice.ToBytes(new(LeaderSource.Election, 8, DateTimeOffset.UnixEpoch, null)));

        Assert.That((await Wait.ForAsync(asking))[Name], Is.Not.Null);
        Assert.That(list.ProcessesOf(Name), Is.Null);
    }

    private async Task<Standing> AskAsync()
    {
        await using CpgConnection asker = await JoinAsync(2, ElectionGroups.Board(Name));
        await Wait.UntilAsync(
            () => asker.GetMembers(ElectionGroups.Board(Name)).Any(static one => one.NodeId.Value == 1), "the process");
        await asker.SendAsync(Standing.Question.ToArray());
        return await Wait.ForAsync(asker.ReadNotificationsAsync().OfType<CpgMessage>()
            .Select(static one => Standing.TryRead(one.Data.Span)).OfType<Standing>().FirstAsync().AsTask());
    }
}
