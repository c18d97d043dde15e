using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Gateway.Tests;

/// <summary>State files that somebody else removes or blocks.</summary>
public sealed class BlockedStateFileTests : SimulatedFixture
{
    private string File => Path.Combine(Folder, "state");

    [Test]
    public async Task Removed_file_comes_back_without_a_change()
    {
        Simulator.Cluster.Partition([1], [2, 3]);
        await using GatewayProcess gateway = await StartLiveAsync("--state-file", File);
        await gateway.UntilAsync("inquorate");
        await UntilItSaysNotAsync();
        for (int i = 0; i < 3; i++)
        {
            System.IO.File.Delete(File);
            await UntilItSaysNotAsync();
        }

        Assert.That(LinesAboutTheFile(gateway), Is.Empty);
    }

    // Nobody can write there, not even root.
    [Test]
    public async Task File_that_nobody_can_write_is_said_once()
    {
        Simulator.Cluster.Partition([1], [2, 3]);
        await using GatewayProcess gateway = await StartLiveAsync("--state-file", "/proc/version");
        await AssertOneLineAsync(gateway);
    }

    // A heartbeat comes after 5 s without a change. Each quarter of a second is an attempt.
    private static async Task AssertOneLineAsync(GatewayProcess gateway)
    {
        await gateway.UntilLoggedAsync("cannot be written");
        await Wait.ForAsync(gateway.EventsAsync(), static each => each.Name == "heartbeat", "a heartbeat");
        Assert.That(LinesAboutTheFile(gateway), Has.Length.EqualTo(1), gateway.Process.Error);
    }

    // The gateway replaces a keeper that a busy machine delays, and logs that whatever the file's condition is.
    private static string[] LinesAboutTheFile(GatewayProcess gateway) =>
    [
        .. gateway.Process.Error.Split('\n').Where(static line => line.Contains("state file", StringComparison.Ordinal)
            && !line.Contains("was killed or hangs. Another one is started", StringComparison.Ordinal)),
    ];

    private Task UntilItSaysNotAsync() => Wait.UntilAsync(
        () => System.IO.File.Exists(File) && System.IO.File.ReadAllText(File) == "1\n", "not");
}
