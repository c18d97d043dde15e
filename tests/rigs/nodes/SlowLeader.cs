// The program of program.py as a .NET service. images.py builds it in place of the program of samples/Leader.
using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorum.Managed;
using Quorum.Managed.Hosting;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
builder.Services.AddLeaderElection("billing");
builder.Services.AddHostedService<SlowLeader>();
await builder.Build().RunAsync();

internal sealed class SlowLeader(ILeaderElection election) : LeaderBackgroundService(election)
{
    private const string Folder = "/dev/shm/shared";

    protected override async Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost)
    {
        using FileStream? alone = TryLock();
        await SayAsync(alone is null ? "overlap" : "started");
        await Task.Delay(Timeout.Infinite, lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await SayAsync("stopping");
        await RunAsync($"sleep $(<{Folder}/stop-time)");
        await SayAsync("finished");

        // Unlike .NET, the shell appends in one step.
        Task SayAsync(string what) =>
            RunAsync($"echo $EPOCHREALTIME ${{HOSTNAME#node}} {what} {term.FencingToken} >>{Folder}/billing.log");
    }

    private static FileStream? TryLock()
    {
        try
        {
            return File.Open($"{Folder}/billing.log", FileMode.Open, FileAccess.Read, FileShare.None);
        }
        catch (IOException)
        {
            return null;
        }
    }

    private static async Task RunAsync(string script)
    {
        using Process shell = Process.Start("bash", ["-c", script]);
        await shell.WaitForExitAsync();
    }
}
