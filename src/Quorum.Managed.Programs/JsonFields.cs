using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Programs;

// JSON objects, and fields that .NET's writer has no method for. The names of the fields and their order are a
// contract: a new field goes to the end.
internal static class JsonFields
{
    // One line for a program that reads lines.
    public static string Line(Action<Utf8JsonWriter> writeFields) =>
        Encoding.UTF8.GetString(Object(writeFields, JavaScriptEncoder.UnsafeRelaxedJsonEscaping));

    public static byte[] Object(Action<Utf8JsonWriter> writeFields, JavaScriptEncoder? encoder = null)
    {
        ArrayBufferWriter<byte> bytes = new(1024);
        using Utf8JsonWriter json = new(bytes, new JsonWriterOptions { Encoder = encoder });
        json.WriteStartObject();
        writeFields(json);
        json.WriteEndObject();
        json.Flush();
        return bytes.WrittenSpan.ToArray();
    }

    // An array with an object for each value.
    public static void WriteObjects<T>(
        this Utf8JsonWriter json, string name, IEnumerable<T> values, Action<T> writeFields)
    {
        json.WriteStartArray(name);
        foreach (T value in values)
        {
            json.WriteStartObject();
            writeFields(value);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    public static void WriteNodes(this Utf8JsonWriter json, string name, NodeList? nodes)
    {
        if (nodes is not { } known)
        {
            json.WriteNull(name);
            return;
        }

        json.WriteStartArray(name);
        foreach (NodeId node in known)
        {
            json.WriteNumberValue(node.Value);
        }

        json.WriteEndArray();
    }

    // The fields of the votes, without an object of their own.
    public static void WriteVotes(this Utf8JsonWriter json, ClusterVotes? votes, IEnumerable<string> flags)
    {
        json.WriteNumber("expected", votes?.Expected);
        json.WriteNumber("highestExpected", votes?.HighestExpected);
        json.WriteNumber("total", votes?.Total);
        json.WriteNumber("quorum", votes?.Quorum);
        json.WriteStrings("flags", flags);
        json.WriteNumber("deviceVotes", votes?.DeviceVotes);
        json.WriteString("deviceName", votes is { DeviceName.Length: > 0 } ? votes.DeviceName : null);
    }

    public static void WriteStrings(this Utf8JsonWriter json, string name, IEnumerable<string> values)
    {
        json.WriteStartArray(name);
        foreach (string value in values)
        {
            json.WriteStringValue(value);
        }

        json.WriteEndArray();
    }

    public static void WriteBoolean(this Utf8JsonWriter json, string name, bool? value)
    {
        if (value is { } known)
        {
            json.WriteBoolean(name, known);
        }
        else
        {
            json.WriteNull(name);
        }
    }

    public static void WriteTime(this Utf8JsonWriter json, string name, DateTimeOffset? value)
    {
        if (value is { } time)
        {
            json.WriteString(name, time);
        }
        else
        {
            json.WriteNull(name);
        }
    }

    // With three decimal places at most.
    public static void WriteNumber(this Utf8JsonWriter json, string name, double? value)
    {
        if (value is { } number)
        {
            json.WritePropertyName(name);
            json.WriteRawValue(number.ToString("0.###", CultureInfo.InvariantCulture), skipInputValidation: true);
        }
        else
        {
            json.WriteNull(name);
        }
    }
}
