using System.Globalization;
using Npgsql;
using Quorum.Managed;
using Quorum.Managed.Hosting;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
builder.Services.AddSystemd();
builder.Services.AddLeaderElection("billing");
builder.Services.AddHostedService<DailyReport>();
await builder.Build().RunAsync();

internal sealed class DailyReport(ILeaderElection election, IConfiguration configuration, ILogger<DailyReport> log)
    : LeaderBackgroundService(election)
{
    private readonly TimeSpan _timeOfDay = // In UTC.
        TimeOnly.ParseExact(configuration["At"] ?? "03:00", ["H:mm", "H:mm:ss"], CultureInfo.InvariantCulture)
            .ToTimeSpan();

    // The server may close a pooled connection during the job, whose run could then not be recorded.
    private readonly NpgsqlDataSource _database = NpgsqlDataSource.Create(
        new NpgsqlConnectionStringBuilder(configuration.GetConnectionString("Billing")) { Pooling = false });

    private DateTime _done;

    protected override async Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost)
    {
        while (!lost.IsCancellationRequested)
        {
            try
            {
                await RunIfDueAsync(lost);
            }
            catch (Exception error) when (!lost.IsCancellationRequested)
            {
                log.LogError(error, "Trying again in 30 s");
            }

            await Task.Delay(TimeSpan.FromSeconds(30), lost);
        }
    }

    private async Task RunIfDueAsync(CancellationToken lost)
    {
        DateTime now = (DateTime)(await QueryAsync("SELECT now()").WaitAsync(lost))!; // A node's clock can be wrong.
        DateTime due = (now - _timeOfDay).Date + _timeOfDay; // Today's run, or else yesterday's.
        if (await QueryAsync("SELECT 1 FROM report_runs WHERE due BETWEEN $1 AND now()", due).WaitAsync(lost) is null)
        {
            await Work.RunAsync($"Report of {due:u}", lost);
            await QueryAsync("INSERT INTO report_runs VALUES ($1) ON CONFLICT DO NOTHING", due).WaitAsync(lost);
        }

        if (due != _done)
        {
            _done = due;
            Console.WriteLine($"The next report is due at {due.AddDays(1):u}");
        }
    }

    // The callers only stop waiting. To cancel a query, Npgsql needs the server, which a cut-off node cannot reach.
    private async Task<object?> QueryAsync(string sql, params DateTime[] values)
    {
        await using NpgsqlCommand command = _database.CreateCommand(sql);
        Array.ForEach(values, value => command.Parameters.AddWithValue(value));
        return await command.ExecuteScalarAsync();
    }
}
