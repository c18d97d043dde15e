using System.Diagnostics;
using System.Xml;

namespace Quorum.Managed.Cli;

// Asks Pacemaker's scheduler what it would do, by the tool crm_simulate. That changes nothing in the cluster.
internal static class CrmSimulate
{
    // Whether a forecast takes much longer than crm_mon: from some 100 resources on, as pcs writes them.
    public static bool IsSlow =>
        new FileInfo("/var/lib/pacemaker/cib/cib.xml") is { Exists: true, Length: > 128 * 1024 };

    // Gives visit each element of the scheduler's decision about a saved input, or about the live cluster if input is
    // null. False without a complete answer. Throws OperationCanceledException only.
    public static async Task<bool> RunAsync(
        string? input,
        string[] stopping,
        Action<XmlReader> visit,
        TimeSpan patience,
        CancellationToken cancellationToken)
    {
        long start = Stopwatch.GetTimestamp();
        try
        {
            // crm_simulate copies its input too. If it is killed, that copy must not stay in Pacemaker's folder.
            DirectoryInfo folder = Directory.CreateTempSubdirectory("quorum-");
            try
            {
                string copy = Path.Combine(folder.FullName, "input.xml");
                input ??= (await PacemakerTool.AskAsync(
                    ["cibadmin", "--query"], xml => Copy(xml, copy, stopping), patience, cancellationToken)).Answer;
                return input is not null && (await PacemakerTool.AskAsync(
                    ["crm_simulate", "--run", "--output-as=xml", "--show-failcounts", "--xml-file", input],
                    xml => PacemakerTool.Visit(xml, visit),
                    patience - Stopwatch.GetElapsedTime(start),
                    cancellationToken,
                    "CIB_shadow_dir=" + folder.FullName)).Answer is not null;
            }
            finally
            {
                folder.Delete(recursive: true);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    // Saves the cluster's state as if these nodes had been told to stop. The option --node-down cannot do that: it
    // ignores remote nodes and shutdown-lock, and since Pacemaker 2.1.8 its XML has no actions.
    private static string Copy(XmlReader xml, string file, string[] stopping)
    {
        using XmlWriter copy = XmlWriter.Create(File.Create(file), new() { CloseOutput = true });
        while (xml.Read())
        {
            if (xml.NodeType == XmlNodeType.Element)
            {
                copy.WriteStartElement(xml.Name);
                copy.WriteAttributes(xml, defattr: false);
                if (xml.Name is "node_state" && stopping.Contains(xml.GetAttribute("uname"), StringComparer.Ordinal))
                {
                    // What Pacemaker puts into the state of such a node. shutdown-lock-limit counts from this time.
                    string id = $"quorum-{Array.IndexOf(stopping, xml.GetAttribute("uname"))}";
                    copy.WriteRaw($"<transient_attributes id='{id}'><instance_attributes id='{id}a'><nvpair id='{id}b' "
                        + $"name='shutdown' value='{DateTimeOffset.UtcNow.ToUnixTimeSeconds()}'/>"
                        + "</instance_attributes></transient_attributes>");
                }
            }

            if (xml.NodeType == XmlNodeType.EndElement || xml.IsEmptyElement)
            {
                copy.WriteEndElement();
            }
        }

        return file;
    }
}
