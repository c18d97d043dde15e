using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.RazorPages;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Quorum.Managed.AspNetCore;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;
using static Quorum.Managed.Hosting.Tests.WebServer;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>A real server on the loopback, with a fake monitor.</summary>
public sealed class RequireQuorumTests
{
    [Test]
    public async Task Endpoint_answers_only_while_quorate()
    {
        using FakeQuorumMonitor monitor = new();
        await using WebApplication app = await StartAsync(
            monitor, static app => app.MapGet("/", static () => "served").RequireQuorum());
        using HttpClient client = ClientOf(app);
        using HttpResponseMessage unknown = await GetAsync(client, "/");
        monitor.SetQuorate();
        using HttpResponseMessage quorate = await GetAsync(client, "/");
        monitor.SetInquorate();
        using HttpResponseMessage inquorate = await GetAsync(client, "/");
        Assert.That(await quorate.Content.ReadAsStringAsync(), Is.EqualTo("served"));
        (HttpResponseMessage, string)[] refusals = [(unknown, "unknown"), (inquorate, "inquorate")];
        foreach ((HttpResponseMessage refused, string state) in refusals)
        {
            JsonElement problem = JsonElement.Parse(await refused.Content.ReadAsStringAsync());
            Assert.Multiple(() =>
            {
                Assert.That(refused.StatusCode, Is.EqualTo(HttpStatusCode.ServiceUnavailable));
                Assert.That(refused.Headers.RetryAfter?.Delta, Is.EqualTo(TimeSpan.FromSeconds(5)));
                Assert.That(refused.Content.Headers.ContentType?.MediaType, Is.EqualTo("application/problem+json"));
                Assert.That(problem.GetProperty("status").GetInt32(), Is.EqualTo(503));
                Assert.That(problem.GetProperty("state").GetString(), Is.EqualTo(state));
            });
        }
    }

    [Test]
    public async Task Loss_cancels_a_request_that_runs([Values] bool cancelOnLoss)
    {
        using FakeQuorumMonitor monitor = new();
        monitor.SetQuorate();
        TaskCompletionSource running = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource release = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using WebApplication app = await StartAsync(monitor, app => app.MapGet("/", async (HttpContext context) =>
        {
            running.SetResult();
            await release.Task.WaitAsync(context.RequestAborted);
            return "served";
        }).RequireQuorum(new() { CancelOnLoss = cancelOnLoss, RetryAfter = TimeSpan.FromMinutes(1) }));
        using HttpClient client = ClientOf(app);
        Task<HttpResponseMessage> answer = GetAsync(client, "/");
        await Wait.ForAsync(running.Task);
        monitor.SetInquorate();
        if (!cancelOnLoss)
        {
            release.SetResult();
        }

        using HttpResponseMessage response = await Wait.ForAsync(answer);
        Assert.That(
            response.StatusCode, Is.EqualTo(cancelOnLoss ? HttpStatusCode.ServiceUnavailable : HttpStatusCode.OK));
        Assert.That(
            response.Headers.RetryAfter?.Delta, Is.EqualTo(cancelOnLoss ? TimeSpan.FromMinutes(1) : null));
    }

    // As SqlClient does, which throws SqlException when its command is cancelled.
    [Test]
    public async Task Request_that_answers_the_loss_with_an_error_of_its_own_gets_503_too()
    {
        using FakeQuorumMonitor monitor = new();
        monitor.SetQuorate();
        TaskCompletionSource running = new(TaskCreationOptions.RunContinuationsAsynchronously);
        FakeLogCollector logs = new();
        await using WebApplication app = await StartAsync(
            monitor,
            app => app.MapGet("/", async (HttpContext context) =>
            {
                TaskCompletionSource cancelled = new(TaskCreationOptions.RunContinuationsAsynchronously);
                await using CancellationTokenRegistration end = context.RequestAborted.Register(cancelled.SetResult);
                running.SetResult();
                await cancelled.Task;
                throw new FormatException("Operation cancelled by user.");
            }).RequireQuorum(),
            services => services.AddLogging(logging => logging.AddProvider(new FakeLoggerProvider(logs))));
        using HttpClient client = ClientOf(app);
        Task<HttpResponseMessage> answer = GetAsync(client, "/");
        await Wait.ForAsync(running.Task);
        monitor.SetInquorate();
        using HttpResponseMessage response = await Wait.ForAsync(answer);
        Assert.That(response.StatusCode, Is.EqualTo(HttpStatusCode.ServiceUnavailable));
        Assert.That(
            logs.GetSnapshot().Where(static line => line.Level >= LogLevel.Warning)
                .Select(static line => (line.Level, line.Exception?.Message)),
            Is.EqualTo([(LogLevel.Warning, "Operation cancelled by user.")]));
    }

