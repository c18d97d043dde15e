using Quorum.Managed;
using Quorum.Managed.Hosting;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
builder.Services.AddSystemd();
builder.Services.AddScoped<InvoiceWriter>();
builder.Services.AddLeaderElection("billing");
builder.Services.AddHostedService<Invoices>();
await builder.Build().RunAsync();

internal sealed class Invoices(ILeaderElection election, IServiceScopeFactory scopes, ILogger<Invoices> log)
    : LeaderBackgroundService(election)
{
    protected override async Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost)
    {
        while (!lost.IsCancellationRequested)
        {
            try
            {
                await using AsyncServiceScope scope = scopes.CreateAsyncScope();
                await scope.ServiceProvider.GetRequiredService<InvoiceWriter>().WriteAsync(lost);
            }
            catch (Exception error) when (!lost.IsCancellationRequested)
            {
                log.LogError(error, "Trying again in 10 s");
            }

            await Task.Delay(TimeSpan.FromSeconds(10), lost);
        }
    }
}

// Its constructor can take a DbContext, or any other scoped service.
internal sealed class InvoiceWriter
{
    public Task WriteAsync(CancellationToken cancellationToken) => Work.RunAsync("Invoice", cancellationToken);
}
