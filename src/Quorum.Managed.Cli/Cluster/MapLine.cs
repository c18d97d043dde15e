using System.Globalization;
using System.Text.Json;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Cli;

// A key with its value, or its change, as one line: as corosync-cmapctl shows it, or as JSON.
internal static class MapLine
{
    public static string Of(string key, CmapValue value, bool json) =>
        json ? JsonFields.Line(line => WriteJson(line, key, value, value)) : Text(key, value);

    public static string Of(CmapChange change, bool json)
    {
        (string verb, string name) = change.Change switch
        {
            CmapChanges.Added => ("create", "added"),
            CmapChanges.Deleted => ("delete", "deleted"),
            _ => ("modify", "modified"),
        };
        CmapValue shown = change.NewValue ?? change.OldValue ?? default;
        return !json ? $"{verb}> {Text(change.Key, shown)}" : JsonFields.Line(line =>
        {
            WriteJson(line, change.Key, shown, change.NewValue);
            line.WriteString("change", name);
            WriteJsonValue(line, "oldValue", change.OldValue);
        });
    }

    private static void WriteJson(Utf8JsonWriter json, string key, CmapValue typed, CmapValue? value)
    {
        json.WriteString("key", key);
        json.WriteString("type", TypeName(typed.Type));
        WriteJsonValue(json, "value", value);
    }

    private static void WriteJsonValue(Utf8JsonWriter json, string name, CmapValue? value)
    {
        if (value is not { } known)
        {
            json.WriteNull(name);
        }
        else if (known.TryGetInt64(out long signed))
        {
            json.WriteNumber(name, signed);
        }
        else if (known.TryGetUInt64(out ulong unsigned))
        {
            json.WriteNumber(name, unsigned);
        }
        else if (known.TryGetDouble(out double number) && double.IsFinite(number))
        {
            json.WriteNumber(name, number);
        }
        else
        {
            json.WriteString(name, known.ToString());
        }
    }

    // Floating-point values have six decimals, as in corosync-cmapctl.
    private static string Text(string key, CmapValue value)
    {
        string text = value.Type is CmapValueType.F32 or CmapValueType.F64 && value.TryGetDouble(out double number)
            ? number.ToString("F6", CultureInfo.InvariantCulture)
            : value.ToString();
        return PrintableText.Of($"{key} ({TypeName(value.Type)}) = {text}");
    }

    private static string TypeName(CmapValueType type) => type switch
    {
        CmapValueType.F32 => "flt",
        CmapValueType.F64 => "dbl",
        CmapValueType.Text => "str",
        CmapValueType.Binary => "bin",
        >= CmapValueType.I8 and <= CmapValueType.U64 => type.ToString().ToLowerInvariant(),
        _ => ((int)type).ToString(CultureInfo.InvariantCulture),
    };
}
