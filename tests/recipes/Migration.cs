using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
builder.Services.AddSystemd();
builder.Services.AddDbContext<BillingContext>(
    options => options.UseNpgsql(builder.Configuration.GetConnectionString("Billing")));
IHost host = builder.Build();
await using (AsyncServiceScope scope = host.Services.CreateAsyncScope())
{
    DatabaseFacade database = scope.ServiceProvider.GetRequiredService<BillingContext>().Database;
    // Limits each statement, and the wait for another node. Raise it if your migrations can take longer.
    database.SetCommandTimeout(TimeSpan.FromMinutes(10));
    await database.OpenConnectionAsync(); // The lock belongs to this session, and ends with it.
    // Ends the session if this process freezes. Raise it if your seeding code works longer between two statements.
    await database.ExecuteSqlRawAsync("SET idle_session_timeout = '30s'");
    await database.ExecuteSqlRawAsync("SELECT pg_advisory_lock(1001)"); // Any number that nothing else locks.
    await database.MigrateAsync();
    await database.ExecuteSqlRawAsync("SELECT pg_advisory_unlock(1001); RESET idle_session_timeout");
}

await host.RunAsync(); // Hosted services, and with them the leader's work, start only now.

internal sealed class BillingContext(DbContextOptions<BillingContext> options) : DbContext(options);

// These stand for the migrations that "dotnet ef migrations add" writes.
[DbContext(typeof(BillingContext)), Migration("20260101000000_AddInvoices")]
internal sealed class AddInvoices : Migration
{
    protected override void Up(MigrationBuilder builder) => builder.Sql("CREATE TABLE invoices (id bigint)");
}

[DbContext(typeof(BillingContext)), Migration("20260102000000_AddTotal")]
internal sealed class AddTotal : Migration
{
    protected override void Up(MigrationBuilder builder) => builder.Sql("ALTER TABLE invoices ADD total numeric");
}
