using Quartz;
using Quorum.Managed;
using Quorum.Managed.Hosting;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
builder.Services.AddSystemd();
builder.Services.AddQuartz(); // No jobs here, and no AddQuartzHostedService: those would run on every node.
builder.Services.AddLeaderElection("billing");
builder.Services.AddHostedService<Scheduler>();
await builder.Build().RunAsync();

internal sealed class Scheduler(ILeaderElection election, ISchedulerRuntime quartz) : LeaderBackgroundService(election)
{
    protected override async Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost)
    {
        try
        {
            await quartz.Add("leader", AddJobs, cancellationToken: lost);
            await Task.Delay(Timeout.Infinite, lost); // Throws when the term ends.
        }
        finally
        {
            // Do not pass "lost": it is already cancelled, and this call must wait for the jobs.
            await quartz.Remove("leader", waitForJobsToComplete: true, CancellationToken.None);
        }
    }

    private static void AddJobs(IQuartzBuilder jobs)
    {
        // Without this line, Quartz does not cancel a running job.
        jobs.ConfigureScheduler(options => options.ShutdownJobInterruption = ShutdownJobInterruption.Always);
        jobs.ScheduleJob<Report>(trigger => trigger.WithCronSchedule("0/10 * * * * ?"));
    }
}

[DisallowConcurrentExecution]
internal sealed class Report : IJob
{
    public async ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken) =>
        await Work.RunAsync("Report", cancellationToken);
}
