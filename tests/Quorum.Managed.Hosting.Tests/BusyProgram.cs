using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>What allows a program to act.</summary>
public enum Guard
{
    Live,
    Lease,
    Election,
    Pacemaker,

    // A live monitor whose yes does not expire, so that only corosync's word ends it.
    Patient,
}

/// <summary>
/// This assembly as a program, for <see cref="FullPoolTests"/>. Its thread pool and its work are blocked until the line
/// "stop". After the line "renew", it says when its monitor has confirmed a new ring several times.
/// </summary>
internal static class BusyProgram
{
    public const string Argument = "busy";

    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(300);
    private static readonly TaskCompletionSource Started = new();
    private static readonly TaskCompletionSource Ended = new();

    public static void Run(string endpoint, Guard guard, string name, bool hasHost)
    {
        using IHost host = Build(endpoint, guard, name);
        IServiceProvider services = host.Services;
        if (hasHost)
        {
            host.Start();
        }
        else
        {
            _ = ReportAsync(services.GetService<ILeaderElection>() is { } election
                ? election.RunWhileLeaderAsync(static (_, _) => WorkAsync(), new() { Grace = Grace })
                : services.GetRequiredService<IQuorumMonitor>()
                    .RunWhileQuorateAsync(static _ => WorkAsync(), OptionsOf(guard)));
        }

        Started.Task.Wait();

        // An election's first connections need the pool.
        ILeaderElection? connecting = hasHost ? null : services.GetService<ILeaderElection>();
        Wait.Until(() => guard != Guard.Pacemaker || connecting is not { Leader: null }, "the leader's notice");
        Task stopping;
        using (new BlockedPool())
        {
            Console.WriteLine("works");
            while (Console.ReadLine() is { } line and not "stop")
            {
                if (line == "resign")
                {
                    _ = services.GetRequiredService<ILeaderElection>().ResignAsync();
                    Quiet.For(3 * Grace);
                }
                else
                {
                    WaitForRenewals(services.GetRequiredService<IQuorumMonitor>());
                }
            }

            stopping = host.StopAsync();

            // Longer than the grace and ExitDelay.
            Quiet.For(TimeSpan.FromSeconds(2));
        }

        Ended.SetResult();
        stopping.Wait();
        Console.WriteLine("stopped");
    }

    private static IHost Build(string endpoint, Guard guard, string name)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddCommandLine(["Endpoint=" + endpoint, guard switch
        {
            Guard.Live => "Assurance=Live",
            Guard.Lease => "Assurance=Leased",
            Guard.Patient => "MaxStaleness=10m",
            Guard.Election => "LeaseDuration=1m",
            _ => "Source=Pacemaker",
        }]);

        // Then a silence of the simulator ends strict work only when the lease runs out.
        builder.Configuration.AddCommandLine(guard == Guard.Lease ? ["MaxStaleness=10m"] : []);
        builder.Services.Configure<HostOptions>(static options => options.ShutdownTimeout = Wait.Bound);
        _ = guard is Guard.Election or Guard.Pacemaker
            ? builder.Services.AddLeaderElection(name, builder.Configuration).AddHostedService<Leader>()
            : builder.Services.AddQuorumMonitor(builder.Configuration)
                .AddHostedService(services => new Quorate(services.GetRequiredService<IQuorumMonitor>(), guard));
        return builder.Build();
    }

    private static RunWhileQuorateOptions OptionsOf(Guard guard) =>
        new() { Grace = Grace, Strict = guard == Guard.Lease };

    private static Task WorkAsync()
    {
        Started.SetResult();
        return Ended.Task;
    }

    private static async Task ReportAsync(Task call)
    {
        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Console.Error.WriteLineAsync(call.Exception?.InnerException?.GetType().Name);
    }

    private static void WaitForRenewals(IQuorumMonitor monitor)
    {
        HashSet<long?> renewals = [];
        Wait.Until(
            () => monitor.Current is { IsQuorate: true, IsChanging: false, Members.Count: 2, FencingToken: > 0 } now
                && renewals.Add(now.LeaseEnd ?? now.LastConfirmed?.Ticks) && renewals.Count == 4,
            "the renewals");
        Console.WriteLine("renewed");
    }

    private sealed class Leader(ILeaderElection election) : LeaderBackgroundService(election, new() { Grace = Grace })
    {
        protected override Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost) => WorkAsync();
    }

    private sealed class Quorate(IQuorumMonitor monitor, Guard guard)
        : QuorateBackgroundService(monitor, OptionsOf(guard))
    {
        protected override Task ExecuteWhileQuorateAsync(CancellationToken quorumLost) => WorkAsync();
    }
}
