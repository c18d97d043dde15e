namespace Quorum.Managed.Simulation.Tests;

// A part of a program that asks corosync once, as quorum check does, whenever it is told to. A curious one also does so
// now and then, or asks from several threads on one connection, so that they meet in the request engine.
internal sealed class Questions(UserProcess process, bool isCurious)
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    private readonly QuorumConnectionOptions _options = new()
    {
        SharedMemoryDirectory = process.QuestionClient.Directory,
        ConnectTimeout = Timeout * 2,
        RequestTimeout = Timeout,
        FallBackToV0 = true,
    };

    private TaskCompletionSource _wanted = new();

    private Checker Checker => process.World.Checker;

    public void AskSoon() => _wanted.TrySetResult();

    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            _wanted = new TaskCompletionSource();
            TimeSpan pause = isCurious ? Chance.Seconds(0, 4) : System.Threading.Timeout.InfiniteTimeSpan;
            await _wanted.Task.WaitAsync(pause, TimeProvider.System, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Moment asked = Scheduler.Now;
            try
            {
                await (_wanted.Task.IsCompleted || Chance.OneIn(2) ? AskOnceAsync(stop) : AskTogetherAsync(stop));
            }
            catch (Exception e) when (e is QuorumException or OperationCanceledException)
            {
                Checker.QuestionFailed(process, asked, e);
            }
        }
    }

    private async Task AskOnceAsync(CancellationToken stop)
    {
        using CancellationTokenSource late = new(_options.ConnectTimeout, TimeProvider.System);
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(late.Token, stop);
        Question question = new(process, Scheduler.Now, WantsMembers: Chance.OneIn(2), Blamed: []);
        SingleAnswer? answer = null;
        try
        {
            (answer, _) =
                await SingleQuestion.AskOnceAsync(_options, question.WantsMembers, question.Blamed.Add, limit.Token);
        }
        finally
        {
            Checker.Ended(question, answer);
        }
    }

    private async Task AskTogetherAsync(CancellationToken stop)
    {
        await using QuorumConnection connection = await QuorumConnection.ConnectAsync(_options, stop);
        for (int round = 0; round < 4; round++)
        {
            process.PointsLeft = Chance.Below(12);
            Task asking = Task.WhenAll(Enumerable.Range(0, Chance.Of(2, 3)).Select(_ =>
                Task.Run(() => connection.GetQuorateAsync().AsTask(), CancellationToken.None)));
            process.AskingSince = Scheduler.Now;
            await asking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            process.AskingSince = null;
            await asking;
        }
    }
}

// Blamed: the services that a timeout would have named, one after the other.
internal sealed record Question(UserProcess Process, Moment AskedAt, bool WantsMembers, List<string> Blamed);
