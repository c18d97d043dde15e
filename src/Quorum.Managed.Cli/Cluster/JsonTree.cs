using System.Text.Json;

namespace Quorum.Managed.Cli;

// A JSON value that another program has sent. It stands in for JsonDocument, which would bring OpenSSL into the static
// binary. A missing field, or a value of another type, is a JsonException.
internal readonly struct JsonTree(object? value)
{
    public bool IsNull => value is null;

    public string? Text => IsNull ? null : As<string>();

    public bool Truth => As<bool>();

    public double Number => As<double>();

    public List<JsonTree> Items => As<List<JsonTree>>();

    public JsonTree this[string field] =>
        As<Dictionary<string, JsonTree>>().TryGetValue(field, out JsonTree found) ? found : throw new JsonException();

    // Also throws InvalidOperationException, for a text that is not Unicode. The reader limits the depth.
    public static JsonTree Parse(ReadOnlySpan<byte> json)
    {
        Utf8JsonReader reader = new(json);
        _ = reader.Read();
        JsonTree tree = Read(ref reader);
        return reader.Read() ? throw new JsonException() : tree;
    }

    private static JsonTree Read(ref Utf8JsonReader reader)
    {
        switch (reader.TokenType)
        {
            case JsonTokenType.StartObject:
                Dictionary<string, JsonTree> fields = [with(StringComparer.Ordinal)];
                while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
                {
                    string name = reader.GetString()!;
                    _ = reader.Read();
                    fields[name] = Read(ref reader);
                }

                return new(fields);
            case JsonTokenType.StartArray:
                List<JsonTree> items = [];
                while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
                {
                    items.Add(Read(ref reader));
                }

                return new(items);
            case JsonTokenType.Number:
                return reader.TryGetDouble(out double number) ? new(number) : throw new JsonException();
            case JsonTokenType.True or JsonTokenType.False:
                return new(reader.GetBoolean());
            default:
                return new(reader.GetString());
        }
    }

    private T As<T>() => value is T typed ? typed : throw new JsonException();
}
