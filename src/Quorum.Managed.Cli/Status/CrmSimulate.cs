using System.Xml;

namespace Quorum.Managed.Cli;

// Asks Pacemaker's scheduler what it would do, by the tool crm_simulate. That changes nothing in the cluster.
internal static class CrmSimulate
{
    // visit gets the reader at each element. False without a complete answer. Throws OperationCanceledException only.
    public static async Task<bool> RunAsync(
        IEnumerable<string> arguments, Action<XmlReader> visit, TimeSpan patience, CancellationToken cancellationToken)
    {
        if (CrmMon.Find("crm_simulate") is not { } program)
        {
            return false;
        }

        try
        {
            // The tool copies the configuration. If it is killed, the copy must not stay in Pacemaker's folder.
            DirectoryInfo folder = Directory.CreateTempSubdirectory("quorum-");
            try
            {
                return await XmlProgram.VisitAsync(
                    program,
                    ["--run", "--output-as=xml", .. arguments],
                    visit,
                    patience,
                    cancellationToken,
                    new("CIB_shadow_dir", folder.FullName));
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
}
