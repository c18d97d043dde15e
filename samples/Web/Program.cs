// A web service with a health endpoint and metrics. Prometheus reads /metrics. With OTEL_EXPORTER_OTLP_ENDPOINT set,
// OpenTelemetry sends metrics and traces.
using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.AspNetCore.Hosting.Server;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;
using Quorum.Managed.AspNetCore;
using Quorum.Managed.Hosting;
using Quorum.Managed.OpenTelemetry;
using Samples.Web;

WebApplicationBuilder builder = WebApplication.CreateSlimBuilder(args);
builder.Services.AddQuorumMonitor(builder.Configuration.GetSection("Quorum"));
builder.Services.AddHealthChecks().AddQuorum();
OpenTelemetryBuilder telemetry = builder.Services.AddOpenTelemetry()
    .WithMetrics(static metrics => metrics.AddQuorumInstrumentation().AddPrometheusExporter());
if (builder.Configuration["OTEL_EXPORTER_OTLP_ENDPOINT"] is { Length: > 0 })
{
    telemetry
        .WithMetrics(static metrics => metrics.AddOtlpExporter())
        .WithTracing(static tracing => tracing.AddQuorumInstrumentation().AddOtlpExporter());
}

WebApplication app = builder.Build();
app.Lifetime.ApplicationStopping.Register(() =>
{
    if (app.Lifetime.ApplicationStarted.IsCancellationRequested)
    {
        // Running requests get 5 s. Kestrel then aborts them, and the host stops its other services.
        // For slower requests, raise this limit, but keep it well below ShutdownTimeout.
        CancellationTokenSource limit = new(TimeSpan.FromSeconds(5));
        _ = app.Services.GetRequiredService<IServer>().StopAsync(limit.Token);
    }
});
app.MapHealthChecks("/health", new HealthCheckOptions
{
    ResponseWriter = static (context, report) => context.Response.WriteAsync(HealthJson.Write(report)),
});
app.MapPrometheusScrapingEndpoint("/metrics");
app.MapGet("/", static () => Results.Text("at your service\n")).RequireQuorum();
await app.RunAsync();
