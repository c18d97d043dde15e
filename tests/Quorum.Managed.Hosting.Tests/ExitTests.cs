using System.Diagnostics;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

// What ends a process, and what does not keep it from ending.
public sealed class ExitTests
{
    public const string Argument = "--exit";

    // A thread's stack is larger than the addresses that the scene "no threads" leaves free.
    private const long Stack = 512L << 20;

    [TestCase("a handler throws", 1)]
    [TestCase("a handler sets the exit code", 1)]
    [TestCase("no threads", 1)]
    [TestCase("a monitor runs", 0)]
    [TestCase("a callback blocks", 0)]
    public async Task Process_ends_with_the_right_code(string scene, int code)
    {
        await using NodeProcess program = NodeProcess.Start(
            ["dotnet", typeof(HungHost).Assembly.Location, Argument, scene],
            [new("DOTNET_Thread_DefaultStackSize", $"0x{Stack:x}")]);
        CommandResult end = await program.WaitAsync(Wait.Bound);
        Assert.That(end.ExitCode, Is.EqualTo(code), end.Error);
    }

    // The program's side.
    internal static void Play(string scene)
    {
        switch (scene)
        {
            case "a monitor runs":
                new QuorumMonitor(new() { Connection = new() { Endpoint = QuorumEndpoint.Path("/nonexistent") } })
                    .Start();
                return;
            case "a callback blocks":
                CancellationTokenSource lost = new();
                _ = lost.Token.Register(Block);
                LossThreads.CancelOnOwnThread(lost, null);
                return;
            case "a handler throws":
                AppDomain.CurrentDomain.ProcessExit += static (_, _) => throw new IOException("The disk is full.");
                break;
            case "a handler sets the exit code":
                AppDomain.CurrentDomain.ProcessExit += static (_, _) => Environment.ExitCode = 0;
                break;
            default:
                UseUpThreads();
                break;
        }

        FailureExit.Force("The work hangs.");
        Block();
    }

    private static void Block() => new TaskCompletionSource().Task.Wait();

    // A limit of processes does not hold for root.
    private static void UseUpThreads()
    {
        using Process self = Process.GetCurrentProcess();
        long addresses = self.VirtualMemorySize64 + (Stack / 2);
        using Process limit = Process.Start("prlimit", [$"--pid={self.Id}", $"--as={addresses}"]);
        limit.WaitForExit();
        Assert.Throws<OutOfMemoryException>(static () => new Thread(Block).Start());
    }
}
