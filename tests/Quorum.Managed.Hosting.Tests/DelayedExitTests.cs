using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

// A process that ends while it joins a group could stay a member until corosync restarts.
public sealed class DelayedExitTests
{
    public const string Argument = "--delay-exit";

    [TestCase("joins", "given up\nended\n")]
    [TestCase("has joined", "")]
    public async Task Exit_waits_only_for_a_join_that_is_under_way(string state, string output)
    {
        await using NodeProcess program =
            NodeProcess.Start(["dotnet", typeof(HungHost).Assembly.Location, Argument, state]);
        CommandResult end = await program.WaitAsync(Wait.Bound);
        Assert.That((end.ExitCode, end.Output), Is.EqualTo((0, output)), end.Error);
    }

    // The program's side.
    internal static void Join(string state)
    {
        IDisposable delay = ThisProcess.DelayExit();
        _ = ThisProcess.Exiting.Register(() =>
        {
            Console.WriteLine("given up");
            _ = OwnThread.Run(() =>
            {
                Quiet.For(TimeSpan.FromMilliseconds(100));
                Console.WriteLine("ended");
                delay.Dispose();
            });
        });
        if (state == "has joined")
        {
            delay.Dispose();
        }
    }
}
