using Quartz;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
builder.Services.AddQuartz(quartz =>
{
    quartz.InterruptJobsOnShutdownWithWait = true; // SIGTERM cancels a running job.
    quartz.ScheduleJob<Report>(trigger => trigger.WithCronSchedule("0/10 * * * * ?"));
});
builder.Services.AddQuartzHostedService(options => options.WaitForJobsToComplete = true);
await builder.Build().RunAsync();

[DisallowConcurrentExecution]
internal sealed class Report : IJob
{
    public Task Execute(IJobExecutionContext context) => Work.RunAsync("Report", context.CancellationToken);
}
