using System.Globalization;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Pacemaker;

/// <summary>A real Pacemaker cluster, by <c>tests/pacemaker/cluster</c>. It ends with the test process too.</summary>
internal sealed class PacemakerCluster : IAsyncDisposable
{
    // A cluster needs half a minute to start, and more on a busy machine.
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    private static readonly string Program = Path.Combine(Repository.Root, "tests/pacemaker/cluster");

    private readonly List<KeyValuePair<string, string>> _environment =
        [new("PACEMAKER_DIR", Directory.CreateTempSubdirectory("quorum-pacemaker-").FullName + "/cluster")];

    private readonly NodeProcess _guard;

    // The guard removes the cluster when its input ends, even if this process was killed. So it must not be a child of
    // this process, which would be killed too. Its output ends when it has done its work.
    private PacemakerCluster() =>
        _guard = NodeProcess.Start(["setsid", "--fork", Program, "guard"], _environment);

    /// <summary>The variables by which a script finds this cluster.</summary>
    public KeyValuePair<string, string>[] Variables => [.. _environment];

    /// <summary>What the power switch has done: a line for each node that it has turned off.</summary>
    public string Fencings
    {
        get
        {
            string log = _environment[0].Value + "/switch/log";
            return File.Exists(log) ? File.ReadAllText(log) : "";
        }
    }

    /// <summary>Ignores the test, with the reason, where no Pacemaker can run. On CI that is a failure.</summary>
    public static void Require()
    {
        string[] missing =
        [
            .. new[] { "pacemakerd", "crm_resource", "python3" }.Where(static program => !Corosync.IsInstalled(program)),
        ];
        Requirement.Check(
            Corosync.WhyNot ?? (missing.Length == 0 ? null : $"Not installed: {string.Join(", ", missing)}."),
            Assert.Ignore,
            Assert.Fail);
    }

    /// <summary>Starts a cluster. The settings are variables of the script.</summary>
    public static async Task<PacemakerCluster> StartAsync(int nodes, params KeyValuePair<string, string>[] settings)
    {
        PacemakerCluster cluster = new();
        cluster._environment.AddRange(settings);
        try
        {
            await cluster.RunAsync("up", nodes.ToString(CultureInfo.InvariantCulture));
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>A command of the script.</summary>
    public NodeProcess Script(params string[] words) =>
        NodeProcess.Start([Program, .. words], _environment);

    /// <summary>Waits for its success.</summary>
    public async Task<string> RunAsync(params string[] words)
    {
        await using NodeProcess process = Script(words);
        process.CloseInput();
        CommandResult result = await process.WaitAsync(Patience);
        Assert.That(result.ExitCode, Is.Zero, $"{string.Join(' ', words)}: {result.Output}{result.Error}");
        return result.Output;
    }

    public async ValueTask DisposeAsync()
    {
        _guard.CloseInput();
        await _guard.WaitAsync(Patience);
        await _guard.DisposeAsync();
        Directory.Delete(Path.GetDirectoryName(_environment[0].Value)!);
    }
}