    // Results such as a JSON stream take the cancellation for a client that has left, and end quietly.
    [Test]
    public async Task Response_that_has_begun_does_not_look_whole_after_a_loss()
    {
        using FakeQuorumMonitor monitor = new();
        monitor.SetQuorate();
        TaskCompletionSource running = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using WebApplication app = await StartAsync(monitor, app => app.MapGet("/", async (HttpContext context) =>
        {
            await context.Response.WriteAsync("first ");
            await context.Response.Body.FlushAsync();
            running.SetResult();
            TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
            await using CancellationTokenRegistration end = context.RequestAborted.Register(ended.SetResult);
            await ended.Task;
        }).RequireQuorum());
        using HttpClient client = ClientOf(app);
        Task<HttpResponseMessage> answer = GetAsync(client, "/");
        await Wait.ForAsync(running.Task);
        monitor.SetInquorate();
        await Assert.ThrowsAsync<HttpRequestException>(() => Wait.ForAsync(answer));
    }

    [Test]
    public async Task Group_requires_the_quorum_of_its_own_cluster()
    {
        using FakeQuorumMonitor east = new("east");
        using FakeQuorumMonitor west = new("west");
        east.SetQuorate();
        await using WebApplication app = await StartAsync(
            west,
            static app =>
            {
                RouteGroupBuilder group = app.MapGroup("/east");
                group.MapGet("/a", static () => "served");
                group.RequireQuorum(new() { ServiceKey = "east" });
                app.MapGet("/west", static () => "served").RequireQuorum();
            },
            services => services.AddKeyedSingleton<IQuorumMonitor>("east", east));
        using HttpClient client = ClientOf(app);
        using HttpResponseMessage served = await GetAsync(client, "/east/a");
        using HttpResponseMessage refused = await GetAsync(client, "/west");
        Assert.That((served.StatusCode, refused.StatusCode), Is.EqualTo(
            (HttpStatusCode.OK, HttpStatusCode.ServiceUnavailable)));
    }

    [Test]
    public async Task Nearest_guard_of_a_monitor_decides()
    {
        using FakeQuorumMonitor monitor = new();
        monitor.SetQuorate();
        await using WebApplication app = await StartAsync(monitor, app =>
        {
            RouteGroupBuilder outer = app.MapGroup("").RequireQuorum();
            RouteGroupBuilder inner = outer.MapGroup("").RequireQuorum(new() { RetryAfter = TimeSpan.FromMinutes(1) });
            inner.MapGet("/cancelled", LoseQuorum);
            inner.MapGet("/finished", LoseQuorum).RequireQuorum(new() { CancelOnLoss = false });
        });
        using HttpClient client = ClientOf(app);

        using HttpResponseMessage cancelled = await GetAsync(client, "/cancelled");
        monitor.SetQuorate();
        using HttpResponseMessage finished = await GetAsync(client, "/finished");

        Assert.That(cancelled.Headers.RetryAfter?.Delta, Is.EqualTo(TimeSpan.FromMinutes(1)));
        Assert.That(await finished.Content.ReadAsStringAsync(), Is.EqualTo("served"));

        string LoseQuorum(CancellationToken aborted)
        {
            monitor.SetInquorate();
            aborted.ThrowIfCancellationRequested();
            return "served";
        }
    }

