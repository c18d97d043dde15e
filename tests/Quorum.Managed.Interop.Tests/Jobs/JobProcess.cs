using System.Collections.Concurrent;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Jobs;

/// <summary>A running program of tests/recipes, whose jobs are those of TestWork.cs.</summary>
internal sealed class JobProcess
{
    private const string Starts = "work starts ";

    private readonly NodeProcess _process;
    private readonly Action<string> _note;
    private readonly ConcurrentQueue<string> _unread = new();
    private readonly Task _reading;

    public JobProcess(NodeProcess process, Action<string> note)
    {
        _process = process;
        _note = note;
        _reading = ReadAsync();
    }

    /// <summary>Waits for a line, and returns the rest of it. Fails if a job has begun beside another one.</summary>
    public async Task<string> UntilAsync(string start)
    {
        while (true)
        {
            await Wait.UntilAsync(() => !_unread.IsEmpty || _reading.IsCompleted, start, JobCluster.Bound);
            Assert.That(_unread.TryDequeue(out string? line), $"The program ended without {start}: {_process.Error}");
            Assert.That(line, Does.Not.StartWith("work overlaps"));
            if (line!.StartsWith(start, StringComparison.Ordinal))
            {
                return line[start.Length..];
            }
        }
    }

    /// <summary>Waits until the next job starts, and returns its name.</summary>
    public Task<string> UntilJobAsync() => UntilAsync(Starts);

    /// <summary>Lets other jobs finish until this one starts.</summary>
    public async Task UntilJobAsync(string name)
    {
        using CancellationTokenSource limit = new(JobCluster.Bound);
        while (await UntilJobAsync() != name)
        {
            Assert.That(limit.IsCancellationRequested, Is.False, $"{name} did not start");
            await FinishJobAsync();
        }
    }

    public Task UntilCancelledAsync() => UntilAsync("work is cancelled");

    public Task FinishJobAsync() => _process.WriteLineAsync("");

    /// <summary>Sends a signal, and returns the exit code.</summary>
    public Task<int> StopAsync(int signal = NodeProcess.Terminate)
    {
        _note($"gets signal {signal}");
        _process.Signal(signal);
        return UntilExitAsync();
    }

    public async Task<int> UntilExitAsync()
    {
        await Wait.ForAsync(_reading, bound: JobCluster.Bound);
        return (await _process.WaitAsync(JobCluster.Bound)).ExitCode;
    }

    // Reads all the time, so that each line is noted when it comes.
    private async Task ReadAsync()
    {
        while (await _process.ReadLineAsync(Timeout.InfiniteTimeSpan) is { } line)
        {
            _note(line);
            _unread.Enqueue(line.Trim());
        }

        _note($"has ended. {_process.Error}");
    }
}
