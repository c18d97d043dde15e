using System.Text.Json;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Cli;

// A status report as one line of JSON.
internal static class StatusJson
{
    public static void Write(TextWriter writer, StatusReport report) => writer.WriteLine(Of(report));

    public static string Of(StatusReport report) => JsonFields.Line(json =>
    {
        json.WriteString("state", QuorumStateNames.NameOf(report.State));
        json.WriteBoolean("quorate", report.State == QuorumState.Quorate);
        json.WriteString("quorumType", report.Daemon?.QuorumType switch
        {
            QuorumType.Set => "set",
            QuorumType.Free => "free",
            _ => null,
        });
        json.WriteString("ringId", report.RingId?.ToString());
        if (report.RingId is null && report.RingSequence is { } sequence)
        {
            json.WriteNumber("ringSequence", sequence);
        }

        json.WriteNodes("members", report.Members);
        json.WriteString("transport", report.Daemon?.Transport switch
        {
            IpcConnectionType.SharedMemory => "sharedMemory",
            IpcConnectionType.Socket => "socket",
            _ => null,
        });
        json.WriteString("endpoint", report.Daemon?.Endpoint);
        json.WriteNumber("daemonPid", report.Daemon is { ProcessId: var pid and > 0 } ? pid : null);
        json.WriteString("error", report.Error);
        json.WriteString("basis", report.Basis);
        // The end of a lease, which no command asks for.
        json.WriteNull("validUntil");
        WriteDetails(json, report);
    });

    // What is not known is left out, and detailsError says so.
    private static void WriteDetails(Utf8JsonWriter json, StatusReport report)
    {
        ClusterView view = report.Details.View;
        if (view.ClusterName is { } name)
        {
            json.WriteString("clusterName", name);
        }

        if (view.Votes is { } votes)
        {
            json.WriteStartObject("votes");
            json.WriteNumber("expected", votes.Expected);
            json.WriteNumber("total", votes.Total);
            json.WriteNumber("quorum", votes.Quorum);
            json.WriteEndObject();
        }

        if (view.Nodes.Count > 0)
        {
            json.WriteObjects("nodes", view.Nodes, node =>
            {
                WriteNode(json, node);
                report.Pacemaker.View?.Write(json, node);
            });
        }

        if (report.Details.Explanation is { } explanation)
        {
            if (explanation.VotesToSpare is { } spare)
            {
                json.WriteNumber("votesToSpare", spare);
            }

            if (explanation.IsExclusive is { } exclusive)
            {
                json.WriteBoolean("exclusive", exclusive);
            }

            if (report.FencingToken is { } token)
            {
                json.WriteNumber("fencingToken", token);
            }

            json.WriteString("explanation", explanation.Text);
        }

        if (view.SettingsHash is { } hash)
        {
            json.WriteNumber("settingsHash", hash);
        }

        report.Without?.Write(json);
        WriteProblems(json, report);
    }

    private static void WriteProblems(Utf8JsonWriter json, StatusReport report)
    {
        if (report.Details.View.Nodes.Count > 0 || report.Details.Missing is { IsLate: true })
        {
            json.WriteProblems(report.Problems);
        }

        if (report.Details.Missing is { } missing)
        {
            json.WriteString("detailsError", missing.Text);
        }

        if (report.Pacemaker.Note is { } why)
        {
            json.WriteString("pacemakerError", why);
        }

        if (report.Pacemaker.View is { RemoteNodes.Count: > 0 } pacemaker)
        {
            json.WriteObjects("remoteNodes", pacemaker.RemoteNodes, node =>
            {
                json.WriteString("name", node.Name);
                pacemaker.Write(json, node, node.DescribeRemote());
            });
        }
    }

    private static void WriteNode(Utf8JsonWriter json, ClusterNode node)
    {
        json.WriteNumber("id", node.Id.Value);
        if (node.Name is { } name)
        {
            json.WriteString("name", name);
        }

        if (node.Votes is { } votes)
        {
            json.WriteNumber("votes", votes);
        }

        json.WriteString("state", Names.Of(node.State));
    }
}
