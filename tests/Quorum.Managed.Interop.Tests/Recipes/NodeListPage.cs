using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Recipes;

/// <summary>Runs the commands of docs/node-list.md, and makes the edits that it describes.</summary>
internal static class NodeListPage
{
    private static readonly string Text = File.ReadAllText(Path.Combine(Repository.Root, "docs/node-list.md"));

    /// <summary>Runs a block of bash below a heading, and returns its output. Each command must succeed.</summary>
    public static async Task<string> RunAsync(CorosyncNode node, string heading, int block = 0)
    {
        string commands = Text.Split($"\n## {heading}\n")[1].Split("```bash\n")[block + 1].Split("```")[0];

        // A busy machine needs more than the command's default timeout.
        string quorum = $"quorum() {{ \"$0\" \"$@\" --timeout {Wait.Bound.TotalSeconds}s; }}\n";
        CommandResult result = await node.RunAsync("bash", "-ec", quorum + commands, QuorumCli.Program);
        Assert.That(result.ExitCode, Is.Zero, result.ToString());
        return result.Output;
    }

    public static string FileOf(this CorosyncCluster cluster, int node) =>
        $"{cluster.StateDirectory}/node{node}/etc/corosync.conf";

    /// <summary>Edits the corosync.conf of these nodes with a script for <c>sed -E</c>.</summary>
    public static Task EditAsync(this CorosyncCluster cluster, int[] nodes, string script) =>
        cluster.Node(1).SucceedAsync(["sed", "-Ei", script, .. nodes.Select(cluster.FileOf)]);

    /// <summary>The script that deletes these nodes from the node list.</summary>
    public static string Without(params int[] nodes) =>
        $@"/node \{{/{{:a;N;/\}}/!ba;/nodeid: ({string.Join('|', nodes)})\n/d}}";
}
