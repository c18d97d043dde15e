using System.Net;
using System.Security.Claims;
using System.Text.Encodings.Web;
using System.Text.Json;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Options;
using Quorum.Managed.AspNetCore;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>A hub whose client uses long polling. SignalR's own timeouts last an hour, so they end nothing.</summary>
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class LongPollingTests : IDisposable
{
    private const string UserHeader = "X-User";

    private static readonly TimeSpan Never = TimeSpan.FromHours(1);

    private readonly FakeQuorumMonitor _monitor = new();

    // Completes with the token of the hub's method, when that runs.
    private readonly TaskCompletionSource<CancellationToken> _working =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly FakeLogCollector _logs = new();

    private int _polls;

    // What an endpoint filter answers to the request that closes a connection. Null lets it pass.
    private IResult? _refusal;

    private IEnumerable<FakeLogRecord> NotClosed =>
        _logs.GetSnapshot().Where(static line => line.Id.Name == "NotClosed");

    public enum Access
    {
        Anonymous,
        Authorization,
        EndpointFilter,
    }

    public void Dispose() => _monitor.Dispose();

    [Test]
    public async Task Method_is_cancelled_if_a_poll_is_open_at_the_loss([Values] Access access)
    {
        await using WebApplication app = await StartAsync(access);
        using HttpClient client = ClientOf(app);
        Uri connection = await ConnectAsync(client);
        CancellationToken work = await StartWorkAsync(client, connection);
        Task<HttpResponseMessage> poll = client.GetAsync(connection);
        await Wait.UntilAsync(() => Volatile.Read(ref _polls) == 3, "the open poll");

        _monitor.SetInquorate();

        await Wait.UntilAsync(() => work.IsCancellationRequested, "the end of the method");
        using HttpResponseMessage response = await Wait.ForAsync(poll);
        Assert.That(response.StatusCode, Is.EqualTo(HttpStatusCode.ServiceUnavailable));
        Assert.That(NotClosed, Is.Empty);
    }

    [Test]
    public async Task Refused_close_is_logged([Values(200, 400, 403, 404)] int status, [Values] bool hasText)
    {
        _refusal = hasText ? Results.Text("no", statusCode: status) : Results.StatusCode(status);
        await using WebApplication app = await StartAsync(Access.Anonymous);
        using HttpClient client = ClientOf(app);
        _ = await ConnectAsync(client);

        _monitor.SetInquorate();

        await Wait.UntilAsync(() => NotClosed.Any(), "the warning");
        Assert.That(NotClosed.First().Exception?.Message, Does.Contain($"{status}"));
    }

    // The cut that ends quorum can also keep the client from polling again.
    [Test]
    public async Task Method_is_cancelled_by_a_short_loss_between_two_polls([Values] Access access)
    {
        await using WebApplication app = await StartAsync(access);
        using HttpClient client = ClientOf(app);
        CancellationToken work = await StartWorkAsync(client, await ConnectAsync(client));

        _monitor.SetInquorate();
        _monitor.SetQuorate();

        await Wait.UntilAsync(() => work.IsCancellationRequested, "the end of the method");
    }

    [Test]
    public async Task Connection_survives_its_polls_and_an_earlier_loss()
    {
        await using WebApplication app = await StartAsync(Access.Authorization);
        using HttpClient client = ClientOf(app);
        await ConnectAsync(client);
        _monitor.SetInquorate();
        _monitor.SetQuorate();

        // The loss may abort the socket of the last poll.
        using HttpClient later = ClientOf(app);
        await ExpectAnswersAsync(later, await ConnectAsync(later));
    }

    [Test]
    public async Task Connection_survives_a_loss_without_CancelOnLoss()
    {
        await using WebApplication app = await StartAsync(Access.Anonymous, new() { CancelOnLoss = false });
        using HttpClient client = ClientOf(app);
        Uri connection = await ConnectAsync(client);
        _monitor.SetInquorate();
        _monitor.SetQuorate();

        await ExpectAnswersAsync(client, connection);
    }

    // A poll of a connection that is still open would not end.
    [Test]
    public async Task Connection_of_Blazor_is_closed_by_a_short_loss()
    {
        _monitor.SetQuorate();
        await using WebApplication app = await WebServer.StartAsync(
            _monitor,
            static app => app.MapRazorComponents<Page>().AddInteractiveServerRenderMode().RequireQuorum(),
            static services =>
            {
                services.AddRazorComponents().AddInteractiveServerComponents()
                    .AddHubOptions(static hub => hub.HandshakeTimeout = Never);
                services.Configure<ConnectionOptions>(static connections => connections.DisconnectTimeout = Never);
            });
        using HttpClient client = ClientOf(app);
        Uri connection = await NegotiateAsync(client, "/_blazor");

        _monitor.SetInquorate();
        _monitor.SetQuorate();

        // The loss may abort the socket of the last poll.
        using HttpClient later = ClientOf(app);
        using HttpResponseMessage poll = await later.GetAsync(connection);
        Assert.That(poll.StatusCode, Is.AnyOf(HttpStatusCode.NoContent, HttpStatusCode.NotFound));
    }

    private static HttpClient ClientOf(WebApplication app)
    {
        HttpClient client = WebServer.ClientOf(app);
        client.Timeout = Wait.Bound;
        client.DefaultRequestHeaders.Add(UserHeader, "alice");
        return client;
    }

    // The first poll returns at once.
    private static async Task<Uri> NegotiateAsync(HttpClient client, string hub)
    {
        using HttpResponseMessage offer =
            await client.PostAsync(new Uri($"{hub}/negotiate?negotiateVersion=1", UriKind.Relative), null);
        JsonElement id = JsonElement.Parse(await offer.Content.ReadAsStringAsync()).GetProperty("connectionToken");
        Uri connection = new($"{hub}?id={id}", UriKind.Relative);
        await client.GetStringAsync(connection);
        return connection;
    }

    // The second poll has the answer to the handshake.
    private static async Task<Uri> ConnectAsync(HttpClient client)
    {
        Uri connection = await NegotiateAsync(client, "/hub");
        await SendAsync(client, connection, """{"protocol":"json","version":1}""");
        await client.GetStringAsync(connection);
        return connection;
    }

    private static async Task SendAsync(HttpClient client, Uri connection, string message)
    {
        using StringContent content = new(message + '\u001e');
        using HttpResponseMessage response = await client.PostAsync(connection, content);
        response.EnsureSuccessStatusCode();
    }

    private static async Task ExpectAnswersAsync(HttpClient client, Uri connection)
    {
        for (int call = 0; call < 3; call++)
        {
            await SendAsync(client, connection, """{"type":1,"invocationId":"1","target":"Echo","arguments":[7]}""");
            Assert.That(await client.GetStringAsync(connection), Does.Contain("\"result\":7"));
        }
    }

    private async Task<CancellationToken> StartWorkAsync(HttpClient client, Uri connection)
    {
        await SendAsync(client, connection, """{"type":1,"target":"WorkAsync","arguments":[]}""");
        return await Wait.ForAsync(_working.Task);
    }

    private Task<WebApplication> StartAsync(Access access, RequireQuorumOptions? options = null)
    {
        _monitor.SetQuorate();
        return WebServer.StartAsync(_monitor, Map, services =>
        {
            services.AddSingleton(_working).AddAuthorization();
            services.AddSingleton<ILoggerProvider>(new FakeLoggerProvider(_logs));
            services.AddAuthentication(UserHeader)
                .AddScheme<AuthenticationSchemeOptions, HeaderLogin>(UserHeader, null);
            services.AddSignalR(static hubs =>
                hubs.ClientTimeoutInterval = hubs.HandshakeTimeout = hubs.KeepAliveInterval = Never);
            services.Configure<ConnectionOptions>(static connections => connections.DisconnectTimeout = Never);
        });

        void Map(WebApplication app)
        {
            HubEndpointConventionBuilder hub = app
                .MapHub<WorkHub>("/hub", static connections => connections.LongPolling.PollTimeout = Never)
                .RequireQuorum(options);
            if (access == Access.Authorization)
            {
                hub.RequireAuthorization();
            }

            hub.AddEndpointFilter((call, next) =>
            {
                HttpContext context = call.HttpContext;
                if (access == Access.EndpointFilter
                    && !(context.Request.Headers.ContainsKey(UserHeader) && context.User.Claims.Any()))
                {
                    return ValueTask.FromResult<object?>(Results.Unauthorized());
                }

                if (_refusal is not null && HttpMethods.IsDelete(context.Request.Method))
                {
                    return ValueTask.FromResult<object?>(_refusal);
                }

                Interlocked.Add(ref _polls, HttpMethods.IsGet(context.Request.Method) ? 1 : 0);
                return next(call);
            });
        }
    }

    private sealed class Page : ComponentBase;

    private sealed class WorkHub(TaskCompletionSource<CancellationToken> working) : Hub
    {
        public int Echo(int number) => Context.ConnectionAborted.IsCancellationRequested ? 0 : number;

        public Task WorkAsync()
        {
            working.SetResult(Context.ConnectionAborted);
            return Task.Delay(Timeout.Infinite, Context.ConnectionAborted);
        }
    }

    private sealed class HeaderLogin(
        IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory logger, UrlEncoder encoder)
        : AuthenticationHandler<AuthenticationSchemeOptions>(options, logger, encoder)
    {
        protected override Task<AuthenticateResult> HandleAuthenticateAsync()
        {
            ClaimsIdentity user = new([new Claim(ClaimTypes.NameIdentifier, Request.Headers[UserHeader]!)], UserHeader);
            return Task.FromResult(
                AuthenticateResult.Success(new AuthenticationTicket(new ClaimsPrincipal(user), UserHeader)));
        }
    }
}
