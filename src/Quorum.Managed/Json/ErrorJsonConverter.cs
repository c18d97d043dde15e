using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Quorum.Managed;

/// <summary>
/// Writes an exception to JSON as an object that contains its message. System.Text.Json cannot serialize a thrown
/// exception by itself. This class is public only so that the System.Text.Json source generator can use it.
/// </summary>
/// <typeparam name="TException">The exception type of the property to convert.</typeparam>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ErrorJsonConverter<TException> : JsonConverter<TException>
    where TException : Exception
{
    /// <inheritdoc/>
    public override TException Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        throw new NotSupportedException("An exception cannot be read from JSON. Read it into a type of your own.");

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, TException value, JsonSerializerOptions options)
    {
        ArgumentNullException.ThrowIfNull(writer);
        ArgumentNullException.ThrowIfNull(value);
        ArgumentNullException.ThrowIfNull(options);
        const string Message = nameof(Exception.Message);
        writer.WriteStartObject();
        writer.WriteString(options.PropertyNamingPolicy?.ConvertName(Message) ?? Message, value.Message);
        writer.WriteEndObject();
    }
}
