namespace Quorum.Managed.Simulation.Tests;

// A part of a program that asks corosync itself, now and then: once, as quorum check does, or from several threads on
// one connection, so that they meet in the request engine.
internal sealed class Questions(UserProcess process)
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    private readonly QuorumConnectionOptions _options = new()
    {
        SharedMemoryDirectory = process.QuestionClient.Directory,
        ConnectTimeout = Timeout * 2,
        RequestTimeout = Timeout,
        FallBackToV0 = true,
    };

    private Checker Checker => process.World.Checker;

    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            Moment asked = Scheduler.Now;
            try
            {
                await (Chance.OneIn(2) ? AskOnceAsync(stop) : AskTogetherAsync(stop));
            }
            catch (Exception e) when (e is QuorumException or OperationCanceledException)
            {
                Checker.QuestionFailed(process, asked, e);
            }

            await Job.PauseAsync(Chance.Seconds(0, 4), stop);
        }
    }

    private async Task AskOnceAsync(CancellationToken stop)
    {
        using CancellationTokenSource late = new(_options.ConnectTimeout, TimeProvider.System);
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(late.Token, stop);
        Moment asked = Scheduler.Now;
        List<string> blamed = [];
        (SingleAnswer answer, _) =
            await SingleQuestion.AskOnceAsync(_options, wantsMembers: Chance.OneIn(2), blamed.Add, limit.Token);
        Checker.Answered(process, asked, answer, blamed);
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
