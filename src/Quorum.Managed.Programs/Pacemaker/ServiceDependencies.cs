using System.Xml.Linq;

namespace Quorum.Managed.Programs;

// A resource, group, clone, bundle, template or tag in a constraint. IsPromoted: it is about the promoted role.
internal readonly record struct ResourceRole(string Id, bool IsPromoted);

// Each of Dependents needs each of Needed. Two large sets would make too many pairs.
internal sealed record ServiceDependency(ResourceRole[] Dependents, ResourceRole[] Needed)
{
    public static ServiceDependency Of(ResourceRole dependent, ResourceRole needed) => new([dependent], [needed]);
}

// Reads from the constraints what a resource cannot run without.
//
// Source: "Resource Constraints" in Pacemaker Explained.
internal static class ServiceDependencies
{
    public static IEnumerable<ServiceDependency> Of(XElement constraint) =>
        constraint.Name.LocalName switch
        {
            "rsc_order" => OfOrder(constraint),
            "rsc_colocation" => OfColocation(constraint),
            _ => [],
        };

    // The resources that need the ticket of this rsc_ticket.
    public static IEnumerable<ResourceRole> OfTicket(XElement constraint) => constraint.Attribute("rsc") is null
        ? constraint.Children("resource_set").SelectMany(MembersOf)
        : [new ResourceRole(constraint.Text("rsc"), IsPromoted(constraint.Text("rsc-role")))];

    private static IEnumerable<ServiceDependency> OfOrder(XElement order)
    {
        // Older configurations have a score in place of the kind.
        bool isMandatory = IsMandatory(order) ?? order.Score() is null or > 0;
        if (order.Attribute("first") is null)
        {
            XElement[] sets = [.. order.Children("resource_set")];
            return sets.Append(order).All(static one => IsStart(one.Text("action")) && one.Flag("require-all") != false)
                ? sets.Where(set => IsMandatory(set) ?? isMandatory).SelectMany(Inside)
                    .Concat(isMandatory ? Between(sets) : [])
                : [];
        }

        string first = order.Text("first-action");
        string then = order.Attribute("then-action")?.Value ?? first;
        return isMandatory && IsStart(first) && IsStart(then)
            ? [new([new(order.Text("then"), IsPromoted(then))], [new(order.Text("first"), IsPromoted(first))])]
            : [];
    }

    // In a colocation, each set needs the set after it.
    private static IEnumerable<ServiceDependency> OfColocation(XElement colocation)
    {
        ResourceRole dependent = new(colocation.Text("rsc"), IsPromoted(colocation.Text("rsc-role")));
        ResourceRole needed = new(colocation.Text("with-rsc"), IsPromoted(colocation.Text("with-rsc-role")));
        bool isMandatory = colocation.Score() >= Cib.Infinity;
        if (dependent.Id.Length > 0)
        {
            return isMandatory ? [ServiceDependency.Of(dependent, needed)] : [];
        }

        XElement[] sets = [.. colocation.Children("resource_set").Reverse()];
        return sets.Where(set => (set.Score() ?? colocation.Score()) >= Cib.Infinity && !set.Has("ordering", "listed"))
            .SelectMany(Inside)
            .Concat(isMandatory ? Between(sets) : []);
    }

    // In a sequential set, each member needs the member before it.
    private static IEnumerable<ServiceDependency> Inside(XElement set) =>
        set.Flag("sequential") == false ? [] : MembersOf(set).Skip(1).Zip(MembersOf(set), ServiceDependency.Of);

    // Each set needs the set before it.
    private static IEnumerable<ServiceDependency> Between(XElement[] sets) =>
        from pair in sets.Skip(1).Zip(sets)
        select new ServiceDependency([.. MembersOf(pair.First)], [.. MembersOf(pair.Second)]);

    // Null if the order or its set names no kind.
    private static bool? IsMandatory(XElement element) =>
        element.Attribute("kind") is { } kind ? kind.Value is "Mandatory" : null;

    private static IEnumerable<ResourceRole> MembersOf(XElement set) => set.Elements("resource_ref").Select(member =>
        new ResourceRole(member.Text("id"), IsPromoted(set.Text("role")) || IsPromoted(set.Text("action"))));

    private static bool IsStart(string action) => action is "" or "start" or "promote";

    private static bool IsPromoted(string roleOrAction) => roleOrAction is "Promoted" or "Master" or "promote";
}
