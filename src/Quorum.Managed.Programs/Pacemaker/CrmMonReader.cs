using System.Globalization;
using System.Net;
using System.Xml;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Programs;

// The one reader of crm_mon's XML. What it does not know is skipped.
//
// Source: the schemas in /usr/share/pacemaker/api, and answers of Pacemaker 2.1.5 and 3.0.0.
internal sealed class CrmMonReader(XmlReader xml)
{
    private readonly List<PacemakerNode> _nodes = [];
    private readonly List<PacemakerNode> _remoteNodes = [];
    private readonly List<(string Target, string? Status, Fencing Fencing)> _fencings = [];
    private readonly List<(string Service, ServiceFailure Failure)> _failures = [];
    private readonly List<PacemakerResource> _resources = [];
    private readonly List<ServiceBan> _bans = [];

    // The elements of the resource tree around the present one, the innermost on top.
    private readonly Stack<Parent> _parents = [];

    // Where the resource that was read last is active.
    private List<string> _places = [];
    private PacemakerView _view = new();
    private bool _runs;

    // also: gets the section's name and the reader at each element, of which it may read attributes. Throws
    // XmlException where the XML is broken.
    public static PacemakerAnswer Read(XmlReader xml, Action<string, XmlReader>? also = null)
    {
        CrmMonReader reader = new(xml);
        string section = "";
        ToolStatus status = PacemakerTool.Visit(xml, _ =>
        {
            section = xml.Depth == 1 ? xml.Name : section;
            also?.Invoke(section, xml);
            reader.ReadElement(section);
        });

        // The codes are CRM_EX_INSUFFICIENT_PRIV and CRM_EX_DISCONNECT.
        return status.Code switch
        {
            "0" when reader._nodes.Count > 0 => new(PacemakerOutcome.Answered, reader.Complete()),
            "4" => new(PacemakerOutcome.Refused) { WasReached = true },
            "102" when !reader._runs => new(PacemakerOutcome.NotRunning),
            _ => new(PacemakerOutcome.Silent)
            {
                WasReached = reader._runs,
                Failure = ToolFailure.Failed("crm_mon", status.Words),
            },
        };
    }

    // The element <failure>, which crm_simulate has too.
    public static (string Service, ServiceFailure Failure) FailureOf(XmlReader xml)
    {
        // RESOURCE_ACTION_INTERVAL, or RESOURCE_last_failure_0. The resource's name may have underscores too.
        string key = xml.GetAttribute("op_key") ?? xml.GetAttribute("id") ?? "";
        string action = xml.GetAttribute("task") ?? "an action";
        int end = key.LastIndexOf(
            key.EndsWith("_last_failure_0", StringComparison.Ordinal) ? "_last_" : $"_{action}_",
            StringComparison.Ordinal);

        // After a timeout the exit status says only "error".
        string result = xml.GetAttribute("status") is { Length: > 0 } status and not ("complete" or "Done")
            ? status.ToLowerInvariant()
            : xml.GetAttribute("exitstatus") ?? "error";
        return (PacemakerService.NameOf(end < 0 ? key : key[..end]), new ServiceFailure(
            action,
            xml.GetAttribute("node") ?? "",
            WordsOf(xml, "exitreason") is { } reason ? $"{result}: {reason}" : result,
            TimeOf(xml.GetAttribute("last-rc-change"))));
    }

    // Pacemaker 2.1 escapes an agent's words twice.
    private static string? WordsOf(XmlReader xml, string attribute) =>
        xml.GetAttribute(attribute) is { Length: > 0 } words and not "none" ? WebUtility.HtmlDecode(words) : null;

    private static DateTimeOffset? TimeOf(string? text) =>
        DateTimeOffset.TryParse(
            text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time)
            ? time
            : null;

    // The sections are children of the root. An element <node> stands in several of them.
    private void ReadElement(string section)
    {
        switch (xml.Depth, section, xml.Name)
        {
            case (1, "pacemakerd", _):
                _runs = Text("state") is "running";
                break;
            case (1, "resources", _):
                _view = _view with { ListsServices = true };
                break;
            case (2, "summary", "current_dc"):
                _view = _view with { IsStarting = xml.GetAttribute("present") is "false" };
                break;
            case (2, "summary", "cluster_options"):
                _view = _view with
                {
                    IsInMaintenance = Is("maintenance-mode"),
                    IsOptIn = Text("symmetric-cluster") is "false",
                    StopsAll = Is("stop-all-resources"),
                    HasFencing = (xml.GetAttribute("fencing-enabled") ?? xml.GetAttribute("stonith-enabled"))
                        is not "false",
                };
                break;
            case (2, "nodes", "node"):
                ReadNode();
                break;
            case ( >= 2, "resources", _):
                ReadResource();
                break;
            // A finite score can be outweighed.
            case (2, "bans", "ban") when Text("weight") is "-1000000" or "-INFINITY":
                _bans.Add(new(Text("id"), Text("resource"), Text("node"), Is("promoted-only") || Is("master_only")));
                break;
            case (2, "failures", "failure"):
                _failures.Add(FailureOf(xml));
                break;
            // Agents that fence by storage give a node its disks back when it joins: "on" is no fencing.
            case (2, "fence_history", "fence_event") when xml.GetAttribute("action") is not "on":
                // A client is a program's name and its process id.
                Fencing fencing = new(
                    Text("client").Split('.')[0], Text("origin"), TimeOf(xml.GetAttribute("completed")))
                {
                    Delegate = xml.GetAttribute("delegate"),
                    Error = WordsOf(xml, "exit-reason"),
                };
                _fencings.Add((Text("target"), xml.GetAttribute("status"), fencing));
                break;
            default:
                break;
        }
    }

