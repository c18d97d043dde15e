using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Quorum.Managed.Cli;

// Rewrites the constraints of a CIB so that they name their node attributes literally. With rsc-pattern, %0 to %9 in
// such a name stand for parts of a resource's id, so each resource that matches gets a copy of the constraint.
//
// Source: "Specifying location scores using pattern submatches" in Pacemaker Explained.
internal sealed class PlainConstraints(XElement cib)
{
    private static readonly HashSet<string> KnownElements = new(StringComparer.Ordinal)
    {
        "rsc_location", "rsc_colocation", "rsc_order", "rsc_ticket", "resource_set", "resource_ref", "lifetime",
        "rule", "expression", "date_expression", "date_spec", "duration",
    };

    private int _ids;

    // The pattern of a copy. With rsc in its place, the copy would apply to resources that Pacemaker does not try
    // patterns on, such as the members of a group.
    public static string PatternFor(string id) => $"^{id.Replace(".", "[.]", StringComparison.Ordinal)}$";

    // Returns the id of a constraint whose form is not understood, or null if all are plain now.
    public string? Rewrite()
    {
        List<(XElement Constraint, List<XElement> Copies)> replaced = [];
        foreach (XElement constraint in Cib.Constraints(cib))
        {
            if (constraint.DescendantsAndSelf().Any(static one => !KnownElements.Contains(one.Name.LocalName)))
            {
                return constraint.Text("id");
            }

            if (constraint.Attribute("rsc-pattern") is not null
                && ChangingAttributes.UsedBy(cib, constraint).Any(HasSubmatch))
            {
                if (CopiesOf(constraint) is not { } copies)
                {
                    return constraint.Text("id");
                }

                replaced.Add((constraint, copies));
            }
        }

        replaced.ForEach(static one => one.Constraint.ReplaceWith(one.Copies));

        // Something else may refer to a rule that is gone now.
        HashSet<string> referenced = cib.Descendants("rule").Attributes("id-ref").Select(static one => one.Value)
            .ToHashSet(StringComparer.Ordinal);
        return replaced.Select(static one => one.Constraint)
            .FirstOrDefault(gone => gone.Descendants("rule").Any(rule => referenced.Contains(rule.Text("id"))))
            ?.Text("id");
    }

    private static bool HasSubmatch(string text) =>
        text.Split('%').Skip(1).Any(static rest => rest is [>= '0' and <= '9', ..]);

    // A submatch that is missing or empty stays as it is written.
    private static string Expand(string name, Match match) => Enumerable.Range(0, 10)
        .Where(number => match.Groups[number].Length > 0)
        .Aggregate(
            name, (text, number) => text.Replace($"%{number}", match.Groups[number].Value, StringComparison.Ordinal));

    // Null if the constraint is not understood.
    private List<XElement>? CopiesOf(XElement constraint)
    {
        IEnumerable<string> resources = cib.Elements("configuration").Elements("resources").Descendants()
            .Where(static one => one.Name.LocalName is "primitive" or "group" or "clone" or "master" or "bundle")
            .Select(static one => one.Text("id"));
        if (ResourcePattern.Matches(constraint.Text("rsc-pattern"), resources) is not { } matches)
        {
            return null;
        }

        List<XElement> copies = [.. matches.Select(one => CopyFor(constraint, one.Id, one.Match))];
        return copies.Descendants().Attributes()
            .Any(static one => one.Name.LocalName is "id-ref" || HasSubmatch(one.Value)) ? null : copies;
    }

    private XElement CopyFor(XElement constraint, string resource, Match match)
    {
        XElement copy = new(constraint);
        foreach (XElement rule in copy.Descendants("rule").Where(static one => !one.HasElements).ToArray())
        {
            rule.ReplaceWith(new XElement(Cib.Resolve(cib, rule)));
        }

        foreach (XAttribute attribute in copy.DescendantsAndSelf().Attributes())
        {
            attribute.Value = attribute.Name.LocalName switch
            {
                "id" => $"quorum-plain-{++_ids}",
                "rsc-pattern" => PatternFor(resource),
                "attribute" or "score-attribute" => Expand(attribute.Value, match),
                _ => attribute.Value,
            };
        }

        return copy;
    }
}
