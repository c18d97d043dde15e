// A worker that owns a resource, here a lock file, only while this node is quorate. To run it on a cluster node:
// dotnet run --project samples/Worker -- --Lock=/tmp/owner
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorum.Managed;
using Quorum.Managed.Hosting;
using Samples.Worker;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
builder.Services.AddQuorumMonitor(builder.Configuration.GetSection("Quorum"));
// Owner writes only with a lease, so this holds whatever the configuration says.
builder.Services.Configure<QuorumMonitorSettings>(static settings => settings.Assurance = QuorumAssurance.Leased);
builder.Services.AddHostedService<Owner>();
await builder.Build().RunAsync();
