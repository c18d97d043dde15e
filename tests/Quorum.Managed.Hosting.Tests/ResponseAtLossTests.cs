using System.Net;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.HttpLogging;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Testing;
using Quorum.Managed.AspNetCore;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>What a client of Kestrel sees if quorum is lost while its endpoint runs.</summary>
public sealed class ResponseAtLossTests
{
    private FakeQuorumMonitor _monitor = null!;

    public enum Middleware
    {
        None,
        Compression,
        ResponseCaching,
        HttpLogging,
        MemoryBuffer,
        FileBuffer,
        HiddenBuffer,
    }

    public enum Output
    {
        Nothing,
        Json,
        Bytes,
        File,
    }

    [SetUp]
    public void CreateMonitor()
    {
        _monitor = new FakeQuorumMonitor();
        _monitor.SetQuorate();
    }

    [TearDown]
    public void DisposeMonitor() => _monitor.Dispose();

    [Test]
    public async Task WebSocket_ends_at_the_loss([Values(1, 2)] int http)
    {
        await using WebApplication app = await StartAsync(http, static app =>
        {
            app.UseWebSockets();
            app.Map("/socket", static async (HttpContext context) =>
            {
                using WebSocket socket = await context.WebSockets.AcceptWebSocketAsync();
                _ = await socket.ReceiveAsync(new byte[1], CancellationToken.None);
            }).RequireQuorum();
        });
        using HttpClient client = ClientOf(app, http);
        using ClientWebSocket socket = await ConnectAsync(client);

        _monitor.SetInquorate();

        Assert.That(() => Wait.ForAsync(ReceiveAsync(socket)), Throws.InstanceOf<WebSocketException>());
    }