    private void ReadNode()
    {
        PacemakerNode node = new(default, Text("name"))
        {
            IsOnline = Is("online"),
            // Pacemaker says "standby" about each pending node, because it starts nothing there.
            IsStandby = (Is("standby") && !Is("pending")) || Is("standby_onfail"),
            IsInMaintenance = Is("maintenance"),
            IsUnclean = Is("unclean"),
            IsPending = Is("pending"),
            IsShuttingDown = Is("shutdown"),
            BadHealth = xml.GetAttribute("health") is "green" ? null : xml.GetAttribute("health"),
            IsGuest = xml.GetAttribute("id_as_resource") is not null,
        };
        string? type = xml.GetAttribute("type");
        if (type is "remote")
        {
            _remoteNodes.Add(node);
        }
        else if (type is null or "member" && node.Name.Length > 0
            && uint.TryParse(Text("id"), NumberStyles.None, CultureInfo.InvariantCulture, out uint id))
        {
            _nodes.Add(node with { Id = new NodeId(id) });
        }
    }

    private void ReadResource()
    {
        while (_parents.TryPeek(out Parent top) && top.Depth >= xml.Depth)
        {
            _ = _parents.Pop();
        }

        Parent parent = _parents.TryPeek(out Parent outer) ? outer : new Parent(0, "", "", null, false, false);
        string id = Text("id");
        string? target = xml.GetAttribute("target_role");
        Parent self = parent with
        {
            Depth = xml.Depth,
            IsDisabled = parent.IsDisabled || Is("disabled")
                || string.Equals(target, "Stopped", StringComparison.OrdinalIgnoreCase),
            // Only the role shows that a bundle is promotable.
            NeedsPromotion = (parent.NeedsPromotion || Is("multi_state") || Text("role") is "Unpromoted" or "Slave")
                && target is not ("Unpromoted" or "Slave"),
        };
        if (xml.Name is "resource")
        {
            _resources.Add(new PacemakerResource(id, Text("resource_agent"), Text("role"), _places = [])
            {
                States = [.. PacemakerResource.AllStates.Where(Is)],
                GroupId = self.GroupId,
                CloneId = self.CloneId,
                Replica = self.Replica,
                NeedsPromotion = self.NeedsPromotion,
                IsKeptUnpromoted = target is "Unpromoted" or "Slave",
                // A resource that was deleted is shown until it has stopped.
                IsDisabled = self.IsDisabled || Is("orphaned") || Is("removed"),
                IsManaged = Text("managed") is not "false",
                IsBusy = Text("pending") is not ("" or "Monitoring"),
            });
            if (parent.GroupId.Length > 0 && self.IsDisabled)
            {
                // The rest of the group waits for this member.
                _parents.Push(_parents.Pop() with { IsDisabled = true });
            }
        }
        else if (xml.Name is "node")
        {
            _places.Add(Text("name"));
        }

        _parents.Push(xml.Name switch
        {
            "clone" => self with { CloneId = id },
            // A clone numbers its groups: web:0, web:1.
            "group" => self with { GroupId = self.CloneId.Length > 0 ? PacemakerService.NameOf(id) : id },
            "bundle" => self with { Replica = new Replica(id, Text("type")) },
            "replica" when self.Replica is { } bundle => self with { Replica = bundle with { Number = id } },
            _ => self,
        });
    }

    private PacemakerView Complete()
    {
        ILookup<string, (string?, Fencing)> fencings = _fencings
            .ToLookup(static one => one.Target, static one => (one.Status, one.Fencing), StringComparer.Ordinal);
        ILookup<string, ServiceFailure> failures =
            _failures.ToLookup(static one => one.Service, static one => one.Failure, StringComparer.Ordinal);
        PacemakerView view = _view with
        {
            Nodes = _nodes,
            RemoteNodes = _remoteNodes,
            Resources = _resources,
            Bans = _bans,
            Services = [.. PacemakerService.Of(_resources, failures)],
        };
        return view.WithEachNode(node =>
            node with { IsUnknown = view.IsStarting, Fencings = NodeFencings.Of(fencings[node.Name]) });
    }

    private bool Is(string attribute) => xml.GetAttribute(attribute) is "true";

    private string Text(string attribute) => xml.GetAttribute(attribute) ?? "";

    private readonly record struct Parent(
        int Depth, string GroupId, string CloneId, Replica? Replica, bool NeedsPromotion, bool IsDisabled);
}
