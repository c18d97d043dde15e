using System.Globalization;
using System.Text.Json;

namespace Quorum.Managed.Cli;

// Who leads an election, in one line. leader: null if nobody does.
internal static class LeaderText
{
    // billing: node2, since 12:35, chosen by Pacemaker
    public static string Of(string election, LeaderInfo? leader)
    {
        if (leader is null)
        {
            return $"{PrintableText.Of(election)}: nobody leads";
        }

        DateTimeOffset since = leader.Since.ToLocalTime();
        string time = since.ToString(
            since.Date == DateTimeOffset.Now.Date ? "HH:mm" : "yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture);
        string source = leader.Source == LeaderSource.Pacemaker ? "chosen by Pacemaker" : "elected";
        string value = leader.Value is { } published ? ", " + PrintableText.Of(published) : "";
        return $"{election}: {NameOf(leader)}, {(leader.Since == default ? "" : $"since {time}, ")}{source}{value}";
    }

    public static string NameOf(LeaderInfo leader) =>
        PrintableText.Of(leader.NodeName ?? $"node {leader.NodeId}");

    // known: the elections that exist.
    public static string NoSuchElection(string name, IEnumerable<string> known) =>
        $"nobody leads or stands for '{name}'. "
        + (string.Join(", ", known.Order(StringComparer.Ordinal)) is { Length: > 0 } list
            ? $"There are {list}."
            : "There is no election.");

    // why: null if somebody leads. standbys: null if nobody does. Both are null if the processes are not known.
    public static string JsonOf(string election, LeaderInfo? leader, NoLeader? why = null, Standbys? standbys = null) =>
        JsonFields.Line(json => Write(json, election, leader, why, standbys));

    private static void Write(
        Utf8JsonWriter json, string election, LeaderInfo? leader, NoLeader? why, Standbys? standbys)
    {
        json.WriteString("election", election);
        json.WriteNumber("node", leader?.NodeId.Value);
        json.WriteString("name", leader?.NodeName);
        json.WriteBoolean("local", leader?.IsThisNode);
        json.WriteString("since", leader is null || leader.Since == default
            ? null
            : leader.Since.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture));
        json.WriteString("source", leader?.Source switch
        {
            LeaderSource.Pacemaker => "pacemaker",
            LeaderSource.Election => "election",
            _ => null,
        });
        json.WriteString("value", leader?.Value);
        json.WriteString("cause", why?.Cause);
        json.WriteString("explanation", why?.Explanation);
        json.WriteBoolean("programLeads", standbys?.ProgramLeads);
        json.WriteNumber("standbys", standbys?.Count);
        json.WriteBoolean("hasSuccessor", standbys?.HasSuccessor);
        if ((why?.Processes ?? standbys?.Processes) is not { } processes)
        {
            json.WriteNull("processes");
            return;
        }

        json.WriteObjects("processes", processes, one =>
        {
            json.WriteNumber("node", one.Member.NodeId.Value);
            json.WriteString("name", one.NodeName);
            json.WriteNumber("pid", one.Process.ProcessId);
            json.WriteBoolean("container", one.Process.Answer?.IsInContainer);
            json.WriteString("role", one.Role);
            json.WriteBoolean("answered", one.Process.HasAnswered);
            json.WriteString("reason", one.Process.Answer?.Reason);
        });
    }
}
