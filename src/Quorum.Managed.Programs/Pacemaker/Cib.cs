using System.Globalization;
using System.Runtime.CompilerServices;
using System.Xml.Linq;

namespace Quorum.Managed.Programs;

// Reads and makes elements of the CIB, which is Pacemaker's configuration and state.
//
// Source: the schemas in /usr/share/pacemaker.
internal static class Cib
{
    // The score that INFINITY stands for. A higher one means the same.
    public const int Infinity = 1_000_000;

    // For each CIB, its elements by name and id, as they were at its first reference. We add none that is referred to.
    private static readonly ConditionalWeakTable<XElement, ILookup<(XName, string), XElement>> Definitions = [];

    // Empty if the element lacks the attribute.
    public static string Text(this XElement element, string attribute) => element.Attribute(attribute)?.Value ?? "";

    public static bool Has(this XElement element, string attribute, string value) =>
        string.Equals(element.Text(attribute), value, StringComparison.Ordinal);

    // root: the whole CIB, or the result of a query that includes the constraints.
    public static IEnumerable<XElement> Constraints(XElement root) => root.DescendantsAndSelf("constraints").Elements();

    // Null if the attribute is missing or is no score.
    public static double? Score(this XElement element) => Score(element.Text("score"));

    // Null if the text is no score. The word INFINITY stays infinite, because the gateway's metrics show it as +Inf.
    public static double? Score(string? text) => text?.Trim() switch
    {
        "INFINITY" or "+INFINITY" => double.PositiveInfinity,
        "-INFINITY" => double.NegativeInfinity,
        var number => Number(number),
    };

    public static double? Number(string? text) =>
        double.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out double number) ? number : null;

    // Null if the attribute is missing or is no boolean.
    public static bool? Flag(this XElement element, string attribute) =>
        element.Text(attribute).ToLowerInvariant() switch
        {
            "true" or "yes" or "y" or "on" or "1" => true,
            "false" or "no" or "n" or "off" or "0" => false,
            _ => null,
        };

    // With id-ref, an element stands for one that is defined elsewhere. Any other element stands for itself.
    public static XElement Resolve(XElement root, XElement element) => element.Attribute("id-ref") is { } reference
        ? Definitions.GetValue(root, ByNameAndId)[(element.Name, reference.Value)].FirstOrDefault(element)
        : element;

    // The children with this name, or what they stand for.
    public static IEnumerable<XElement> Children(this XElement parent, string name) =>
        parent.Elements(name).Select(static child => Resolve(child.Ancestors().Last(), child));

    // The value of a parameter, an option or a node's attribute, or null. set: instance_attributes or meta_attributes.
    public static string? ValueOf(XElement owner, string set, string name) => owner.Children(set)
        .SelectMany(static one => one.Children("nvpair")).FirstOrDefault(pair => pair.Has("name", name))?.Text("value");

    public static XElement Element(string name, string id, params object[] content) =>
        new(name, new XAttribute("id", id), content);

    public static XElement Pair(string id, string name, string value) =>
        Element("nvpair", id, new XAttribute("name", name), new XAttribute("value", value));

    private static ILookup<(XName, string), XElement> ByNameAndId(XElement root) =>
        root.Descendants().ToLookup(static one => (one.Name, one.Text("id")));
}
