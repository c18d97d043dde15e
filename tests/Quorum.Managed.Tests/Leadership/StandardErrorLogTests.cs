using System.Collections.Concurrent;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Tests;

// All logs of a process share one queue, and the last tests replace standard error.
[NonParallelizable]
public sealed class StandardErrorLogTests
{
    private const string Prefix = "Quorum.Managed, election 'billing': ";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(0.5);

    [TestCase("a a a a", "a")]
    [TestCase("a - a -", "")]
    [TestCase("a a b b", "a b")]
    [TestCase("a a - a a", "a a")]
    [TestCase("a\u001b a\u001b", "a?")]
    public async Task Each_new_error_that_lasts_is_written_once(string readings, string expected)
    {
        SuspendableTimeProvider time = new();
        ConcurrentQueue<string> lines = [];
        StandardErrorLog log = new("billing", lines.Enqueue, time);
        ElectionStatus status = new("billing", time);
        log.Follow(status, () => status.Failure, CancellationToken.None);
        Assert.That(time.Armed, Is.Zero, "a healthy election has no timer");

        foreach (string reading in readings.Split(' '))
        {
            status.Fails(reading is "-" ? null : new IOException(reading));
            time.Advance(Interval);
            await Wait.UntilAsync(() => time.IsArmed(Interval, Interval), "the next reading");
        }

        await Wait.ForAsync(log.FlushAsync());
        Assert.That(
            lines,
            Is.EqualTo(expected.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(text => Prefix + text)));
    }

    [Test]
    public async Task Blocked_output_holds_up_neither_the_reporter_nor_the_disposal()
    {
        SuspendableTimeProvider time = new();
        TaskCompletionSource unblocked = new();
        StandardErrorLog log = new("billing", _ => unblocked.Task.Wait(), time);
        try
        {
            log.WriteUnobserved(new FormatException());
            Task flushed = log.FlushAsync();
            Assert.That(flushed.IsCompleted, Is.False);
            time.Advance(TimeSpan.FromSeconds(1));
            await Wait.ForAsync(flushed);
        }
        finally
        {
            unblocked.SetResult();
        }
    }

    [Test]
    public async Task Closed_output_does_not_stop_later_lines()
    {
        int writes = 0;
        StandardErrorLog log = new("billing", Fail, new SuspendableTimeProvider());

        log.WriteUnobserved(new FormatException());
        log.WriteUnobserved(new FormatException());

        await Wait.ForAsync(log.FlushAsync());
        Assert.That(writes, Is.EqualTo(2));

        void Fail(string line) => throw new IOException($"write {++writes}");
    }

    [Test]
    public async Task Election_writes_only_if_it_has_no_handler([Values] bool hasHandler)
    {
        TextWriter before = Console.Error;
        using Output output = new();
        Console.SetError(output);
        try
        {
            LeaderElectionOptions options =
                new() { Connection = new() { Endpoint = QuorumEndpoint.Parse($"abstract:none-{Guid.NewGuid():N}") } };
            await using LeaderElection other =
                new("other", hasHandler ? options with { UnobservedError = static _ => { } } : options);
            other.Start();
            await Wait.UntilAsync(() => other.Error is not null, "the other election's error");
            await using LeaderElection election = new("billing", options);
            election.Start();

            await Wait.UntilAsync(() => output.Has(Prefix) && (hasHandler || output.Has("'other'")), "the lines");
            Assert.That(output.Has("'other'"), Is.Not.EqualTo(hasHandler));
        }
        finally
        {
            Console.SetError(before);
        }
    }

    private sealed class Output : StringWriter
    {
        private readonly ConcurrentQueue<string> _lines = [];

        public override void WriteLine(string? value) => _lines.Enqueue(value ?? "");

        public bool Has(string text) => _lines.Any(line => line.Contains(text, StringComparison.Ordinal));
    }
}
