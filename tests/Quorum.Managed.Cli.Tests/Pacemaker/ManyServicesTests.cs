using System.Runtime.Versioning;
using System.Xml.Linq;

namespace Quorum.Managed.Cli.Tests;

// Allocated bytes stand for the work, because they do not depend on the machine's load.
[UnsupportedOSPlatform("windows")]
public sealed class ManyServicesTests
{
    public enum Shape
    {
        NoConstraint,
        TwoOrderedSets,
        TwoOrderedTags,
        EachAfterOneTag,
        TicketsOfOneTag,
    }

    [Test]
    public void Ten_times_the_stopped_services_take_about_ten_times_the_work([Values] Shape shape) =>
        Assert.That(Work(shape, 2000), Is.LessThan(15 * Work(shape, 200)));

    [TestCase(Shape.TwoOrderedSets)]
    [TestCase(Shape.TwoOrderedTags)]
    [TestCase(Shape.EachAfterOneTag)]
    public void Each_dependent_service_names_the_first_service_that_it_lacks(Shape shape) => Assert.That(
        StopReasons.Add(Stopped(4), Constraints(shape, 4)).Services.Select(static one => one.StopReason?.Text),
        Is.EqualTo(new[] { null, null, "needs vm0, which is stopped", "needs vm0, which is stopped", null }));

    [Test]
    public void Reference_stands_for_the_element_with_its_name_and_id_or_else_for_itself()
    {
        XElement cib = XElement.Parse("<cib><rule id-ref='a'/><rule id-ref='b'/><nvpair id='a'/><rule id='a'/></cib>");
        XElement[] rules = [.. cib.Elements("rule")];
        Assert.That(cib.Children("rule"), Is.EqualTo(new[] { rules[2], rules[1], rules[2] }));
    }

    private static long Work(Shape shape, int count)
    {
        PacemakerView view = Stopped(count);
        XElement cib = Constraints(shape, count);
        long before = GC.GetAllocatedBytesForCurrentThread();
        _ = ClusterProblems.Of(new ClusterView { Quorate = true }, StopReasons.Add(view, cib));
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    // The fencing device comes last.
    private static PacemakerView Stopped(int count) => RecordedCluster.Parse(
        "<pacemaker-result><nodes><node name='node1' id='1' online='true'/></nodes><resources>"
        + Each(0, count, static i => $"<resource id='vm{i}' resource_agent='ocf:pacemaker:Dummy' role='Stopped'/>")
        + "<resource id='fence' resource_agent='stonith:fence_x'><node name='node1'/></resource>"
        + "</resources><status code='0'/></pacemaker-result>")!;

    // The second half of the services needs the first half, or the first half needs a ticket.
    private static XElement Constraints(Shape shape, int count)
    {
        int half = count / 2;
        string constraints = shape switch
        {
            Shape.TwoOrderedSets => $"<rsc_order>{Set(0)}{Set(half)}</rsc_order>",
            Shape.TwoOrderedTags => "<rsc_order first='early' then='late'/>",
            Shape.EachAfterOneTag => Each(half, half, static i => $"<rsc_order first='early' then='vm{i}'/>"),
            Shape.TicketsOfOneTag => Each(0, half, static i => $"<rsc_ticket rsc='early' ticket='t{i}'/>"),
            _ => "",
        };
        string tags = Tag("early", 0) + Tag("late", half);
        return XElement.Parse($"<cib><constraints>{constraints}</constraints>{tags}</cib>");

        string Set(int first) => $"<resource_set sequential='false'>{Members("resource_ref", first)}</resource_set>";

        string Tag(string id, int first) => $"<tag id='{id}'>{Members("obj_ref", first)}</tag>";

        string Members(string element, int first) => Each(first, half, i => $"<{element} id='vm{i}'/>");
    }

    private static string Each(int first, int count, Func<int, string> text) =>
        string.Concat(Enumerable.Range(first, count).Select(text));
}
