using System.CommandLine;
using System.Globalization;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Cli;

// Shows the nodes that are configured or members.
internal static class NodesCommand
{
    public const string NotKnown = "-";

    private static readonly string[] Header = ["NODE", "NAME", "VOTES", "STATE", "ADDRESSES"];

    public static Command Create(CommandHost host) => ClusterTableCommand.Create(
        host,
        "nodes",
        "List the nodes of the cluster. Each row shows a node's id, name, votes and addresses, and whether it is a "
        + "member.",
        Table,
        usesPacemaker: true);

    public static ClusterTable Table(ClusterView view, PacemakerAnswer? answer = null)
    {
        // With --follow the answer can be older than the view.
        answer = answer?.For(view);
        PacemakerView? pacemaker = answer?.View;
        view = pacemaker?.AddNames(view) ?? view;
        bool hasDevice = view.Nodes.Any(static node => DeviceOf(node) is not null);
        bool hasFencing = pacemaker?.AllNodes.Any(static node => node.WasFenced) == true;
        bool knowsMembers = IsKnown(ClusterPartKind.Quorum);
        return new ClusterTable(
            [.. Header, .. More("DEVICE", "PACEMAKER", "LAST FENCED")],
            [
                .. view.Nodes.Select(node => new ClusterRow(
                    node.Id.ToString(),
                    [
                        .. Cells(node),
                        .. More(
                            DeviceOf(node), pacemaker?.Describe(node) ?? "online", Fenced(pacemaker?.Find(node.Id))),
                    ],
                    node.State is ClusterNodeState.Absent or ClusterNodeState.Unknown,
                    Json(node, pacemaker))),
                // Scripts take each line of JSON for a node of corosync. So these are in the text only.
                .. (pacemaker?.RemoteNodes ?? []).Select(node => new ClusterRow(
                    "remote " + node.Name,
                    [
                        NotKnown, node.Name, NotKnown, node.IsGuest ? "guest" : "remote", NotKnown,
                        .. More(null, node.DescribeRemote() ?? "online", Fenced(node)),
                    ],
                    !node.IsOnline,
                    Json: null)),
            ],
            ClusterTableCommand.WhatLacks(view)
                ?? (answer?.Note is { } note ? $"not known: Pacemaker's states, because {note}." : null),
            IsWhole: knowsMembers && IsKnown(ClusterPartKind.Configuration),
            // Without the quorum service nobody says for certain who is a member.
            knowsMembers && view.Nodes.Count > 0 ? ExitCodes.Done : ExitCodes.Unknown);

        bool IsKnown(ClusterPartKind kind) => view.Parts.Any(part => part.Kind == kind && !part.IsMissing);

        string[] More(string? device, string state, string? fenced) =>
        [
            .. Optional(hasDevice, device ?? NotKnown),
            .. Optional(pacemaker is not null, state),
            .. Optional(hasFencing, fenced ?? NotKnown),
        ];

        string? Fenced(PacemakerNode? node) =>
            node?.Fencings.Last is { } last ? FencingReasons.Describe(last, pacemaker!, view) : null;
    }

    // What the node's quorum device does; null without one.
    private static string? DeviceOf(ClusterNode node) =>
        node.State != ClusterNodeState.Member || node.VoteFlags is not { } flags
            || !flags.HasFlag(VoteQuorumFlags.DeviceRegistered) ? null
        : !flags.HasFlag(VoteQuorumFlags.DeviceAlive) ? "not alive"
        : flags.HasFlag(VoteQuorumFlags.DeviceCastsVote) ? "gives its vote"
        : "gives no vote";

    private static string[] Optional(bool isThere, string cell) => isThere ? [cell] : [];

    private static string[] Cells(ClusterNode node) =>
    [
        node.Id.ToString(),
        (node.Name ?? NotKnown) + (node.IsLocal ? " (local)" : ""),
        node.Votes?.ToString(CultureInfo.InvariantCulture) ?? NotKnown,
        Names.Of(node.State),
        node.Addresses.Count > 0 ? string.Join(' ', node.Addresses) : NotKnown,
    ];

    private static string Json(ClusterNode node, PacemakerView? pacemaker) => JsonFields.Line(json =>
    {
        json.WriteNumber("id", node.Id.Value);
        json.WriteString("name", node.Name);
        json.WriteNumber("votes", node.Votes);
        json.WriteString("state", Names.Of(node.State));
        json.WriteBoolean("local", node.IsLocal);
        json.WriteStrings("addresses", node.Addresses);
        if (DeviceOf(node) is { } device)
        {
            json.WriteString("device", device);
        }

        pacemaker?.Write(json, node);
    });
}
