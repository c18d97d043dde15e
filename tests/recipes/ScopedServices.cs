using Quorum.Managed;
using Quorum.Managed.Hosting;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
builder.Services.AddScoped<InvoiceWriter>();
builder.Services.AddLeaderElection("billing", settings => settings.LeaseDuration = TimeSpan.FromSeconds(15));
builder.Services.AddHostedService<Invoices>();
await builder.Build().RunAsync();

internal sealed class Invoices(ILeaderElection election, IServiceScopeFactory scopes)
    : LeaderBackgroundService(election)
{
    protected override async Task ExecuteWhileLeaderAsync(Leadership term, CancellationToken lost)
    {
        while (!lost.IsCancellationRequested)
        {
            await using AsyncServiceScope scope = scopes.CreateAsyncScope();
            await scope.ServiceProvider.GetRequiredService<InvoiceWriter>().WriteAsync(lost);
        }
    }
}

// Its constructor can take a DbContext, or any other scoped service.
internal sealed class InvoiceWriter
{
    public Task WriteAsync(CancellationToken cancellationToken) => Work.RunAsync("Invoice", cancellationToken);
}
