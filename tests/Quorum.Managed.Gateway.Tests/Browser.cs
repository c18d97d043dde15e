using System.Net.Http.Json;
using System.Net.WebSockets;
using System.Text.Json;
using System.Text.RegularExpressions;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Gateway.Tests;

/// <summary>A Chromium without a window, with one page, which is asked by the DevTools protocol.</summary>
internal sealed partial class Browser : IAsyncDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly NodeProcess _process;
    private readonly ClientWebSocket _socket = new();
    private int _number;

    private Browser(NodeProcess process) => _process = process;

    public static void Require() => Requirement.Check(
        Corosync.IsInstalled("chromium") ? null : "chromium is not installed", Assert.Ignore, Assert.Fail);

    public static async Task<Browser> OpenAsync(string address, string folder)
    {
        NodeProcess process = NodeProcess.Start(
            [
                "chromium", "--headless", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage",
                "--hide-scrollbars", "--no-first-run", "--disable-background-networking",
                "--user-data-dir=" + folder, "--remote-debugging-port=0", address,
            ]);
        Browser browser = new(process);
        try
        {
            await Wait.UntilAsync(
                () => ListeningLine().IsMatch(process.Error) || process.HasExited, "the browser", Wait.Bound);
            string host = ListeningLine().Match(process.Error).Groups["host"].Value;
            using HttpClient client = new();
            JsonElement pages = await client.GetFromJsonAsync<JsonElement>(new Uri($"http://{host}/json"));
            string page = pages.EnumerateArray()
                .First(static each => each.GetProperty("type").GetString() == "page")
                .GetProperty("webSocketDebuggerUrl").GetString()!;
            using CancellationTokenSource limit = new(Wait.Bound);
            await browser._socket.ConnectAsync(new Uri(page), limit.Token);
            return browser;
        }
        catch
        {
            await browser.DisposeAsync();
            throw;
        }
    }

    /// <summary>What a person reads.</summary>
    public async Task<string> ReadAsync() =>
        (await EvaluateAsync("document.title + '\\n' + (document.body?.innerText ?? '')")).GetString()!;

    public async Task<string> ReadUntilAsync(string text)
    {
        using CancellationTokenSource limit = new(Wait.Bound);
        using PeriodicTimer pause = new(Pause);
        while (true)
        {
            string read = await ReadAsync();
            if (read.Contains(text, StringComparison.Ordinal))
            {
                return read;
            }

            Assert.That(limit.IsCancellationRequested, Is.False, $"'{text}' is not in '{read}'");
            await pause.WaitForNextTickAsync();
        }
    }

    /// <summary>The value of an expression in JavaScript.</summary>
    public async Task<JsonElement> EvaluateAsync(string expression)
    {
        JsonElement answer = await CallAsync("Runtime.evaluate", new { expression });
        return answer.GetProperty("result").GetProperty("value");
    }

    /// <summary>Returns when a condition in JavaScript holds.</summary>
    public async Task UntilAsync(string condition)
    {
        using CancellationTokenSource limit = new(Wait.Bound);
        using PeriodicTimer pause = new(Pause);
        while (!(await EvaluateAsync(condition)).GetBoolean())
        {
            Assert.That(limit.IsCancellationRequested, Is.False, $"{condition} is false in '{await ReadAsync()}'");
            await pause.WaitForNextTickAsync();
        }
    }

    /// <summary>Opens another tab in front of all others, and returns when its title has a text.</summary>
    public async Task OpenTabAsync(string url, string title)
    {
        JsonElement targetId = (await CallAsync("Target.createTarget", new { url })).GetProperty("targetId");
        using CancellationTokenSource limit = new(Wait.Bound);
        using PeriodicTimer pause = new(Pause);
        while (!(await CallAsync("Target.getTargetInfo", new { targetId }))
            .GetProperty("targetInfo").GetProperty("title").GetString()!.Contains(title, StringComparison.Ordinal))
        {
            Assert.That(limit.IsCancellationRequested, Is.False, $"the new tab's title does not have '{title}'");
            await pause.WaitForNextTickAsync();
        }
    }

    /// <summary>Returns to the first tab.</summary>
    public Task BringToFrontAsync() => CallAsync("Page.bringToFront", new { });

    /// <summary>Takes a picture of a scheme, light or dark, at a width. Makes its folder.</summary>
    public async Task PhotographAsync(string path, string scheme, int width)
    {
        await CallAsync(
            "Emulation.setEmulatedMedia",
            new { features = new[] { new { name = "prefers-color-scheme", value = scheme } } });
        await CallAsync(
            "Emulation.setDeviceMetricsOverride",
            new { width, height = 900, deviceScaleFactor = 1, mobile = width < 500 });
        JsonElement picture = await CallAsync("Page.captureScreenshot", new { format = "png" });
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        await File.WriteAllBytesAsync(path, picture.GetProperty("data").GetBytesFromBase64());
    }

    /// <summary>
    /// Returns when nothing is wider than the window, so that nobody has to scroll sideways. A page's own scripts may
    /// arrange it after its text is there.
    /// </summary>
    public async Task FitsAsync(string page)
    {
        using CancellationTokenSource limit = new(Wait.Bound);
        using PeriodicTimer pause = new(Pause);
        const string wider = "document.documentElement.scrollWidth > document.documentElement.clientWidth";
        while ((await EvaluateAsync(wider)).GetBoolean())
        {
            Assert.That(limit.IsCancellationRequested, Is.False, $"{page} is wider than the window");
            await pause.WaitForNextTickAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        _socket.Dispose();
        _process.Signal(NodeProcess.Terminate);
        try
        {
            await _process.WaitAsync(TimeSpan.FromSeconds(5));
        }
        catch (TimeoutException)
        {
            // The disposal kills it.
        }

        await _process.DisposeAsync();
    }

    private async Task<JsonElement> CallAsync(string method, object parameters)
    {
        using CancellationTokenSource limit = new(Wait.Bound);
        int id = ++_number;
        await _socket.SendAsync(
            JsonSerializer.SerializeToUtf8Bytes(new { id, method, @params = parameters }),
            WebSocketMessageType.Text,
            endOfMessage: true,
            limit.Token);
        byte[] buffer = new byte[64 * 1024];
        while (true)
        {
            using MemoryStream message = new();
            ValueWebSocketReceiveResult part;
            do
            {
                part = await _socket.ReceiveAsync(buffer.AsMemory(), limit.Token);
                message.Write(buffer, 0, part.Count);
            }
            while (!part.EndOfMessage);

            JsonElement json = JsonDocument.Parse(message.ToArray()).RootElement;
            if (json.TryGetProperty("id", out JsonElement answered) && answered.GetInt32() == id)
            {
                return json.GetProperty("result");
            }
        }
    }

    [GeneratedRegex("DevTools listening on ws://(?<host>[^/]+)/", RegexOptions.ExplicitCapture)]
    private static partial Regex ListeningLine();
}
