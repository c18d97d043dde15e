using System.Net;
using Microsoft.AspNetCore.Builder;
using Quorum.Managed.AspNetCore;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;
using static Quorum.Managed.Hosting.Tests.WebServer;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>A 503 alone does not show that the endpoint has not run, because it also follows a loss.</summary>
public sealed class RefusedRequestTests
{
    [Test]
    public async Task Endpoint_does_not_run_without_quorum([Values] bool cancelOnLoss)
    {
        TimeSpan lease = TimeSpan.FromSeconds(4);
        SuspendableTimeProvider time = new();
        using FakeQuorumMonitor yes = new();
        using FakeQuorumMonitor no = new(timeProvider: time);
        yes.SetQuorate();
        SplitMonitor monitor = new() { StateOf = no, TokenOf = no };
        int runs = 0;
        await using WebApplication app = await StartAsync(monitor, app => app
            .MapGet("/", () => Interlocked.Increment(ref runs))
            .RequireQuorum(new() { CancelOnLoss = cancelOnLoss }));
        using HttpClient client = ClientOf(app);

        await AssertRefusedAsync("unknown");
        no.SetInquorate();
        await AssertRefusedAsync("not quorate");
        no.SetQuorate(lease: lease);
        time.Jump(lease);
        await AssertRefusedAsync("the lease has ended, and no timer has run yet");
        (monitor.StateOf, monitor.TokenOf) = (no, yes);
        await AssertRefusedAsync("only the state shows the loss");
        (monitor.StateOf, monitor.TokenOf) = (yes, no);
        await AssertRefusedAsync("only the cancellation token shows the loss");

        monitor.TokenOf = yes;
        Assert.That(await client.GetStringAsync(new Uri("/", UriKind.Relative)), Is.EqualTo("1"));

        async Task AssertRefusedAsync(string why)
        {
            using HttpResponseMessage response = await GetAsync(client, "/");
            Assert.That((response.StatusCode, runs), Is.EqualTo((HttpStatusCode.ServiceUnavailable, 0)), why);
        }
    }

    // Quorum can change between the reading of the state and that of the token.
    private sealed class SplitMonitor : IQuorumMonitor
    {
        public event EventHandler<QuorumSnapshot>? Changed
        {
            add => StateOf.Changed += value;
            remove => StateOf.Changed -= value;
        }

        public required FakeQuorumMonitor StateOf { get; set; }

        public required FakeQuorumMonitor TokenOf { get; set; }

        public string Name => StateOf.Name;

        public QuorumSnapshot Current => StateOf.Current;

        public CancellationToken QuorumLost => TokenOf.QuorumLost;

        public TimeSpan? LeaseRemaining => StateOf.LeaseRemaining;

        public TimeSpan? ConfirmationAge => StateOf.ConfirmationAge;

        public IAsyncEnumerable<QuorumSnapshot> WatchAsync(CancellationToken cancellationToken = default) =>
            StateOf.WatchAsync(cancellationToken);

        public Task<QuorumSnapshot> WaitForQuorumAsync(CancellationToken cancellationToken = default) =>
            StateOf.WaitForQuorumAsync(cancellationToken);

        public Task<bool> RunWhileQuorateAsync(
            Func<CancellationToken, Task> work,
            RunWhileQuorateOptions? options = null,
            CancellationToken cancellationToken = default) =>
            StateOf.RunWhileQuorateAsync(work, options, cancellationToken);
    }
}
