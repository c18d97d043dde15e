using System.Diagnostics;
using System.Xml;

namespace Quorum.Managed.Programs;

// Asks Pacemaker by its tool crm_mon, which root and the group haclient may use. Pacemaker's own protocol is not
// documented.
internal static class CrmMon
{
    // An idle cluster answers within 0.3 s. A Pacemaker that hangs must not hold up the answer about quorum.
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    public const string TooOld =
        "the program crm_mon on this machine cannot answer in XML. Pacemaker 2.0.3 and later can";

    // The most that exec takes for an answer. A broken one might never end.
    public const int MostCharacters = 16 * 1024 * 1024;

    // The tool is in sbin, which is not in every user's path.
    private static readonly string[] SystemFolders = ["/usr/sbin", "/sbin", "/usr/local/sbin"];

    // No answer where there is no Pacemaker, where it does not run, does not answer in time, or does not let this
    // process in. Throws OperationCanceledException only. timeout: the time limit of the whole command.
    public static async Task<PacemakerAnswer> ReadAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        Find("crm_mon") is { } program
            ? await AskAsync(program, PatienceWithin(timeout), cancellationToken).ConfigureAwait(false)
            : default;

    // Pacemaker's part of a command's time limit: 2 s of the usual 5 s. A large cluster needs a longer limit.
    public static TimeSpan PatienceWithin(TimeSpan timeout) =>
        timeout / 2 < Patience ? timeout / 2 : timeout * 0.4 > Patience ? timeout * 0.4 : Patience;

    // Asks a program that answers as crm_mon does. also: gets each element, as in CrmMonReader.Read.
    public static async Task<PacemakerAnswer> AskAsync(
        string program,
        TimeSpan patience,
        CancellationToken cancellationToken,
        Action<string, XmlReader>? also = null)
    {
        long start = Stopwatch.GetTimestamp();
        bool isRefused = false;
        (PacemakerView? view, string errors) = await XmlProgram.AskAsync(
            program,
            ["--output-as=xml", "--fence-history=3", "--inactive"],
            reader => CrmMonReader.Read(reader, (section, element) =>
            {
                isRefused |= CrmMonReader.IsRefusal(element);
                also?.Invoke(section, element);
            }),
            patience,
            cancellationToken).ConfigureAwait(false);
        return view is null
            ? new PacemakerAnswer(null, IsFromTooOld(errors), isRefused)
            : new PacemakerAnswer(
                await AddReturnsAsync(view, patience - Stopwatch.GetElapsedTime(start), cancellationToken)
                    .ConfigureAwait(false));
    }

    // Asks cibadmin for a part of the cluster's configuration or state. visit gets the reader at each element. False
    // without an answer, and if nothing matches.
    public static async Task<bool> QueryAsync(
        string[] arguments, Action<XmlReader> visit, TimeSpan patience, CancellationToken cancellationToken) =>
        Find("cibadmin") is { } program && await XmlProgram
            .VisitAsync(program, ["--query", .. arguments], visit, patience, cancellationToken).ConfigureAwait(false);

    // Whether these are the words of a crm_mon that does not know the option for XML, in any language.
    public static bool IsFromTooOld(string? errors) => errors?.Contains("output-as", StringComparison.Ordinal) == true;

    // Where a program of this name is: crm_mon, pcs. Null if it is not installed.
    public static string? Find(string name) => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':')
        .Where(static folder => folder.StartsWith('/'))
        .Concat(SystemFolders)
        .Select(folder => Path.Combine(folder, name))
        .FirstOrDefault(File.Exists);

    // crm_mon says the same about a node that was fenced and about one that came back and was then stopped cleanly. But
    // a fencing erases the node's record of its resources, and a clean stop does not.
    private static async Task<PacemakerView> AddReturnsAsync(
        PacemakerView view, TimeSpan patience, CancellationToken cancellationToken)
    {
        HashSet<string?> back = [];
        return view.Nodes.Any(static node => node is { IsOnline: false, IsUnclean: false, WasFenced: true })
            && await QueryAsync(
                ["--no-children", "--xpath", "/cib/status/node_state[lrm/lrm_resources/lrm_resource]"],
                element => back.Add(element.GetAttribute("uname")),
                patience,
                cancellationToken).ConfigureAwait(false)
            ? view with { Nodes = [.. view.Nodes.Select(node => node with { WasBack = back.Contains(node.Name) })] }
            : view;
    }
}

// IsTooOld: Pacemaker may well run, but this version of crm_mon cannot be asked. IsRefused: this user may not ask.
internal readonly record struct PacemakerAnswer(PacemakerView? View, bool IsTooOld = false, bool IsRefused = false);
