using System.Globalization;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>A process in a node that asks a monitor all the time, and that can be made to stand still.</summary>
internal sealed class WakeUpAsker : IAsyncDisposable
{
    private const int Continue = 18;
    private const int Stop = 19;

    private readonly NodeProcess _process;
    private readonly bool _starves;

    private WakeUpAsker(NodeProcess process, bool starves)
    {
        _process = process;
        _starves = starves;
    }

    /// <summary>Starts one that can be starved of its thread pool, or stopped; returns when it says yes.</summary>
    public static async Task<WakeUpAsker> StartAsync(CorosyncNode node, bool starves)
    {
        string program = Path.Combine(AppContext.BaseDirectory, "Quorum.Managed.TestPeer.dll");
        WakeUpAsker asker = new(node.Start("dotnet", program, "asker"), starves);
        using CancellationTokenSource limit = new(Wait.Bound);
        while ((await asker.TakeAsync()).Count == 0)
        {
            // It answers at once. The node is quorate, so the yes comes.
            Assert.That(limit.IsCancellationRequested, Is.False, "The asker does not say yes.");
            await Wait.BeforeAskingAgainAsync();
        }

        return asker;
    }

    public Task HoldAsync() => SetAsync(Stop, "starve");

    public Task ReleaseAsync() => SetAsync(Continue, "feed");

    /// <summary>Each yes since the last call, with the number of its ring.</summary>
    public async Task<IReadOnlyList<(long From, long To, ulong Ring)>> TakeAsync()
    {
        await _process.WriteLineAsync("report");
        List<(long From, long To, ulong Ring)> spans = [];
        while (await _process.ReadLineAsync(LeaseCluster.Bound) is { } line && line != ".")
        {
            string[] words = line.Split(' ');
            spans.Add((Number(words[0]), Number(words[1]), (ulong)Number(words[2])));
        }

        return spans;
    }

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private async Task SetAsync(int signal, string word)
    {
        if (_starves)
        {
            await _process.WriteLineAsync(word);
        }
        else
        {
            _process.Signal(signal);
        }
    }
}
