using System.Diagnostics;
using System.Text;
using System.Xml;
using System.Xml.Linq;

namespace Quorum.Managed.Cli;

// Asks Pacemaker's scheduler what it would do, by the tool crm_simulate. That changes nothing in the cluster. All calls
// share one timeout. They throw OperationCanceledException only.
internal sealed class CrmSimulate(TimeSpan timeout, CancellationToken cancellationToken) : IAsyncDisposable
{
    // The tool gets the configuration back as cibadmin has written it, even with a character that XML forbids.
    private static readonly XmlWriterSettings Unchanged =
        new() { CheckCharacters = false, OmitXmlDeclaration = true, Encoding = new UTF8Encoding(false) };

    private readonly long _start = Stopwatch.GetTimestamp();
    private readonly PrivateFolder _folder = new(cancellationToken);

    // Whether a forecast takes much longer than crm_mon: from some 100 resources on, as pcs writes them.
    public static bool IsSlow =>
        new FileInfo("/var/lib/pacemaker/cib/cib.xml") is { Exists: true, Length: > 128 * 1024 };

    // Why the last call gave no answer. Null if it gave one.
    public ToolFailure? Failure { get; private set; }

    // The live configuration and state, as if these nodes had been told to stop. The option --node-down cannot do that:
    // it ignores remote nodes and shutdown-lock, and since Pacemaker 2.1.8 its XML has no actions.
    public async Task<XElement?> ReadCibAsync(string[] stopping)
    {
        XElement? cib = await AskAsync(["cibadmin", "--query"], XElement.Load);
        foreach ((int index, XElement state) in (cib?.Elements("status").Elements("node_state") ?? []).Index())
        {
            if (stopping.Contains(state.Text("uname"), StringComparer.Ordinal))
            {
                // What Pacemaker puts into the state of such a node. shutdown-lock-limit counts from this time.
                string id = $"quorum-{index}";
                state.AddFirst(Cib.Element("transient_attributes", id, Cib.Element(
                    "instance_attributes",
                    id + "a",
                    Cib.Pair(id + "b", "shutdown", $"{DateTimeOffset.UtcNow.ToUnixTimeSeconds()}"))));
            }
        }

        return cib;
    }

    // Gives visit each element of the scheduler's decision about a saved input. False without a complete answer.
    public Task<bool> RunAsync(string file, Action<XmlReader> visit) =>
        InFolderAsync(folder => RunToolAsync(folder, "--run", file, visit));

    public Task<bool> RunAsync(XElement cib, Action<XmlReader> visit) =>
        InFolderAsync(folder => RunToolAsync(folder, "--run", Save(cib, folder), visit));

    // The configuration and state after all planned actions have succeeded. Null without an answer.
    public Task<XElement?> SimulateAsync(XElement cib) => InFolderAsync(async folder =>
    {
        string result = Path.Combine(folder, "result.xml");
        if (!await RunToolAsync(folder, "--simulate", Save(cib, folder), static _ => { }, "--save-output", result)
            || !File.Exists(result))
        {
            return null;
        }

        await using FileStream file = File.OpenRead(result);
        (XElement? after, string problem) = PacemakerTool.Parse(file, XElement.Load);
        Failure = after is null ? ToolFailure.Failed("crm_simulate", problem) : null;
        return after;
    });

    public ValueTask DisposeAsync() => _folder.DisposeAsync();

    private static string Save(XElement cib, string folder)
    {
        string file = Path.Combine(folder, "input.xml");
        using FileStream stream = File.Create(file);
        using XmlWriter writer = XmlWriter.Create(stream, Unchanged);
        cib.Save(writer);
        return file;
    }

    private async Task<T?> InFolderAsync<T>(Func<string, Task<T?>> work)
    {
        try
        {
            return await work(_folder.Create());
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Failure = new(
                ToolFailureKind.NotStarted,
                $"crm_simulate's input cannot be saved in {Path.GetTempPath()} ({e.Message.TrimEnd('.')}). Set TMPDIR "
                    + "to another folder");
            return default;
        }
    }

    // crm_simulate copies its input. If it is killed, that copy must not stay in Pacemaker's folder.
    private async Task<bool> RunToolAsync(
        string folder, string mode, string file, Action<XmlReader> visit, params string[] more)
    {
        ToolStatus? status = await AskAsync(
            ["crm_simulate", mode, "--output-as=xml", "--show-failcounts", "--xml-file", file, .. more],
            xml => PacemakerTool.Visit(xml, visit),
            "CIB_shadow_dir=" + folder);
        if (status is { Code: not "0" })
        {
            Failure = ToolFailure.Failed("crm_simulate", status.Words);
        }
        else if (Failure?.Text.Contains("output-as", StringComparison.Ordinal) == true)
        {
            // An old crm_simulate names the option that it does not know, in any language.
            Failure = Failure with { Text = Failure.Text + ". The forecast needs Pacemaker 2.1 or later" };
        }

        return Failure is null;
    }

    private async Task<T?> AskAsync<T>(string[] command, Func<XmlReader, T?> read, params string[] environment)
        where T : class
    {
        using CancellationTokenSource end =
            CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _folder.Signalled);
        (T? answer, Failure) = await PacemakerTool.AskAsync(
            command, read, timeout - Stopwatch.GetElapsedTime(_start), end.Token, environment);
        return answer;
    }
}
