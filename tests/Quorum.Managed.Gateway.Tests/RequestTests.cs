using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Gateway.Tests;

/// <summary>Requests that change nothing. One gateway answers them all.</summary>
[Category(Lane.Quick)]
public sealed class RequestTests
{
    private static QuorumSimulator _simulator = null!;
    private static GatewayProcess _gateway = null!;

    [OneTimeSetUp]
    public static async Task StartAsync()
    {
        _simulator = QuorumSimulator.Start();
        // A busy machine must not look like a daemon that does not answer.
        _gateway = await GatewayProcess.StartAsync(
            "--endpoint", _simulator.Endpoint, "--assurance", "live", "--max-staleness", "10m");
        await _gateway.UntilAsync("quorate");
    }

    [OneTimeTearDown]
    public static async Task StopAsync()
    {
        if (_gateway is not null)
        {
            await _gateway.DisposeAsync();
        }

        await _simulator.DisposeAsync();
    }

    [TestCase("/readyz?x=1", 400, "The query can have")]
    [TestCase("/readyz?quorate=199", 400, "quorate must be")]
    [TestCase("/readyz?quorate=600", 400, "quorate must be")]
    [TestCase("/readyz?quorate=", 400, "quorate must be")]
    [TestCase("/readyz?quorate=200&quorate=201", 400, "quorate must be")]
    [TestCase("/readyz?unknown=2e2", 400, "unknown must be")]
    [TestCase("/readyz?leader=billing", 400, "does not follow the election 'billing': start it with --leader")]
    [TestCase("/readyz?leader=", 400, "does not follow the election ''")]
    [TestCase("/nothing", 404, "There is no such path")]
    [TestCase("/favicon.ico", 404, "There is no such path")]
    [TestCase("/a/b/c.txt", 404, "There is no such path")]
    [TestCase("/%2e%2e/%2e%2e/etc/passwd", 404, "There is no such path")]
    [TestCase("/livez", 200, "alive")]
    [TestCase("/", 200, "<!DOCTYPE html>")]
    [TestCase("/page.js", 200, "EventSource")]
    [TestCase("/page.css", 200, "prefers-color-scheme")]
    [TestCase("/metrics", 200, "# TYPE ha_cluster_corosync_quorate gauge")]
    [TestCase("/status", 200, "{\"state\":")]
    public async Task Each_path_has_its_code(string path, int code, string start)
    {
        GatewayAnswer answer = await _gateway.GetAsync(path);
        Assert.That(answer.Code, Is.EqualTo(code), answer.Body);
        Assert.That(answer.Body, Does.Contain(start));
        GatewayAnswer head = await _gateway.GetAsync(path, HttpMethod.Head);
        Assert.That(head, Is.EqualTo(answer with { Body = "" }));
    }

    [Test]
    public async Task Other_methods_are_refused_with_405()
    {
        foreach (string path in (string[])["/", "/readyz", "/livez", "/status", "/events", "/metrics"])
        {
            GatewayAnswer answer = await _gateway.GetAsync(path, HttpMethod.Post);
            Assert.That(answer.Code, Is.EqualTo(405), path);
            Assert.That(answer.Allow, Is.EqualTo("GET, HEAD"));
        }
    }

    // The checks of some load balancers know no version of HTTP, or no host.
    [TestCase("GET /livez\r\n", "200")]
    [TestCase("GET /readyz\r\n\r\n", "200")]
    [TestCase("GET /readyz?quorate=299\n", "299")]
    [TestCase("GET /nothing\r\n", "404")]
    [TestCase("GET /readyz HTTP/1.0\r\n\r\n", "200")]
    public async Task Request_of_an_old_checker_is_answered_and_the_connection_ends(string request, string code)
    {
        await using Stream stream = await _gateway.ConnectAsync();
        await stream.WriteAsync(Encoding.ASCII.GetBytes(request));
        using StreamReader reader = new(stream);
        Assert.That(await Wait.ForAsync(reader.ReadToEndAsync()), Does.StartWith("HTTP/1.1 " + code));
    }

