using System.Collections.Concurrent;

// What happens to one program, as lines "PROGRAM EVENT" on standard output. compare.py reads them.
internal sealed class Diary(string program)
{
    private const int Pace = 100;

    private static readonly ConcurrentDictionary<string, Diary> All = new();
    private static readonly Task Fault = Task.Factory.StartNew(Console.ReadLine, TaskCreationOptions.LongRunning);

    // A registration that nothing holds may be collected after 1,000 more calls on its monitor.
    private readonly List<CancellationTokenRegistration> _alarms = [];

    public static Diary Of(string program) => All.GetOrAdd(program, static name => new Diary(name));

    public async Task OnceAsync(Func<Task<bool>> call)
    {
        await CallAsync(call);
        Say("over");
    }

    // Some steps are luckier than others, so only what all calls have in common is compared.
    public async Task RepeatAsync(Func<Task<bool>> call, CancellationToken end)
    {
        while (!end.IsCancellationRequested)
        {
            await CallAsync(async () =>
            {
                try
                {
                    return await call();
                }
                catch (OperationCanceledException) when (end.IsCancellationRequested)
                {
                    throw new Ended();
                }
            });
            await Task.Delay(Pace, CancellationToken.None);
        }

        Say("over");
    }

    // One run of the work. It has finished if it ends without having been told to stop.
    public async Task RunAsync(Func<CancellationToken, Task> work, CancellationToken lost)
    {
        Say("start");
        try
        {
            await work(lost);
        }
        finally
        {
            Say(lost.IsCancellationRequested ? "stopped" : "finished");
        }
    }

    public async Task WriteAsync(CancellationToken lost)
    {
        while (!lost.IsCancellationRequested)
        {
            Say("write");
            await Task.Delay(Pace, lost);
        }
    }

    // Stops at once after a loss. At a planned stop it first finishes its batch, which takes longer than its grace.
    public async Task WriteAndFinishBatchAsync(CancellationToken stopping, CancellationToken lost)
    {
        await RunAsync(WriteAsync, lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (stopping.IsCancellationRequested)
        {
            await Task.Delay(TimeSpan.FromSeconds(3), CancellationToken.None);
            Completed("batch");
        }
    }

    public void Completed(string step) => Say($"completed {step}");

    // Work that leaves an emergency stop on its token. isLost: whether there is a reason for it.
    public Task AlarmAsync(Func<bool> isLost, CancellationToken lost)
    {
        _alarms.Add(lost.Register(() => Say(isLost() ? "alarm on a loss" : "alarm while all is well")));
        return Task.CompletedTask;
    }

    public async Task WaitForFaultAsync(CancellationToken lost)
    {
        while (await Task.WhenAny(Fault, Task.Delay(Pace, lost)) != Fault)
        {
            lost.ThrowIfCancellationRequested();
            Say("waits");
        }
    }

    private async Task CallAsync(Func<Task<bool>> call)
    {
        Say("call");
        try
        {
            Say($"result {await call()}");
        }
        catch (Ended)
        {
        }
        catch (Exception e)
        {
            Say($"result {(e is OperationCanceledException ? nameof(OperationCanceledException) : e.GetType().Name)}");
        }
    }

    private void Say(string what) => Console.WriteLine($"{program} {what}");

    private sealed class Ended : Exception;
}
