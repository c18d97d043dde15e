using System.Globalization;
using System.Text;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

/// <summary>
/// <c>quorum exec</c> as a process with a simulated cluster. The judge is outside: which processes live, what was
/// written, which exit code came. Each process of a test carries a variable of the test in its environment; so it is
/// found, and ended when the test ends.
/// </summary>
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
[Parallelizable(ParallelScope.All)]
[Category(Lane.Slow)]
public abstract class ExecFixture
{
    // For tests in which --max-staleness has to pass. Until then a busy machine must not use it up.
    protected const string Staleness = "20s";

    private readonly string _mark = "QUORUM_TEST_RUN=" + Guid.NewGuid().ToString("N");

    // The processes that were there before the test. To read their environment at each look would take long.
    private readonly HashSet<string> _older = [.. Directory.GetDirectories("/proc")];

    private readonly List<int> _guards = [];

    // A limit of processes counts all those of a user, so two runs on one machine take different users.
    private protected static uint OwnUser { get; } = 62000 + ((uint)Environment.ProcessId % 2000);

    private protected static string Program => CommandProcess.PublicProgram;

    private protected static string WitnessProgram => Witness.Require(Assert.Ignore, Assert.Fail);

    // A script that waits until it gets SIGTERM; then it says so and ends with 0.
    private protected static string Obedient => $"exec {WitnessProgram} exit=0";

    // A script that says which signals it gets, and goes on. Only SIGKILL ends it and its child.
    private protected static string Stubborn => $"exec {WitnessProgram}";

    protected QuorumSimulator Simulator { get; private set; } = null!;

    // Empty at first.
    protected string Folder { get; private set; } = null!;

    protected virtual IpcConnectionType Transport => IpcConnectionType.SharedMemory;

    [SetUp]
    public void StartSimulator()
    {
        Simulator = QuorumSimulator.Start(
            options: new() { AllowedUserIds = [65534, 64022, OwnUser], Transport = Transport });
        Folder = Directory.CreateTempSubdirectory("quorum-exec-").FullName;
    }

    [TearDown]
    public async Task EndEverything()
    {
        List<int> living = Living();
        living.ForEach(static process => Kill(process, NodeProcess.Kill));
        await Task.WhenAll(living.Select(GoneAsync));

        // A guard that is killed with its exec leaves its control group, and the next guard with that pid gets none.
        living.Concat(_guards).ToList().ForEach(CommandCgroup.RemoveFor);

        await Simulator.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }

    private protected static void Kill(int process, int signal) =>
        _ = Libc.Kill(process, (SignalNumber)signal);

