using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Quorum.Managed.AspNetCore;

namespace Pages;

/// <summary>How endpoints answer only with quorum.</summary>
internal static class WebPages
{
    public static void MapWithQuorum(WebApplication app)
    {
        app.MapPost("/orders", static () => Results.Ok()).RequireQuorum();
        app.MapHealthChecks("/health");
    }

    public static void MapGuardedGroup(WebApplication app)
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
}
