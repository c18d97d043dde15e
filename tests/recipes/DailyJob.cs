using Npgsql;
using Quorum.Managed;
using Quorum.Managed.Hosting;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
builder.Services.AddSingleton(_ => NpgsqlDataSource.Create(builder.Configuration.GetConnectionString("Billing")!));
builder.Services.AddLeaderElection("billing", settings => settings.LeaseDuration = TimeSpan.FromSeconds(15));
builder.Services.AddHostedService<DailyReport>();
await builder.Build().RunAsync();

internal sealed class DailyReport(ILeaderElection election, NpgsqlDataSource database, IConfiguration configuration)
    : LeaderBackgroundService(election)
{
    protected override async Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost)
    {
        TimeSpan timeOfDay = configuration.GetValue("At", TimeSpan.FromHours(3)); // In UTC.
        while (true)
        {
            // The latest run that is due: today's, or else yesterday's.
            DateTime due = (DateTime.UtcNow - timeOfDay).Date + timeOfDay;
            if (await QueryAsync("SELECT due FROM report_runs WHERE due >= $1", due).WaitAsync(lost) is null)
            {
                await Work.RunAsync($"Report of {due:u}", lost);
                await QueryAsync("INSERT INTO report_runs VALUES ($1) ON CONFLICT DO NOTHING", due).WaitAsync(lost);
            }

            DateTime next = due.AddDays(1);
            Console.WriteLine($"The next report is due at {next:u}");
            while (DateTime.UtcNow < next)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), lost); // Short waits follow a clock that is corrected.
            }
        }
    }

    // The callers only stop waiting. To cancel a query, Npgsql needs the server, which a cut-off node cannot reach.
    private async Task<object?> QueryAsync(string sql, DateTime due)
    {
        await using NpgsqlCommand command = database.CreateCommand(sql);
        command.Parameters.AddWithValue(due);
        return await command.ExecuteScalarAsync();
    }
}
