using System.Globalization;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Cli;

// A status report as text.
internal static class StatusText
{
    // A stall that is older than this explains nothing about the present state.
    private static readonly TimeSpan StallNews = TimeSpan.FromDays(1);

    // Without quorum, thousands of services can be stopped.
    private const int MostProblems = 12;

    public static void Write(TextWriter writer, StatusReport report)
    {
        Line(writer, "quorate", report.State switch
        {
            // The warning is in the first line, because the answer "quorate" cannot be relied upon.
            QuorumState.Quorate when report.Details.View.TooManyVotes is { } warning => $"yes ({warning})",
            QuorumState.Quorate => "yes",
            QuorumState.Inquorate => "no",
            _ => "unknown",
        });
        if (report.RingId is null && report.RingSequence is { } sequence)
        {
            Line(writer, "ring", $"sequence {sequence} (model v0 does not report the ring's node)");
        }
        else
        {
            Line(writer, "ring id", report.RingId?.ToString());
        }

        Line(writer, "members", report.Members is { } members ? string.Join(' ', members) : null);
        Line(writer, "quorum type", report.Daemon?.QuorumType switch
        {
            QuorumType.Set => "set",
            QuorumType.Free => "free (no quorum provider is configured)",
            _ => null,
        });
        Line(writer, "transport", report.Daemon is { Transport: var transport } ? DaemonInfo.NameOf(transport) : null);
        Line(writer, "endpoint", report.Daemon?.Endpoint);
        Line(writer, "daemon pid", report.Daemon is { ProcessId: var pid and > 0 }
            ? pid.ToString(CultureInfo.InvariantCulture)
            : "not visible in this PID namespace");
        // Scripts take the lines above by their number: a new line has its place below.
        Line(writer, "basis", report.Basis switch
        {
            "noStall" => "corosync's answer, and its record: it has not stalled recently",
            "none" => "corosync's answer alone",
            _ => report.Basis,
        });
        WriteDetails(writer, report);
    }

    // What is not known is left out, and a sentence says so.
    private static void WriteDetails(TextWriter writer, StatusReport report)
    {
        ClusterView view = report.Details.View;
        if (view.ClusterName is { } name)
        {
            Line(writer, "cluster", PrintableText.Of(name));
        }

        if (view.Votes is { } votes)
        {
            string counts = $"{votes.Total} of {votes.Expected} expected, {votes.Quorum} needed";
            Line(writer, "votes", counts);
        }

        foreach (ClusterNode node in view.Nodes)
        {
            string nodeName = node.Name is { } known ? PrintableText.Of(known) + ", " : "";
            string nodeVotes = node.Votes is { } count ? $", {count} {(count == 1 ? "vote" : "votes")}" : "";
            Line(writer, $"node {node.Id}", nodeName + Names.Of(node.State) + nodeVotes);
        }

        if (view.SettingsHash is { } hash)
        {
            Line(writer, "settings", $"hash {hash}");
        }

        foreach (string sentence in Sentences(report))
        {
            writer.WriteLine(PrintableText.Of(sentence));
        }

        if (report is { State: QuorumState.Quorate, Members: { } members }
            && ClusterOfOne.Is(view.ConfiguredVotes, members))
        {
            writer.WriteLine(ClusterOfOne.Warning);
        }
    }

    // The sentences below the table: what the state means, and its possible causes.
    private static IEnumerable<string> Sentences(StatusReport report)
    {
        StatusDetails details = report.Details;
        IReadOnlyList<ClusterProblem> problems = report.Problems;
        if (details.Explanation is { } explanation)
        {
            yield return explanation.Summary;
            string? remedy = report.Pacemaker.View is { } running
                ? PacemakerText.Remedy(explanation, running, details.View, PacemakerTool.Find("pcs") is not null)
                : explanation.Remedy;

            // The remedy for an isolated node is in the line of that problem.
            if (remedy is not null && problems.All(static problem => problem.Kind != ProblemKind.NodeIsolated))
            {
                yield return remedy;
            }
        }

        // Late details and a refused reload are among the problems.
        if (details.Missing is { IsLate: false } missing
            && !missing.Why.StartsWith(ConfigurationReader.RefusedReload, StringComparison.Ordinal))
        {
            yield return missing.Text;
        }

        int shown = problems.Count > MostProblems ? MostProblems - 1 : problems.Count;
        foreach (ClusterProblem problem in problems.Take(shown))
        {
            yield return problem.Line;
        }

        if (problems.Count > shown)
        {
            yield return $"There are {problems.Count - shown} more problems. See 'quorum status --json'.";
        }

        foreach (string sentence in PacemakerText.Sentences(report.Pacemaker, details.View))
        {
            yield return sentence;
        }

        if (Upgrade(report) is { } upgrade)
        {
            yield return upgrade;
        }

        if (details.Stall is { End: { } end, Length: var length } && DateTimeOffset.UtcNow - end < StallNews)
        {
            yield return string.Create(
                CultureInfo.InvariantCulture,
                $"corosync stalled for {length.TotalSeconds:F1} s until {end.UtcDateTime:HH:mm:ss} UTC: the machine "
                + $"was suspended, frozen or overloaded.");
        }

        // corosync counts a link as down once when it starts.
        foreach (LinkStatistics link in details.Links.Where(static link => link.DownCount > 1))
        {
            string? name = details.View.Nodes.FirstOrDefault(node => node.Id == link.Node)?.Name;
            string times = link.DownCount == 2 ? "once" : $"{link.DownCount - 1} times";
            yield return $"Link {link.Link} to {name ?? $"node {link.Node}"} went down {times} since corosync started.";
        }
    }

    // What corosync 3.2.0 refuses unless its packager has built it in. Daemons before 3.1 have other defaults,
    // and show no ring id.
    private static string? Upgrade(StatusReport report)
    {
        ClusterView view = report.Details.View;
        return report.RingId is null ? null
            : view.Transport is "udp" or "udpu" ? Outdated($"the transport {view.Transport}")
            : view.Encryption switch
            {
                EncryptionSetting.Off => Outdated("no encryption (crypto_cipher)"),
                EncryptionSetting.Default => "corosync.conf names no cipher (crypto_cipher). corosync up to 3.1.10 "
                    + "then does not encrypt. corosync 3.2.0 encrypts and needs a key, unless 'corosync -v' lists "
                    + "'unencrypted'.",
                _ => null,
            };

        static string Outdated(string setting) =>
            $"corosync.conf has {setting}. corosync 3.2.0 does not start with that, unless it was built to allow it.";
    }

    private static void Line(TextWriter writer, string name, string? value) =>
        writer.WriteLine($"{name,-12} {value ?? "not known"}");
}
