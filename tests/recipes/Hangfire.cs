using Hangfire;
using Hangfire.PostgreSql;
using Hangfire.Server;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
// By default, the job of a server that was cut off or killed waits for 30 minutes.
PostgreSqlStorageOptions storage = new()
{
    UseSlidingInvisibilityTimeout = true,
    InvisibilityTimeout = TimeSpan.FromMinutes(1),
};
builder.Services.AddHangfire(hangfire => hangfire.UsePostgreSqlStorage(
    database => database.UseNpgsqlConnection(builder.Configuration.GetConnectionString("Billing")), storage));
builder.Services.AddHangfireServer(options => options.WorkerCount = 1); // One job at a time.
IHost host = builder.Build();
host.Services.GetRequiredService<IRecurringJobManager>()
    .AddOrUpdate<Report>("report", report => report.RunAsync(null!, CancellationToken.None), "*/15 * * * * *");
await host.RunAsync();

public sealed class Report
{
    // Hangfire passes its own values for both parameters.
    public Task RunAsync(PerformContext context, CancellationToken cancellationToken) =>
        Work.RunAsync($"Job {context.BackgroundJob.Id}", cancellationToken);
}