    [Test]
    public async Task Guards_of_two_monitors_both_hold([Values("east", "west")] string quorate)
    {
        using FakeQuorumMonitor east = new("east");
        using FakeQuorumMonitor west = new("west");
        (quorate == "east" ? east : west).SetQuorate();
        await using WebApplication app = await StartAsync(
            west,
            static app => app.MapGroup("").RequireQuorum()
                .MapGet("/", static () => "served").RequireQuorum(new() { ServiceKey = "east" }),
            services => services.AddKeyedSingleton<IQuorumMonitor>("east", east));
        using HttpClient client = ClientOf(app);
        using HttpResponseMessage response = await GetAsync(client, "/");
        Assert.That(response.StatusCode, Is.EqualTo(HttpStatusCode.ServiceUnavailable));
    }

    // With AddRazorRuntimeCompilation, a page is not compiled yet, and routing puts the compiled one in its place.
    [Test]
    public async Task Page_that_cannot_be_guarded_fails_the_start([Values] bool isCompiled)
    {
        using FakeQuorumMonitor monitor = new();
        PageActionDescriptor page = isCompiled ? new CompiledPageActionDescriptor() : new PageActionDescriptor();
        await Assert.ThatAsync(
            async () =>
            {
                await using WebApplication app = await StartAsync(
                    monitor,
                    app => app.MapGet("/", static () => "served").WithMetadata(page).RequireQuorum(),
                    static services => services.AddRazorPages());
            },
            isCompiled ? Throws.Nothing : Throws.InvalidOperationException.With.Message.Contains("RequireQuorum"));
    }

    // As MapFallbackToController makes it: routing takes another endpoint in its place.
    [Test]
    public async Task Endpoint_that_cannot_be_guarded_is_not_served()
    {
        using FakeQuorumMonitor monitor = new();
        monitor.SetQuorate();
        await using WebApplication app = await StartAsync(monitor, static app =>
            app.MapGet("/", static () => "served").WithMetadata(new Replaced()).RequireQuorum());
        Assert.Throws<InvalidOperationException>(() =>
            _ = ((IEndpointRouteBuilder)app).DataSources.SelectMany(static source => source.Endpoints).ToArray());
    }

    // Callbacks run newest first, so the program's own emergency stop comes after all requests.
    [Test]
    public async Task Loss_cancels_all_open_requests_without_waiting_for_another_thread()
    {
        const int Requests = 50;
        using FakeQuorumMonitor monitor = new();
        monitor.SetQuorate();
        using CountdownEvent open = new(Requests);
        ConcurrentQueue<Thread> cancelledBy = [];
        TaskCompletionSource<int> cancelled = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = monitor.QuorumLost.Register(() => cancelled.SetResult(cancelledBy.Count(Thread.CurrentThread.Equals)));
        await using WebApplication app = await StartAsync(monitor, app => app.MapGet("/", (HttpContext context) =>
        {
            Task waiting = Task.Delay(Timeout.Infinite, context.RequestAborted);
            _ = context.RequestAborted.Register(() => cancelledBy.Enqueue(Thread.CurrentThread));
            open.Signal();
            return waiting;
        }).RequireQuorum());
        using HttpClient client = ClientOf(app);
        Task<HttpResponseMessage[]> answers =
            Task.WhenAll(Enumerable.Range(0, Requests).Select(_ => GetAsync(client, "/")));
        await Wait.UntilAsync(() => open.IsSet, "all requests");

        monitor.SetInquorate();

        Array.ForEach(await answers, static answer => answer.Dispose());
        Assert.That(await Wait.ForAsync(cancelled.Task), Is.EqualTo(Requests));
    }

    [TestCase(0)]
    [TestCase(86401)]
    public async Task Wrong_option_is_refused(int seconds)
    {
        using FakeQuorumMonitor monitor = new();
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => StartAsync(monitor, app =>
            app.MapGet("/", static () => "").RequireQuorum(new() { RetryAfter = TimeSpan.FromSeconds(seconds) })));
    }

    private sealed class Replaced : IDynamicEndpointMetadata
    {
        public bool IsDynamic => true;
    }
}
