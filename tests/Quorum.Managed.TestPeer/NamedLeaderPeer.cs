using System.Globalization;

namespace Quorum.Managed.TestPeer;

/// <summary>
/// Writes a line every 20 ms while it leads: the time in milliseconds, the node, the fencing token. Who reads the
/// lines of several nodes sees whether two led at once.
/// </summary>
internal static class NamedLeaderPeer
{
    /// <summary>
    /// Runs until it is killed. A file with a number of seconds makes its work go on for so long when it must end.
    /// </summary>
    public static async Task<int> RunAsync(string name, string slowness)
    {
        await using LeaderElection election = new(
            name,
            new()
            {
                Source = LeaderSource.Pacemaker,
                Value = Environment.MachineName,
                UnobservedError = e => Say($"error {e}"),
            });
        election.Changed += (_, leader) => Say($"leader {leader?.NodeName ?? "-"} {leader?.Value}");
        await election.RunWhileLeaderAsync(
            async (term, lost) =>
            {
                Say($"leads {term.FencingToken}");

                // A thread that does not look at the token, as work does that is in the middle of something.
                using ManualResetEventSlim ended = new();
                Thread writer = new(() => Write(term.FencingToken, ended));
                writer.Start();
                await Task.Delay(Timeout.Infinite, lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                Say($"lost {term.FencingToken}");
                if (File.Exists(slowness))
                {
                    string seconds = await File.ReadAllTextAsync(slowness, CancellationToken.None);
                    TimeSpan more = TimeSpan.FromSeconds(double.Parse(seconds, CultureInfo.InvariantCulture));
                    using PeriodicTimer slow = new(more);
                    _ = await slow.WaitForNextTickAsync(CancellationToken.None);
                }

                ended.Set();
                writer.Join();
                Say($"ended {term.FencingToken}");
            },
            // The resource agent has the grace here.
            new() { Grace = TimeSpan.FromHours(1) });
        return 0;
    }

    private static long Now => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    private static void Say(string text) => Console.Error.WriteLine($"{Now} {Environment.MachineName} {text}");

    // One call of write(2) a line. The file is opened for appending, so no line is lost.
    private static void Write(ulong token, ManualResetEventSlim ended)
    {
        do
        {
            Console.Out.WriteLine($"{Now} {Environment.MachineName} {token}");
        }
        while (!ended.Wait(TimeSpan.FromMilliseconds(20)));
    }
}
