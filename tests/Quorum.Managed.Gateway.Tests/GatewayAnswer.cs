using System.Text.Json;

namespace Quorum.Managed.Gateway.Tests;

/// <summary>An answer of the gateway.</summary>
internal sealed record GatewayAnswer(int Code, string Type, string Allow, string Body)
{
    public JsonElement Json => JsonElement.Parse(Body);

    public string? Text(string field) => Json.GetProperty(field).GetString();

    // A record's own method would read Json, which throws if the body is not JSON.
    public override string ToString() => $"{Code} {Body}";
}
