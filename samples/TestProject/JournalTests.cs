using NUnit.Framework;
using Quorum.Managed.Testing;

namespace Samples.TestProject;

public sealed class JournalTests
{
    // The test says when the node is quorate. A fake also works on Windows and macOS.
    [Test]
    public async Task Journal_writes_only_while_quorate()
    {
        using FakeQuorumMonitor monitor = new();
        Journal journal = new(monitor);
        using CancellationTokenSource stop = new();
        Task running = journal.RunAsync(stop.Token);

        monitor.SetQuorate([1, 2, 3]);
        Assert.That(() => journal.Count, Is.Positive.After(30_000, 10));

        monitor.SetInquorate([1]);
        Assert.That(() => journal.IsWriting, Is.False.After(30_000, 10));

        int written = journal.Count;
        monitor.SetQuorate([1, 2, 3]);
        Assert.That(() => journal.Count, Is.GreaterThan(written).After(30_000, 10));
        await stop.CancelAsync();
        await Assert.ThatAsync(() => running, Throws.InstanceOf<OperationCanceledException>());
    }
}
