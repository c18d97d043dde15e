using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Quorum.Managed.Testing;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>The ways in which work can hang, and can keep its process alive.</summary>
public enum Hang
{
    BlocksItsThread,
    CatchesEveryException,
    IgnoresTheToken,
    BlocksBeforeItsFirstAwait,
    BlocksInACallback,
    BlocksThePool,
    BlocksInDispose,
    HasAForegroundThread,
    BlocksAnotherService,
    BlocksAHandlerOfTheExit,
}

/// <summary>
/// This assembly as a program, for <see cref="HungWorkTests"/>: a host whose work hangs. The arguments are the
/// endpoint, the <see cref="Hang"/>, "Quorate" or a <see cref="LeaderSource"/>, the election's name, and settings as
/// KEY=VALUE. A line "stop" or "dispose" ends the host.
/// </summary>
internal static class HungHost
{
    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(300);

    // Longer than the grace, the default ExitDelay and the time for handlers of the exit together.
    private static readonly TimeSpan Slow = TimeSpan.FromSeconds(3);
    private static readonly ManualResetEventSlim Never = new();
    private static Hang _hang;
    private static ConfigurationManager _settings = null!;

    // As in many templates, the number replaces Environment.ExitCode.
    public static async Task<int> Main(string[] args)
    {
        if (args is [DelayedExitTests.Argument, var state])
        {
            DelayedExitTests.Join(state);
            return 0;
        }

        if (args is [ExitTests.Argument, var scene])
        {
            ExitTests.Play(scene);
            return 0;
        }

        if (args is [ExitDelayTests.Argument, var ending, .. var rest])
        {
            await ExitDelayTests.PlayAsync(ending, returns: rest is ["returns"]);
            return 0;
        }

        if (args is [ExitWithoutHostTests.Argument])
        {
            ExitWithoutHostTests.BeginExit();
            return 0;
        }

        if (args is [ExitWithoutHostTests.Argument, var kind, var story])
        {
            await ExitWithoutHostTests.PlayAsync(kind, story);
            return 0;
        }

        if (args is [ExitReasonTests.Argument])
        {
            await ExitReasonTests.PlayAsync();
            return 0;
        }

        if (args is [BusyProgram.Argument, var endpoint, var guard, var name, var hasHost])
        {
            BusyProgram.Run(endpoint, Enum.Parse<Guard>(guard), name, bool.Parse(hasHost));
            return 0;
        }

        await RunAsync(args);
        return 0;
    }

    private static async Task RunAsync(string[] args)
    {
        _hang = Enum.Parse<Hang>(args[1]);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddCommandLine(["Endpoint=" + args[0], .. args[4..]]);
        _settings = builder.Configuration;
        builder.Logging.AddSimpleConsole().AddConsole(static log => log.LogToStandardErrorThreshold = LogLevel.Trace);
        builder.Services.AddHostedService<Other>();

        // For a part of the program that has nothing to do with the work.
        using FakeQuorumMonitor fake = new();
        await using QuorumSimulator? simulator = _settings["OwnSimulator"] is null ? null : QuorumSimulator.Start();
        if (_settings["OwnSimulator"] == "used")
        {
            builder.Configuration["Endpoint"] = simulator!.Endpoint;
        }

        if (Enum.TryParse(args[2], out LeaderSource source))
        {
            builder.Services.AddLeaderElection(args[3], _settings)
                .AddLeaderElection(args[3], settings => settings.Source = source);
            builder.Services.AddHostedService<Leader>();
        }
        else
        {
            if (_settings["Namesake"] is not null)
            {
                builder.Services.AddKeyedQuorumMonitor("namesake", static settings =>
                {
                    settings.Endpoint = "abstract:quorum-without-daemon";
                    settings.Name = "default";
                    settings.ExitDelay = TimeSpan.Zero;
                });
            }

            builder.Services.AddQuorumMonitor(_settings);
            builder.Services.AddHostedService<Quorate>();
        }

        using IHost host = builder.Build();
        await host.StartAsync();
        Task shutdown = host.WaitForShutdownAsync();
        Task<string?> line = Task.Factory.StartNew(
            Console.ReadLine, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        if (await Task.WhenAny(shutdown, line) == line)
        {
            if (await line == "dispose")
            {
                return;
            }

            host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        }

        // The host throws a failed service's exception here, which aborts the process unless Main catches it.
        await shutdown.ConfigureAwait(
            _settings["Catches"] is null ? ConfigureAwaitOptions.None : ConfigureAwaitOptions.SuppressThrowing);
        if (_settings["Lingers"] is not null)
        {
            _ = Never.Wait(Slow);
            Console.WriteLine("Main returns");
        }
    }

    private static async Task WorkAsync(CancellationToken lost)
    {
        TaskCompletionSource inCallback = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using CancellationTokenRegistration callback = lost.Register(() =>
        {
            inCallback.SetResult();
            BlockIf(Hang.BlocksInACallback);
        });
        if (_hang == Hang.BlocksAHandlerOfTheExit)
        {
            AppDomain.CurrentDomain.ProcessExit += static (_, _) => Block();
        }
        else if (_hang == Hang.HasAForegroundThread)
        {
            new Thread(Block) { IsBackground = false }.Start();
        }

        if (_settings["WritesAtExit"] is not null)
        {
            AppDomain.CurrentDomain.ProcessExit += static (_, _) => Console.Error.WriteLine("the end");
        }

        Console.WriteLine("works");
        if (_settings["Throws"] is not null)
        {
            throw new FormatException();
        }

        if (_hang == Hang.BlocksBeforeItsFirstAwait)
        {
            Block();
        }

        await Task.Yield();
        if (_settings["EndsSlowly"] is not null)
        {
            await Task.Delay(Timeout.Infinite, lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _ = Never.Wait(Slow, CancellationToken.None);
            Console.WriteLine("the batch is finished");
            return;
        }

        switch (_hang)
        {
            case Hang.BlocksItsThread:
                Block();
                break;
            case Hang.BlocksThePool:
                await Task.WhenAll(Enumerable.Range(0, 50).Select(static _ => Task.Run(Block, CancellationToken.None)));
                break;
            case Hang.BlocksInACallback:
                // The registration's Dispose waits for the callback, but only if that has begun.
                await inCallback.Task;
                break;
            case Hang.CatchesEveryException:
                while (true)
                {
                    await Task.Delay(Timeout.Infinite, lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    _ = Never.Wait(Grace, CancellationToken.None);
                }

            default:
                await Task.Delay(Timeout.Infinite, CancellationToken.None);
                break;
        }
    }

    private static void Block() => Never.Wait();

    private static void BlockIf(Hang hang)
    {
        if (_hang == hang)
        {
            Block();
        }
    }

    private sealed class Leader(ILeaderElection election) : LeaderBackgroundService(election, new() { Grace = Grace })
    {
        public override void Dispose()
        {
            base.Dispose();
            BlockIf(Hang.BlocksInDispose);
        }

        protected override Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost) => WorkAsync(lost);
    }

    private sealed class Quorate(IQuorumMonitor monitor) : QuorateBackgroundService(monitor, new() { Grace = Grace })
    {
        public override void Dispose()
        {
            base.Dispose();
            BlockIf(Hang.BlocksInDispose);
        }

        protected override Task ExecuteWhileQuorateAsync(CancellationToken quorumLost) => WorkAsync(quorumLost);
    }

    // It stops after the work's service, and may wait for a lock that the work holds.
    private sealed class Other : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken)
        {
            BlockIf(Hang.BlocksAnotherService);
            Console.WriteLine("the state is saved");
            return Task.CompletedTask;
        }
    }
}
