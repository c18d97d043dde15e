using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

/// <summary>
/// Writes node names to JSON as an object whose keys are the node ids. System.Text.Json does not support
/// <see cref="NodeId"/> as a dictionary key by itself. This class is public only so that the System.Text.Json source
/// generator can use it.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NodeNamesJsonConverter : JsonConverter<IReadOnlyDictionary<NodeId, string>>
{
    /// <inheritdoc/>
    public override IReadOnlyDictionary<NodeId, string> Read(
        ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        throw new NotSupportedException("A snapshot cannot be read from JSON. Read it into a type of your own.");

    /// <inheritdoc/>
    public override void Write(
        Utf8JsonWriter writer, IReadOnlyDictionary<NodeId, string> value, JsonSerializerOptions options)
    {
        ArgumentNullException.ThrowIfNull(writer);
        ArgumentNullException.ThrowIfNull(value);
        writer.WriteStartObject();
        foreach ((NodeId node, string name) in value)
        {
            writer.WriteString(node.ToString(), name);
        }

        writer.WriteEndObject();
    }
}
