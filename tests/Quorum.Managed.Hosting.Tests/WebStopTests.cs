using System.Collections.Concurrent;
using System.Net;
using System.Net.WebSockets;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Pages;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>
/// docs/aspnetcore.md, "Hand over promptly at a deployment", with real Kestrel. The hosts have no ShutdownTimeout, so
/// one that waits for an open request never stops.
/// </summary>
[Category(Lane.Slow)]
public sealed class WebStopTests
{
    private const string Handshake = """{"protocol":"json","version":1}""" + "\u001e";

    public enum Open
    {
        EventStream,
        EventStreamOverHttp2,
        WebSocket,
        HubOverWebSockets,
        HubOverServerSentEvents,
        HubOverLongPolling,
        DownloadThatIsReadSlowly,
        DownloadThatIsNotRead,
        StaticFileThatIsNotRead,
        EndpointThatIgnoresItsToken,
    }

    // Each kind waits for the page's 5 s, so they all run at once.
    [Test]
    public async Task Leader_saves_its_state_and_hands_over_whatever_request_is_open()
    {
        Task[] stops = [.. Enum.GetValues<Open>().Select(StopWithOpenRequestAsync)];
        await Task.WhenAll(stops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Assert.That(stops.Select(static stop => stop.Exception?.InnerException?.Message).OfType<string>(), Is.Empty);
    }

    [Test]
    public async Task Running_request_finishes_with_the_term()
    {
        await using Site site = await Site.StartAsync(hasPatientServer: true);
        Task<string> answer = site.Client.GetStringAsync(new Uri("/write", UriKind.Relative));
        await Wait.ForAsync(site.Serves.Task);
        Task stopping = site.StopAsync();
        PatientServer server = (PatientServer)site.App.Services.GetRequiredService<IServer>();
        await Wait.UntilAsync(() => server.Stops.Count == 2, "the page's stop of the server, and the host's");
        Assert.That(server.Stops.Any(static stop => stop.IsCompleted), Is.False, "both wait for the request");

        site.MayReturn.SetResult();

        Assert.That(await Wait.ForAsync(answer), Is.EqualTo("written as the leader"));
        await Wait.ForAsync(stopping);
    }

    // Kestrel aborts the process if it is stopped and then started.
    [Test]
    public async Task Server_that_has_not_started_is_not_stopped()
    {
        await using Site site = new(isHttp2: false, hasPatientServer: true);
        site.App.Lifetime.StopApplication();
        Assert.That(((PatientServer)site.App.Services.GetRequiredService<IServer>()).Stops, Is.Empty);
    }

    [TestCase("samples/Web/Program.cs")]
    public void Program_has_the_lines_that_are_tested_here(string path)
    {
        string[] lines =
        [
            .. Read("tests/Quorum.Managed.Hosting.Tests/Pages/WebPages.cs")
                .SkipWhile(static line => !line.Contains(nameof(WebPages.LimitTheStop), StringComparison.Ordinal))
                .Skip(2).TakeWhile(static line => line != "    }").Select(static line => line[8..]),
        ];
        Assert.That(lines, Is.Not.Empty.And.SubsetOf(Read(path)));

        static IEnumerable<string> Read(string file) => File.ReadLines(Path.Combine(Repository.Root, file));
    }

    private static async Task StopWithOpenRequestAsync(Open request)
    {
        await using Site site = await Site.StartAsync(isHttp2: request == Open.EventStreamOverHttp2);
        using IDisposable open = await OpenAsync(site, request);
        await Wait.ForAsync(site.Serves.Task, $"the start of {request}");
        using CancellationTokenSource stopped = new();
        Task reading = request == Open.DownloadThatIsReadSlowly
            ? ReadSlowlyAsync((HttpResponseMessage)open, stopped.Token)
            : Task.CompletedTask;

        await Wait.ForAsync(site.StopAsync(), $"the stop with {request}");

        Assert.That(site.HasSaved, $"{request}");
        Assert.That(site.Election.Leader, Is.Null, $"{request}");
        await stopped.CancelAsync();
        await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    // No client reads what it is sent, or answers a WebSocket's request to close.
    private static async Task<IDisposable> OpenAsync(Site site, Open request) => request switch
    {
        Open.EventStream or Open.EventStreamOverHttp2 => await GetAsync(site, "/events"),
        Open.WebSocket => await ConnectAsync(site, "/socket"),
        Open.HubOverWebSockets => await ConnectAsync(site, "/hub"),
        Open.HubOverServerSentEvents => await ConnectToHubAsync(site, "text/event-stream"),
        Open.HubOverLongPolling => await ConnectToHubAsync(site, "*/*"),
        Open.StaticFileThatIsNotRead => await GetAsync(site, "/large.bin"),
        Open.EndpointThatIgnoresItsToken => await GetAsync(site, "/deaf"),
        _ => await GetAsync(site, "/download"),
    };

    private static async Task<HttpResponseMessage> GetAsync(Site site, string path)
    {
        HttpResponseMessage response =
            await site.Client.GetAsync(new Uri(path, UriKind.Relative), HttpCompletionOption.ResponseHeadersRead);
        return response.EnsureSuccessStatusCode();
    }

    private static async Task<ClientWebSocket> ConnectAsync(Site site, string path)
    {
        ClientWebSocket socket = new();
        Uri address = new UriBuilder(site.Client.BaseAddress!) { Scheme = "ws", Path = path }.Uri;
        await socket.ConnectAsync(address, site.Client, CancellationToken.None);
        await socket.SendAsync(
            Encoding.UTF8.GetBytes(Handshake), WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
        return socket;
    }

    // With long polling, the first GET returns at once, and the second one has the hub's messages.
    private static async Task<HttpResponseMessage> ConnectToHubAsync(Site site, string accept)
    {
        using HttpResponseMessage offer =
            await site.Client.PostAsync(new Uri("/hub/negotiate", UriKind.Relative), null);
        string path = $"/hub?id={JsonNode.Parse(await offer.Content.ReadAsStringAsync())!["connectionId"]}";
        site.Client.DefaultRequestHeaders.Accept.ParseAdd(accept);
        HttpResponseMessage first = await GetAsync(site, path);
        using StringContent handshake = new(Handshake);
        using HttpResponseMessage sent = await site.Client.PostAsync(new Uri(path, UriKind.Relative), handshake);
        sent.EnsureSuccessStatusCode();
        return first.Content.Headers.ContentLength == 0 ? await GetAsync(site, path) : first;
    }

    private static async Task ReadSlowlyAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        Stream body = await response.Content.ReadAsStreamAsync(cancellationToken);
        byte[] buffer = new byte[16 << 10];
        while (await body.ReadAsync(buffer, cancellationToken) > 0)
        {
            _ = await Wait.BeforeAskingAgainAsync();
        }
    }

    // A web application that leads, and a client of it.
    private sealed class Site : IAsyncDisposable
    {
        private readonly string _folder = Directory.CreateTempSubdirectory("quorum-web-").FullName;
        private readonly TaskCompletionSource _leads = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Site(bool isHttp2, bool hasPatientServer)
        {
            using (FileStream sparse = File.Create(LargeFile))
            {
                sparse.SetLength(1L << 32);
            }

            App = Build(isHttp2, hasPatientServer);
            WebPages.LimitTheStop(App);
            Map(App);
        }

        public FakeLeaderElection Election { get; } = new();

        public WebApplication App { get; }

        public HttpClient Client { get; } = new() { Timeout = Wait.Bound };

        public TaskCompletionSource Serves { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource MayReturn { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool HasSaved { get; private set; }

        private string LargeFile => Path.Combine(_folder, "large.bin");

        public static async Task<Site> StartAsync(bool isHttp2 = false, bool hasPatientServer = false)
        {
            Site site = new(isHttp2, hasPatientServer);
            await site.App.StartAsync();
            site.Client.BaseAddress = new Uri(site.App.Urls.First());
            site.Client.DefaultRequestVersion = isHttp2 ? HttpVersion.Version20 : HttpVersion.Version11;
            site.Client.DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact;
            site.Election.Lead();
            await Wait.ForAsync(site._leads.Task);
            return site;
        }

        // As SIGTERM does. SignalR blocks that thread while it closes its connections.
        public async Task StopAsync() =>
            await Task.WhenAll(App.WaitForShutdownAsync(), OwnThread.Run(App.Lifetime.StopApplication));

        public async ValueTask DisposeAsync()
        {
            _ = MayReturn.TrySetResult();
            Client.Dispose();
            await App.DisposeAsync();
            await Election.DisposeAsync();
            Directory.Delete(_folder, recursive: true);
        }

        public async Task WorkAsync(CancellationToken lost)
        {
            _leads.SetResult();
            await Task.Delay(Timeout.Infinite, lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Yield();
            HasSaved = true;
        }

        private WebApplication Build(bool isHttp2, bool hasPatientServer)
        {
            WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new() { WebRootPath = _folder });
            builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(
                IPAddress.Loopback, 0, port => port.Protocols = isHttp2 ? HttpProtocols.Http2 : HttpProtocols.Http1));
            builder.Services.Configure<HostOptions>(static host => host.ShutdownTimeout = Timeout.InfiniteTimeSpan);
            builder.Services.AddSingleton(this).AddHostedService<Job>().AddSignalR(static hubs =>
            {
                hubs.HandshakeTimeout = Wait.Bound;
                hubs.ClientTimeoutInterval = TimeSpan.FromHours(1);
            });
            if (hasPatientServer)
            {
                Type kestrel = builder.Services.Last(static each => each.ServiceType == typeof(IServer))
                    .ImplementationType!;
                builder.Services.AddSingleton(kestrel).AddSingleton<IServer>(
                    services => new PatientServer((IServer)services.GetRequiredService(kestrel)));
            }

            return builder.Build();
        }

        private void Map(WebApplication app)
        {
            app.UseWebSockets();
            app.UseStaticFiles(new StaticFileOptions { OnPrepareResponse = _ => Serves.SetResult() });
            app.MapHub<FloodingHub>("/hub");
            app.MapGet("/events", (CancellationToken aborted) => TypedResults.ServerSentEvents(EventsAsync(aborted)));
            app.MapGet("/download", () =>
            {
                Serves.SetResult();
                return Results.Stream(File.OpenRead(LargeFile));
            });
            app.MapGet("/socket", async (HttpContext context) =>
            {
                using WebSocket socket = await context.WebSockets.AcceptWebSocketAsync();
                Serves.SetResult();
                await Task.Delay(Timeout.Infinite, context.RequestAborted);
            });
            app.MapGet("/deaf", async (HttpResponse response) =>
            {
                await response.WriteAsync("first line", CancellationToken.None);
                Serves.SetResult();
                await MayReturn.Task;
            });
            app.MapGet("/write", async () =>
            {
                Leadership term = Election.Current!;
                Serves.SetResult();
                await MayReturn.Task;
                return term.Lost.IsCancellationRequested ? "cancelled" : "written as the leader";
            });
        }

        private async IAsyncEnumerable<string> EventsAsync([EnumeratorCancellation] CancellationToken aborted)
        {
            yield return "first event";
            Serves.SetResult();
            await Task.Delay(Timeout.Infinite, aborted);
        }
    }

    private sealed class Job(Site site) : LeaderBackgroundService(site.Election, new() { Grace = Wait.Bound })
    {
        protected override Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost) =>
            site.WorkAsync(lost);
    }

    // It sends more than the buffers hold, so its connection cannot close cleanly.
    private sealed class FloodingHub(Site site) : Hub
    {
        public override async Task OnConnectedAsync()
        {
            Task sending = Clients.Caller.SendAsync("news", new string('x', 8 << 20));
            site.Serves.SetResult();
            await sending;
        }
    }

    // Kestrel, which never aborts a request, because the page's 5 s can be too short on a busy machine.
    private sealed class PatientServer(IServer kestrel) : IServer
    {
        public ConcurrentQueue<Task> Stops { get; } = [];

        public IFeatureCollection Features => kestrel.Features;

        public Task StartAsync<TContext>(IHttpApplication<TContext> application, CancellationToken cancellationToken)
            where TContext : notnull => kestrel.StartAsync(application, cancellationToken);

        public Task StopAsync(CancellationToken cancellationToken)
        {
            Task stopping = kestrel.StopAsync(CancellationToken.None);
            Stops.Enqueue(stopping);
            return stopping;
        }

        public void Dispose() => kestrel.Dispose();
    }
}
