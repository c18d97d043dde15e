using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

// Pacemaker has chosen node 1. Each process there names that node, but only the leader has the value. The clock
// advances only where a test says so.
public sealed class LeaderValueTests : SimulatorFixture
{
    private const string Value = "db1:5432";

    [Test]
    public async Task Value_is_in_the_answer_although_another_process_answers_long_before_the_leader()
    {
        await using CpgConnection leader = await JoinBoardAsync(1);
        await using CpgConnection gateway = await JoinBoardAsync(1);
        Task<LeaderInfo?> answer = await BeginToAskAsync(2);

        await AnswerAsync(gateway, null);
        await Wait.ForAsync(Task.WhenAny(answer, TimerAsync(1)));
        Time.Advance(TimeSpan.FromSeconds(0.9));
        await AnswerAsync(leader, Value);

        Assert.That((await Wait.ForAsync(answer))?.Value, Is.EqualTo(Value));
    }

    [Test]
    public async Task Value_ends_the_wait_for_other_processes()
    {
        await using CpgConnection leader = await JoinBoardAsync(1);
        await using CpgConnection hung = await JoinBoardAsync(1);
        Task<LeaderInfo?> answer = await BeginToAskAsync(2);

        await AnswerAsync(leader, Value);

        Assert.That((await Wait.ForAsync(answer))?.Value, Is.EqualTo(Value));
    }

    [Test]
    public async Task Leader_without_a_value_is_named_once_the_processes_of_its_node_have_answered_or_left()
    {
        await using CpgConnection leader = await JoinBoardAsync(1);
        await using CpgConnection gateway = await JoinBoardAsync(1);
        await using CpgConnection earlierQuestion = await JoinBoardAsync(1);
        await using CpgConnection standby = await JoinBoardAsync(3);
        Task<LeaderInfo?> answer = await BeginToAskAsync(2);
        await using CpgConnection laterQuestion = await JoinBoardAsync(1);

        await AnswerAsync(leader, null);
        await AnswerAsync(gateway, null);
        await earlierQuestion.DisposeAsync();

        Assert.That((await Wait.ForAsync(answer))?.NodeId.Value, Is.EqualTo(1));
    }

    [Test]
    public async Task Leader_without_a_value_is_named_after_a_second_if_another_process_of_its_node_hangs()
    {
        await using CpgConnection leader = await JoinBoardAsync(1);
        await using CpgConnection hung = await JoinBoardAsync(1);
        Task<LeaderInfo?> answer = await BeginToAskAsync(2);

        await AnswerAsync(leader, null);
        await Wait.ForAsync(Task.WhenAny(answer, TimerAsync(1)));
        Time.Advance(TimeSpan.FromSeconds(1));

        Assert.That((await Wait.ForAsync(answer))?.NodeId.Value, Is.EqualTo(1));
    }

    [Test]
    public async Task Leader_is_named_although_the_process_that_has_answered_leaves_during_the_wait_for_the_value()
    {
        await using CpgConnection leader = await JoinBoardAsync(1);
        await using CpgConnection hung = await JoinBoardAsync(1);
        Task<LeaderInfo?> answer = await BeginToAskAsync(2);

        await AnswerAsync(leader, null);
        await Wait.ForAsync(Task.WhenAny(answer, TimerAsync(1)));
        await leader.DisposeAsync();

        Assert.That((await Wait.ForAsync(answer))?.NodeId.Value, Is.EqualTo(1));
    }

    private static ValueTask AnswerAsync(CpgConnection process, string? value) =>
        process.SendAsync(Notice.ToBytes(new(LeaderSource.Pacemaker, 7, DateTimeOffset.UnixEpoch, value)));

    private Task<CpgConnection> JoinBoardAsync(uint node) => JoinAsync(node, ElectionGroups.Board(Name));

    // Returns when the question has joined the board.
    private async Task<Task<LeaderInfo?>> BeginToAskAsync(uint node)
    {
        LeaderList list = await LeaderList.FindAsync(At(node), Time, default);
        Task<LeaderInfo?> answer = AskAsync();
        await TimerAsync(0.1);
        return answer;

        async Task<LeaderInfo?> AskAsync() => (await list.AskAsync([Name], default))[Name];
    }
}