    private protected static async Task<int> StartedAsync(NodeProcess exec)
    {
        string line = await exec.ReadUntilAsync(
            static line => line.StartsWith("start", StringComparison.Ordinal), Wait.Bound);
        return int.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture);
    }

    private protected static async Task<string> ReadAsync(NodeProcess exec, string expected) =>
        await exec.ReadUntilAsync(line => string.Equals(line, expected, StringComparison.Ordinal), Wait.Bound);

    private protected static Task<CommandResult> EndAsync(NodeProcess process) => process.WaitAsync(Wait.Bound);

    private protected static Task SaysAsync(NodeProcess exec, string text) => Wait.UntilAsync(
        () => exec.Error.Contains(text, StringComparison.Ordinal), $"\"{text}\" in standard error: {exec.Error}");

    private protected static Task GoneAsync(int process) =>
        Wait.UntilAsync(() => !IsAlive(process), $"the end of process {process}");

    private protected static char StateOf(int process)
    {
        try
        {
            string stat = File.ReadAllText($"/proc/{process}/stat");
            return stat[stat.LastIndexOf(')') + 2];
        }
        catch (IOException)
        {
            return 'X';
        }
    }

    private protected static string NameOf(int process) => File.ReadAllText($"/proc/{process}/comm").Trim();

    // The fields after the name are the state and the parent.
    private protected static int ParentOf(int process) => int.Parse(
        File.ReadAllText($"/proc/{process}/stat").Split(") ")[^1].Split(' ')[1], CultureInfo.InvariantCulture);

    private protected static bool IsAlive(int process) => StateOf(process) is not ('Z' or 'X');

    private protected string[] Words(string[] options, params string[] command) =>
    [
        Program,
        "exec",
        "--endpoint",
        Simulator.Endpoint,
        "--recovery-settle",
        "1ms",
        // A loaded machine must not look like a loss. The tests of a standstill have their own.
        .. options.Contains("--max-staleness", StringComparer.Ordinal) ? [] : (string[])["--max-staleness", "1m"],
        .. options,
        .. command,
    ];

    // Starts a whole command line, for example of a shell that starts exec.
    private protected NodeProcess Start(params string[] command)
    {
        string[] mark = _mark.Split('=');
        KeyValuePair<string, string>[] environment =
        [
            new(mark[0], mark[1]), new("FOLDER", Folder), new("QUORUM", string.Join(' ', Words([]))),
        ];
        return NodeProcess.Start(command, environment);
    }

    // On a busy machine the default grace could pass before the command has said "term". A lease limits the grace.
    private protected NodeProcess Exec(string script, params string[] options) => Start(Words(
        options.Intersect(["--grace", "--strict", "--leader"]).Any() ? options : ["--grace", "1h", .. options],
        "--",
        "sh",
        "-c",
        script));

    // The script of bash starts exec with "$@" or $QUORUM.
    private protected NodeProcess InShell(string script, params string[] words) =>
        Start(["bash", "-c", script, "bash", .. words]);

    // Ends a command that goes on, after a grace in which it says the word.
    private protected async Task<CommandResult> EndAfterGraceAsync(
        Func<string, NodeProcess> start, Action<NodeProcess> end, string word) => await GrowingLimit.RunAsync(
        TimeSpan.FromMilliseconds(300),
        async grace =>
        {
            Simulator.Cluster.Heal();
            await using NodeProcess exec = start($"{grace.TotalMilliseconds}ms");
            await StartedAsync(exec);
            end(exec);
            return await EndAsync(exec);
        },
        result => result.Output.Contains(word, StringComparison.Ordinal));

    private protected async Task<CommandResult> RunAsync(params string[] command)
    {
        await using NodeProcess process = Start(command);
        process.CloseInput();
        return await EndAsync(process);
    }

    private protected async Task<string> ScriptAsync(string name, string text)
    {
        string path = Path.Combine(Folder, name);
        await File.WriteAllTextAsync(path, text);
        Assert.That((await RunAsync("chmod", "755", path)).ExitCode, Is.Zero);
        return path;
    }

    // Ignored with the reason where this is not root; a failure on CI.
    private protected static void RequireRoot(string why) => Requirement.Check(
        Environment.IsPrivilegedProcess ? Rights.WhyNoOtherUser : "needs root " + why, Assert.Ignore, Assert.Fail);

    // Pacemaker names this node, for an exec with --leader-source pacemaker. Null: it names it no more.
    private protected void Name(string election, string? key = "version=1 token=7 since=1") =>
        Simulator.SetKey("quorum_managed.leader." + election, key is null ? null : CmapValue.Of(key));

    // As a reload of corosync does. A lease is nearly as long.
    private protected void SetConsensus(TimeSpan timeout) =>
        Simulator.SetKey("runtime.config.totem.consensus", CmapValue.Of((uint)timeout.TotalMilliseconds));

    // The lease is renewed no more, and a reload makes it so short that it is over. Needs --lease-margin 1ms.
    private protected void EndLeaseByReload()
    {
        Simulator.Cluster.Freeze(1);
        SetConsensus(TimeSpan.FromMilliseconds(100));
    }

    private protected void LoseQuorum() => Simulator.Cluster.Partition([1], [2, 3]);

    // The guard of an exec. The process that it has forked for the command has its name until it becomes the command.
    private protected int GuardOf(NodeProcess exec)
    {
        int[] named = [.. Living().Where(static process => NameOf(process) == "quorum-guard")];
        _guards.Add(named.Single(process => process != exec.Pid && !named.Contains(ParentOf(process))));
        return _guards[^1];
    }

    // The process that waits to become the command. Once it exists, the guard has finished its own start.
    private protected async Task<int> PreparedAsync()
    {
        int waiting = 0;
        await Wait.UntilAsync(
            () => (waiting = Living().Find(static process => NameOf(ParentOf(process)) == "quorum-guard")) > 0,
            "the process that waits");
        return waiting;
    }

    private protected Task NothingLivesAsync() => Wait.UntilAsync(
        () => Living().Count == 0,
        "the end of all processes: " + string.Join(", ", Living().Select(Describe)));

    private protected List<int> Living()
    {
        List<int> found = [];
        string[] all = Directory.GetDirectories("/proc");
        // A number can be given again.
        _older.IntersectWith(all);
        foreach (string directory in all.Except(_older))
        {
            if (int.TryParse(Path.GetFileName(directory), CultureInfo.InvariantCulture, out int process)
                && IsMine(directory)
                && IsAlive(process))
            {
                found.Add(process);
            }
        }

        return found;
    }

    private static string Describe(int process)
    {
        try
        {
            return process + " " + File.ReadAllText($"/proc/{process}/cmdline").Replace('\0', ' ');
        }
        catch (IOException)
        {
            return process + " (gone)";
        }
    }

    private bool IsMine(string directory)
    {
        try
        {
            return File.ReadAllBytes(directory + "/environ").AsSpan().IndexOf(Encoding.ASCII.GetBytes(_mark)) >= 0;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