    // As "nc -N" and some health checks do.
    [TestCase("GET /readyz HTTP/1.0\r\n\r\n", 50)]
    [TestCase("GET /metrics HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n", 10)]
    [TestCase("GET /readyz\r\n", 10)]
    public async Task Client_that_closes_its_sending_side_gets_its_answer(string request, int times)
    {
        for (int i = 0; i < times; i++)
        {
            await using NetworkStream stream = (NetworkStream)await _gateway.ConnectAsync();
            await stream.WriteAsync(Encoding.ASCII.GetBytes(request));
            stream.Socket.Shutdown(SocketShutdown.Send);
            using StreamReader reader = new(stream);
            Assert.That(await Wait.ForAsync(reader.ReadToEndAsync()), Does.StartWith("HTTP/1.1 200"));
        }
    }

    // {0} is the gateway's own port.
    [TestCase("page.example:{0}", "421")]
    [TestCase("PAGE.example.:{0}", "421")]
    [TestCase("localhost.page.example:{0}", "421")]
    [TestCase("127.0.0.1.page.example:{0}", "421")]
    [TestCase("a.8.b.d.0.1.0.0.2.ip6.arpa:{0}", "421")]
    [TestCase("xn--0.example:{0}", "421")]
    [TestCase("nas.home.arpa:{0}", "200")]
    [TestCase("localhost:{0}", "200")]
    [TestCase("localhost.:{0}", "200")]
    [TestCase("127.0.0.1:{0}", "200")]
    [TestCase("[::1]:{0}", "200")]
    [TestCase("node1:{0}", "200")]
    [TestCase("host.containers.internal:{0}", "200")]
    [TestCase("proxy.example", "200")]
    [TestCase("proxy.example:443", "200")]
    public async Task Name_of_a_web_page_is_refused_on_loopback(string host, string code)
    {
        await using Stream stream = await _gateway.ConnectAsync();
        string named = string.Format(CultureInfo.InvariantCulture, host, new Uri(_gateway.Address).Port);
        await stream.WriteAsync(Encoding.ASCII.GetBytes($"GET /status HTTP/1.1\r\nHost: {named}\r\n\r\n"));
        using StreamReader reader = new(stream);
        Assert.That(await Wait.ForAsync(reader.ReadLineAsync()), Does.StartWith("HTTP/1.1 " + code));
    }

    [Test]
    public async Task Longest_request_is_answered()
    {
        string line = "GET /livez?".PadRight(4096 - " HTTP/1.1\r\n".Length, 'a') + " HTTP/1.1\r\n";
        string headers = "Host: x\r\nX-Long: ".PadRight((16 * 1024) - "\r\n".Length, 'a') + "\r\n";
        await using Stream stream = await _gateway.ConnectAsync();
        using StreamReader reader = new(stream);

        // Together, these are more than a connection may hold.
        await stream.WriteAsync(Encoding.ASCII.GetBytes(
            string.Concat(Enumerable.Repeat(line + headers + "\r\n", 3)) + "GET /livez HTTP/1.0\r\n\r\n"));
        Assert.That((await Wait.ForAsync(reader.ReadToEndAsync())).Split("HTTP/1.1 200"), Has.Length.EqualTo(5));
    }

    [TestCase("GET /{0} HTTP/1.1\r\nHost: x\r\n\r\n", "414")]
    [TestCase("GET /livez HTTP/1.1\r\nHost: x\r\nX-Long: {0}{0}{0}{0}\r\n\r\n", "431")]
    [TestCase("no http at all\r\n\r\n", "400")]
    [TestCase("GET /livez HTTP/1.1\r\n\r\n", "400")]
    public async Task Request_that_is_too_long_or_none_is_refused(string request, string code)
    {
        await using Stream stream = await _gateway.ConnectAsync();
        string text = string.Format(CultureInfo.InvariantCulture, request, new string('a', 5000));
        await stream.WriteAsync(Encoding.ASCII.GetBytes(text));
        using StreamReader reader = new(stream);
        Assert.That(await Wait.ForAsync(reader.ReadLineAsync()), Does.StartWith("HTTP/1.1 " + code));
        Assert.That((await _gateway.GetAsync("/livez")).Code, Is.EqualTo(200));
    }
}
