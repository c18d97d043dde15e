using System.Diagnostics;
using System.Xml;

namespace Quorum.Managed.Programs;

// Asks Pacemaker, for all commands and for the gateway. It uses the tools crm_mon and cibadmin, which root and the
// group haclient may run, because Pacemaker's own protocol is not documented.
internal static class CrmMon
{
    // An idle cluster answers within 0.3 s. A Pacemaker that hangs must not hold up the answer about quorum.
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(2);

    // Matches crm_config unless the configuration keeps services away from nodes whose health is yellow. It always
    // matches the root too, because cibadmin fails if nothing matches.
    private const string YellowIsHarmless = "/cib | /cib/configuration/crm_config[not(.//nvpair["
        + "(@name='node-health-strategy' and @value='only-green') or "
        + "(@name='node-health-yellow' and @value='-INFINITY')])]";

    // A fencing erases a node's record of its resources, and a clean stop does not.
    private const string NodesWithRecords = "/cib/status/node_state[lrm/lrm_resources/lrm_resource]";

    // Pacemaker's part of a command's time limit: 2 s of the usual 5 s. A large cluster needs a longer limit.
    public static TimeSpan TimeoutWithin(TimeSpan commandTimeout) =>
        commandTimeout / 2 < DefaultTimeout ? commandTimeout / 2
        : commandTimeout * 0.4 > DefaultTimeout ? commandTimeout * 0.4
        : DefaultTimeout;

    // also: gets each element, as in CrmMonReader.Read. Throws OperationCanceledException only.
    public static async Task<PacemakerAnswer> AskAsync(
        TimeSpan timeout, CancellationToken cancellationToken, Action<string, XmlReader>? also = null)
    {
        long start = Stopwatch.GetTimestamp();
        (PacemakerAnswer? answer, ToolFailure? failure) = await PacemakerTool.AskAsync(
            ["crm_mon", "--output-as=xml", "--fence-history=3", "--inactive"],
            xml => CrmMonReader.Read(xml, also),
            timeout,
            cancellationToken).ConfigureAwait(false);
        if (answer?.View is not { } view)
        {
            // An old crm_mon names the option that it does not know, in any language.
            return answer ?? (PacemakerTool.Find("crm_mon") is null ? new(PacemakerOutcome.NotInstalled)
                : failure!.Text.Contains("output-as", StringComparison.Ordinal) ? new(PacemakerOutcome.TooOld)
                : new PacemakerAnswer(PacemakerOutcome.Silent) { Failure = failure });
        }

        // crm_mon says the same about a node that was fenced, and about one that came back and was stopped cleanly.
        HashSet<string?> back = [with(StringComparer.Ordinal)];
        if (view.Nodes.Any(static node => node is { IsOnline: false, IsUnclean: false, WasFenced: true })
            && await VisitMatchesAsync(NodesWithRecords, xml => back.Add(xml.GetAttribute("uname")))
                .ConfigureAwait(false) is null)
        {
            view = view.WithEachNode(node => node with { WasBack = back.Contains(node.Name) });
        }

        // crm_mon reports the colour of a node's health, but not what the colour means in this cluster.
        if (view.AllNodes.Any(static node => node.BadHealth is "yellow"))
        {
            bool isHarmless = false;
            failure = await VisitMatchesAsync(YellowIsHarmless, xml => isHarmless |= xml.Name is "crm_config")
                .ConfigureAwait(false);
            view = failure is null && isHarmless ? view.WithoutYellow() : view with { HealthFailure = failure };
        }

        return answer with { View = view };

        Task<ToolFailure?> VisitMatchesAsync(string path, Action<XmlReader> visit) => QueryAsync(
            ["--no-children", "--xpath", path], visit, timeout - Stopwatch.GetElapsedTime(start), cancellationToken);
    }

    // Asks cibadmin for a part of the configuration or the state. visit gets each element. Returns a failure if
    // nothing matches or there is no answer. visit may then still be running, so do not use what it has collected.
    public static async Task<ToolFailure?> QueryAsync(
        string[] arguments, Action<XmlReader> visit, TimeSpan timeout, CancellationToken cancellationToken) =>
        (await PacemakerTool.AskAsync(
            ["cibadmin", "--query", .. arguments], xml => PacemakerTool.Visit(xml, visit), timeout, cancellationToken)
            .ConfigureAwait(false)).Failure;
}