    [Test]
    public async Task Hub_is_disconnected_at_the_loss()
    {
        TaskCompletionSource<CancellationToken> connected = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using WebApplication app = await StartAsync(
            1,
            static app => app.MapHub<OrdersHub>("/socket").RequireQuorum(),
            services => services.AddSingleton(connected)
                .AddSignalR(static options => options.ClientTimeoutInterval = TimeSpan.FromHours(1)));
        using HttpClient client = ClientOf(app, 1);
        using ClientWebSocket socket = await ConnectAsync(client);
        byte[] handshake = Encoding.UTF8.GetBytes("""{"protocol":"json","version":1}""" + '\u001e');
        await socket.SendAsync(handshake, WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
        CancellationToken connectionAborted = await Wait.ForAsync(connected.Task);

        _monitor.SetInquorate();

        await Wait.UntilAsync(() => connectionAborted.IsCancellationRequested, "the end of the hub's connection");
    }

    [Test]
    public async Task Response_ends_although_its_endpoint_has_not_returned(
        [Values(1, 2)] int http, [Values] bool beginsAfterTheLoss)
    {
        TaskCompletionSource returns = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using WebApplication app = await StartAsync(http, app => app.MapGet("/", async (HttpContext context) =>
        {
            if (beginsAfterTheLoss)
            {
                _monitor.SetInquorate();
            }

            await context.Response.WriteAsync("first line");
            if (!beginsAfterTheLoss)
            {
                _monitor.SetInquorate();
            }

            await returns.Task;
        }).RequireQuorum());
        using HttpClient client = ClientOf(app, http);
        try
        {
            Assert.That(await AskAsync(client, "/"), Is.EqualTo("broken"));
        }
        finally
        {
            returns.SetResult();
        }
    }

    [Test]
    public async Task Slow_abort_does_not_delay_the_cancellation_of_other_work()
    {
        using ManualResetEventSlim otherIsCancelled = new();
        using CancellationTokenRegistration other = _monitor.QuorumLost.Register(otherIsCancelled.Set);
        TaskCompletionSource<bool> aborted = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using WebApplication app = await StartAsync(1, app => app.Use((context, next) =>
        {
            context.Features.Set<IHttpRequestLifetimeFeature>(
                new Lifetime(() => aborted.TrySetResult(otherIsCancelled.Wait(Wait.Bound))));
            return next(context);
        }).UseRouting().UseEndpoints(routes => routes.MapGet("/", async (HttpContext context) =>
        {
            await context.Response.WriteAsync("first line");
            _monitor.SetInquorate();
            await aborted.Task;
        }).RequireQuorum()));
        using HttpClient client = ClientOf(app, 1);

        _ = await AskAsync(client, "/");

        Assert.That(await Wait.ForAsync(aborted.Task), "the other work was cancelled while the abort was under way");
    }

    // The server would log it as an unhandled error.
    [Test]
    public async Task Error_of_an_aborted_endpoint_is_only_a_warning()
    {
        FakeLogCollector logs = new();
        await using WebApplication app = await StartAsync(
            1,
            app => app.Use(static (context, next) =>
            {
                context.Items["aborted"] = context.RequestAborted;
                return next(context);
            }).UseRouting().UseEndpoints(routes => routes.MapGet("/", async (HttpContext context) =>
            {
                await context.Response.WriteAsync("first line");
                _monitor.SetInquorate();
                await Task.Delay(Timeout.Infinite, (CancellationToken)context.Items["aborted"]!)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                throw new FormatException();
            }).RequireQuorum()),
            services => services.AddLogging(logging => logging.AddProvider(new FakeLoggerProvider(logs))));
        using HttpClient client = ClientOf(app, 1);
        _ = await AskAsync(client, "/");
        await Wait.UntilAsync(() => Levels().Any(), "the endpoint's error in the log");
        Assert.That(Levels(), Is.EqualTo([LogLevel.Warning]));

        IEnumerable<LogLevel> Levels() => logs.GetSnapshot()
            .Where(static line => line.Exception is FormatException).Select(static line => line.Level);
    }

    [Test]
    public async Task Client_gets_a_readable_503_only_if_the_endpoint_has_written_nothing(
        [Values] Middleware middleware, [Values] Output output)
    {
        await using WebApplication app = await StartAsync(
            1,
            app =>
            {
                Use(app, middleware);
                app.MapGet("/", async (HttpContext context) =>
                {
                    context.Response.ContentType = "text/plain";
                    await WriteAsync(context.Response, output);
                }).RequireQuorum();
            },
            static services => services.AddResponseCompression().AddResponseCaching()
                .AddHttpLogging(static log => log.LoggingFields = HttpLoggingFields.All)
                .AddLogging(static logging => logging.AddProvider(new FakeLoggerProvider())));
        using HttpClient client = ClientOf(app, 1);

        string answer = await AskAsync(client, "/");

        Assert.That(
            answer,
            output == Output.Nothing ? Is.EqualTo("503 inquorate")
            : middleware == Middleware.HiddenBuffer ? Is.AnyOf("broken", "500")
            : Is.EqualTo("broken"));
    }

    [Test]
    public async Task Head_request_gets_503_at_the_loss([Values(1, 2)] int http)
    {
        await using WebApplication app = await StartAsync(
            http, app => app.Map("/", () => _monitor.SetInquorate()).RequireQuorum());
        using HttpClient client = ClientOf(app, http);
        using HttpRequestMessage request = RequestOf(client, HttpMethod.Head, "/");
        using HttpResponseMessage response = await client.SendAsync(request);
        Assert.That(response.StatusCode, Is.EqualTo(HttpStatusCode.ServiceUnavailable));
    }

    [Test]
    public async Task Loss_does_not_touch_later_requests_on_the_connection([Values(1, 2)] int http)
    {
        HashSet<string> connections = [];
        await using WebApplication app = await StartAsync(http, app =>
        {
            app.Use((context, next) =>
            {
                _ = connections.Add(context.Connection.Id);
                return next(context);
            });
            RouteGroupBuilder guarded = app.MapGroup("").RequireQuorum();
            guarded.MapGet("/text", static () => "served");
            guarded.MapGet("/json", static () => Results.Ok(1));
            guarded.MapGet("/loss", () => _monitor.SetInquorate());
            app.MapGet("/free", async (HttpContext context) =>
            {
                await context.Response.WriteAsync("served");
                _monitor.SetInquorate();
            });
        });
        using HttpClient client = ClientOf(app, http);

        // These answers have no length, so each is complete only when its endpoint has returned.
        List<string> answers = [];
        foreach (string path in (string[])["/json", "/free", "/json", "/loss", "/text"])
        {
            _monitor.SetQuorate();
            answers.Add(await AskAsync(client, path));
        }

        Assert.That(answers, Is.EqualTo(["200", "200", "200", "503 inquorate", "200"]));
        Assert.That(connections, Has.Count.EqualTo(1));
    }

    private static void Use(WebApplication app, Middleware middleware) => _ = middleware switch
    {
        Middleware.Compression => app.UseResponseCompression(),
        Middleware.ResponseCaching => app.UseResponseCaching(),
        Middleware.HttpLogging => app.UseHttpLogging(),

        // These two also make the body longer, as a middleware does that puts each answer into an envelope.
        Middleware.MemoryBuffer => UseBuffer(
            app,
            static _ => new MemoryStream(),
            static (buffer, body) => body.WriteAsync((byte[])[.. buffer.ToArray(), .. "\n"u8]).AsTask()),
        Middleware.FileBuffer => UseBuffer(
            app,
            static _ => new FileBufferingWriteStream(),
            static async (buffer, body) =>
            {
                await body.WriteAsync("\n"u8.ToArray());
                await buffer.DrainBufferAsync(body);
            }),
        Middleware.HiddenBuffer => UseBuffer(
            app, static body => new BufferedStream(body), static (buffer, _) => buffer.FlushAsync()),
        _ => app,
    };

    private static IApplicationBuilder UseBuffer<T>(
        WebApplication app, Func<Stream, T> create, Func<T, Stream, Task> send)
        where T : Stream => app.Use(async (context, next) =>
        {
            Stream body = context.Response.Body;
            T buffer = create(body);
            context.Response.Body = buffer;
            await next(context);
            context.Response.Body = body;
            await send(buffer, body);
        });

    private static HttpClient ClientOf(WebApplication app, int http) =>
        new(new SocketsHttpHandler { AutomaticDecompression = DecompressionMethods.All })
        {
            BaseAddress = new Uri(app.Urls.First()),
            DefaultRequestVersion = http == 1 ? HttpVersion.Version11 : HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Timeout = Wait.Bound,
        };

    private static async Task<ClientWebSocket> ConnectAsync(HttpClient client)
    {
        ClientWebSocket socket = new();
        socket.Options.HttpVersion = client.DefaultRequestVersion;
        socket.Options.HttpVersionPolicy = client.DefaultVersionPolicy;
        Uri address = new($"ws://{client.BaseAddress!.Authority}/socket");
        await socket.ConnectAsync(address, client, CancellationToken.None);
        return socket;
    }

    private static Task<WebSocketReceiveResult> ReceiveAsync(WebSocket socket) =>
        socket.ReceiveAsync(new byte[1], CancellationToken.None);

    // The client would repeat a request without content if its connection is aborted.
    private static HttpRequestMessage RequestOf(HttpClient client, HttpMethod method, string path) => new(method, path)
    {
        Content = new ByteArrayContent([]),
        Version = client.DefaultRequestVersion,
        VersionPolicy = client.DefaultVersionPolicy,
    };

    // Returns "broken", the status, or for 503 also the state in the body. Throws if that body cannot be read.
    private static async Task<string> AskAsync(HttpClient client, string path)
    {
        try
        {
            using HttpRequestMessage request = RequestOf(client, HttpMethod.Get, path);
            using HttpResponseMessage response = await client.SendAsync(request);
            return response.StatusCode == HttpStatusCode.ServiceUnavailable
                ? $"503 {JsonElement.Parse(await response.Content.ReadAsStringAsync()).GetProperty("state")}"
                : $"{(int)response.StatusCode}";
        }
        catch (HttpRequestException)
        {
            return "broken";
        }
    }

    // Writes without flushing, and loses quorum.
    private async Task WriteAsync(HttpResponse response, Output output)
    {
        switch (output)
        {
            case Output.Json:
                using (Utf8JsonWriter json = new(response.BodyWriter))
                {
                    json.WriteStringValue("served");
                }

                _monitor.SetInquorate();
                break;
            case Output.Bytes:
                _monitor.SetInquorate();
                await response.Body.WriteAsync("served"u8.ToArray());
                break;
            case Output.File:
                await response.SendFileAsync(typeof(ResponseAtLossTests).Assembly.Location, 0, 100);
                _monitor.SetInquorate();
                break;
            default:
                // As gRPC does, which takes the writer long before its first message.
                _ = response.BodyWriter;
                _monitor.SetInquorate();
                break;
        }
    }

    private Task<WebApplication> StartAsync(
        int http, Action<WebApplication> map, Action<IServiceCollection>? add = null) =>
        WebServer.StartAsync(_monitor, map, services =>
        {
            services.Configure<KestrelServerOptions>(kestrel => kestrel.ConfigureEndpointDefaults(
                port => port.Protocols = http == 1 ? HttpProtocols.Http1 : HttpProtocols.Http2));
            add?.Invoke(services);
        });

    private sealed class Lifetime(Action abort) : IHttpRequestLifetimeFeature
    {
        public CancellationToken RequestAborted { get; set; }

        public void Abort() => abort();
    }

    private sealed class OrdersHub(TaskCompletionSource<CancellationToken> connected) : Hub
    {
        public override Task OnConnectedAsync()
        {
            connected.SetResult(Context.ConnectionAborted);
            return Task.CompletedTask;
        }
    }
}
