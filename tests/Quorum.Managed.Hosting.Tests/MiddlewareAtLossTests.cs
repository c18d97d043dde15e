using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Quorum.Managed.AspNetCore;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>What a middleware around a guarded endpoint sees if quorum is lost while the endpoint runs.</summary>
public sealed class MiddlewareAtLossTests
{
    private FakeQuorumMonitor _monitor = null!;
    private TaskCompletionSource<int> _seen = null!;

    public enum Ending
    {
        Json,
        Text,
        Bytes,
        Flush,
        UnflushedBytes,
        WriteAndThrow,
    }

    [SetUp]
    public void CreateMonitor()
    {
        _monitor = new FakeQuorumMonitor();
        _monitor.SetQuorate();
        _seen = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    [TearDown]
    public void DisposeMonitor() => _monitor.Dispose();

    [Test]
    public async Task Aborted_request_has_status_503(
        [Values] Ending ending, [Values] bool isBuffered, [Values(1, 2)] int http)
    {
        await using WebApplication app = await StartAsync(http, isBuffered, async context =>
        {
            _monitor.SetInquorate();
            await EndAsync(context, ending);
        });

        // A flush of a middleware's empty buffer has written nothing.
        HttpStatusCode? expected = ending == Ending.Flush && isBuffered ? HttpStatusCode.ServiceUnavailable : null;
        Assert.That(await PostAsync(app, http), Is.EqualTo(expected), "what the client sees");
        Assert.That(await Wait.ForAsync(_seen.Task), Is.EqualTo(503));
    }

    // In a partition, the client often gives up before the node knows that it has lost quorum.
    [TestCase(true, ExpectedResult = 503)]
    [TestCase(false, ExpectedResult = 204)]
    public async Task<int> Request_whose_client_has_gone_has_status_503_only_after_a_loss(bool isLost)
    {
        await using WebApplication app = await StartAsync(1, isBuffered: false, async context =>
        {
            context.Abort();
            await Task.Delay(Timeout.Infinite, context.RequestAborted)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (isLost)
            {
                _monitor.SetInquorate();
            }

            await Results.NoContent().ExecuteAsync(context);
        });

        _ = await PostAsync(app, 1);

        return await Wait.ForAsync(_seen.Task);
    }

    // The timeout cancels RequestAborted, although the client still waits.
    [Test]
    public async Task Result_after_a_request_timeout_is_aborted_only_after_a_loss([Values] bool isLost)
    {
        await using WebApplication app = await WebServer.StartAsync(
            _monitor,
            app =>
            {
                app.UseRequestTimeouts();
                app.MapPost("/", OutlastAsync).RequireQuorum().WithRequestTimeout(TimeSpan.FromMilliseconds(1));
            },
            static services => services.AddRequestTimeouts());

        Assert.That(await PostAsync(app, 1), isLost ? Is.Null : Is.EqualTo(HttpStatusCode.Created));

        async Task OutlastAsync(HttpContext context)
        {
            await Task.Delay(Timeout.Infinite, context.RequestAborted)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (isLost)
            {
                _monitor.SetInquorate();
            }

            await EndAsync(context, Ending.Json);
        }
    }

    [Test]
    public async Task Endpoint_that_writes_nothing_after_a_request_timeout_and_a_loss_gets_an_empty_503()
    {
        await using WebApplication app = await WebServer.StartAsync(
            _monitor,
            app =>
            {
                app.UseRequestTimeouts();
                app.MapGet("/", OutlastAsync).RequireQuorum().WithRequestTimeout(TimeSpan.FromMilliseconds(1));
            },
            static services => services.AddRequestTimeouts());

        Assert.That(await GetRefusalAsync(app), Is.Empty);

        async Task OutlastAsync(HttpContext context)
        {
            context.Response.Cookies.Append("order", "1");
            await Task.Delay(Timeout.Infinite, context.RequestAborted)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _monitor.SetInquorate();
        }
    }

    // For the inner guard, the outer one is a middleware that cancels RequestAborted.
    [Test]
    public async Task Endpoint_that_writes_nothing_behind_the_guards_of_two_monitors_gets_503(
        [Values("outer", "inner", "both")] string lost, [Values] bool throws)
    {
        using FakeQuorumMonitor inner = new("inner");
        inner.SetQuorate();
        await using WebApplication app = await WebServer.StartAsync(
            _monitor,
            app => app.MapGroup("").RequireQuorum().MapGet("/", Lose).RequireQuorum(new() { ServiceKey = "inner" }),
            services => services.AddKeyedSingleton<IQuorumMonitor>("inner", inner));

        Assert.That(await GetRefusalAsync(app), Does.EndWith("\"state\":\"inquorate\"}"));

        void Lose(HttpContext context)
        {
            context.Response.Cookies.Append("order", "1");
            FakeQuorumMonitor[] monitors = lost is "outer" ? [_monitor] : lost is "inner" ? [inner] : [inner, _monitor];
            Array.ForEach(monitors, static monitor => monitor.SetInquorate());
            if (throws)
            {
                context.RequestAborted.ThrowIfCancellationRequested();
            }
        }
    }

    [Test]
    public async Task Response_that_had_begun_keeps_its_status([Values(1, 2)] int http)
    {
        await using WebApplication app = await StartAsync(http, isBuffered: false, async context =>
        {
            await context.Response.WriteAsync("first line");
            _monitor.SetInquorate();
        });

        Assert.That(await PostAsync(app, http), Is.Null, "what the client sees");
        Assert.That(await Wait.ForAsync(_seen.Task), Is.EqualTo(200));
    }

    private static async Task EndAsync(HttpContext context, Ending ending)
    {
        switch (ending)
        {
            case Ending.Json:
                await Results.Created("/orders/1", "order").ExecuteAsync(context);
                break;
            case Ending.Text:
                await Results.Text("order").ExecuteAsync(context);
                break;
            case Ending.Bytes:
                await context.Response.Body.WriteAsync("order"u8.ToArray());
                break;
            case Ending.Flush:
                await context.Response.Body.FlushAsync();
                break;
            case Ending.UnflushedBytes:
                context.Response.BodyWriter.GetSpan(1)[0] = (byte)'1';
                context.Response.BodyWriter.Advance(1);
                break;
            default:
                await context.Response.WriteAsync("order");
                throw new FormatException();
        }
    }

    // Returns the body of the 503.
    private static async Task<string> GetRefusalAsync(WebApplication app)
    {
        using HttpClient client = WebServer.ClientOf(app);
        using HttpResponseMessage response = await client.GetAsync(new Uri("/", UriKind.Relative));
        Assert.That(response.StatusCode, Is.EqualTo(HttpStatusCode.ServiceUnavailable));
        Assert.That(response.Headers.RetryAfter, Is.Not.Null);
        Assert.That(response.Headers.Contains("Set-Cookie"), Is.False, "the endpoint's cookie");
        return await response.Content.ReadAsStringAsync();
    }

    // Returns null if the response is aborted.
    private static async Task<HttpStatusCode?> PostAsync(WebApplication app, int http)
    {
        using HttpClient client = WebServer.ClientOf(app);
        client.DefaultRequestVersion = http == 1 ? HttpVersion.Version11 : HttpVersion.Version20;
        client.DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact;
        client.Timeout = Wait.Bound;
        try
        {
            using ByteArrayContent content = new([]);
            using HttpResponseMessage response = await client.PostAsync(new Uri("/", UriKind.Relative), content);
            return response.StatusCode;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    private Task<WebApplication> StartAsync(int http, bool isBuffered, RequestDelegate endpoint) =>
        WebServer.StartAsync(
            _monitor,
            app =>
            {
                app.Use(async (context, next) =>
                {
                    Stream body = context.Response.Body;
                    using MemoryStream buffer = new();
                    context.Response.Body = isBuffered ? buffer : body;
                    await next(context);
                    _ = _seen.TrySetResult(context.Response.StatusCode);
                    context.Response.Body = body;
                    buffer.Position = 0;
                    await buffer.CopyToAsync(body);
                });
                app.MapPost("/", endpoint).RequireQuorum();
            },
            services => services.Configure<KestrelServerOptions>(kestrel => kestrel.ConfigureEndpointDefaults(
                port => port.Protocols = http == 1 ? HttpProtocols.Http1 : HttpProtocols.Http2)));
}
