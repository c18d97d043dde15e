using System.IO.Pipelines;
using Quorum.Managed.Gateway;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

/// <summary>
/// The keeper of the gateway's state file, on a clock that only the test moves. The test plays the gateway. It is in
/// this project because Gateway.Tests sees the gateway only as a process.
/// </summary>
public sealed class StateKeeperTests
{
    // The hour passes at once, as it does for a machine that is suspended.
    [Test]
    public async Task File_says_not_from_the_moment_at_which_the_lease_ends_or_the_gateway_is_gone([Values] bool isGone)
    {
        TimeSpan lease = TimeSpan.FromHours(1);
        SuspendableTimeProvider time = new();
        string file = Path.GetTempFileName();
        Pipe pipe = new();
        using StreamReader input = new(pipe.Reader.AsStream());
        using StateKeeper keeper = new(file, StateFormat.Keepalived, time);
        Task keeping = OwnThread.Run(() => keeper.Run(input, TextWriter.Null));
        StreamWriter gateway = new(pipe.Writer.AsStream()) { AutoFlush = true };
        try
        {
            StateFileContent yes =
                StateFileContent.Quorate(StateFormat.Keepalived, time.Now() + lease, DateTime.UtcNow, null);
            await gateway.WriteLineAsync(yes.ToLine());
            await Wait.UntilAsync(() => File.ReadAllText(file) == "0\n", "the yes");
            if (isGone)
            {
                await gateway.DisposeAsync();
            }
            else
            {
                time.Jump(lease);
            }

            await Wait.UntilAsync(() => File.ReadAllText(file) == "1\n", "the no");
        }
        finally
        {
            await gateway.DisposeAsync();
            await Wait.ForAsync(keeping);
            File.Delete(file);
        }
    }
}
