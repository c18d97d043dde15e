using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Quorum.Managed.AspNetCore;

namespace Pages;

/// <summary>How endpoints answer only with quorum, and how a web application stops.</summary>
internal static class WebPages
{
    public static void MapWithQuorum(WebApplication app)
    {
        app.MapPost("/orders", static () => Results.Ok()).RequireQuorum();
        app.MapHealthChecks("/health");
    }

    public static void MapGroupWithQuorum(WebApplication app)
    {
        RouteGroupBuilder orders = app.MapGroup("/orders").RequireQuorum();
        orders.MapPut("/{id:int}", static async (int id, CancellationToken cancellationToken) =>
        {
            // The token is also cancelled when quorum is lost. A cancelled write must not damage the stored order.
            string draft = $"/mnt/shared/draft-{Guid.NewGuid()}";
            await File.WriteAllTextAsync(draft, "ordered", cancellationToken);
            File.Move(draft, $"/mnt/shared/order-{id}", overwrite: true);
            return Results.NoContent();
        });
        app.MapHealthChecks("/health");
    }

    public static void LimitTheStop(WebApplication app)
    {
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
    }
}
