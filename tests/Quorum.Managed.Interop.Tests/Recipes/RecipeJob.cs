using System.Globalization;
using System.Text.RegularExpressions;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests.Recipes;

/// <summary>A recipe that runs on a node, and what its job has done so far. For one caller at a time.</summary>
internal sealed class RecipeJob(Recipe recipe, CorosyncNode node) : IAsyncDisposable
{
    private readonly List<string> _lines = [];

    // Null for a recipe that only asks the program of another one.
    private NodeProcess? _process = recipe.Command.Length > 0 ? node.Start(recipe.Command) : null;
    private bool _saysWorking = recipe.WorkingLine is null;
    private int _silentUpdates;
    private int? _command;

    public Recipe Recipe => recipe;

    /// <summary>How often the job was seen to start.</summary>
    public int Starts { get; private set; }

    /// <summary>At how many updates in a row the job was at work without a break. Zero while it is stopped.</summary>
    public int Streak { get; private set; }

    /// <summary>What the job has printed.</summary>
    public IReadOnlyList<string> Lines => _lines;

    /// <summary>Reads the job's output and asks its probe.</summary>
    public async Task UpdateAsync()
    {
        _silentUpdates++;
        ReadOutput();
        if (_process is { HasExited: true } ended)
        {
            CommandResult end = await ended.WaitAsync(Wait.Bound);
            // As with systemd's Restart=on-failure. quorum-notify@ ends at each loss of its lease, and on a busy
            // machine exec can lose its guard and work can outlive its grace. samples/Container ends with 75.
            Assert.That(end.ExitCode is 1 or 2 or 75, $"exit code {end.ExitCode} of {this}");
            TestContext.Out.WriteLine($"{recipe} on node {node.Id} has ended with {end.ExitCode}, and starts again");
            await ended.DisposeAsync();
            _lines.Add($"exit code {end.ExitCode}: {end.Error}");
            _saysWorking = recipe.WorkingLine is null;
            Streak = 0;
            _process = node.Start(recipe.Command);
        }

        bool isWorking = _saysWorking
            && (recipe.SilentUpdates is null || _silentUpdates < recipe.SilentUpdates)
            && (_command is null || Directory.Exists($"/proc/{_command}"))
            && await recipe.Probe(node);
        Starts += isWorking && Streak == 0 ? 1 : 0;
        Streak = isWorking ? Streak + 1 : 0;
    }

    /// <summary>Sends SIGTERM, as systemd does, and waits for the end.</summary>
    public async Task StopAsync()
    {
        _process!.Signal(NodeProcess.Terminate);
        await Wait.UntilAsync(() => _process.HasExited, $"the end of {recipe}");
        ReadOutput();
    }

    public override string ToString() =>
        $"{recipe} on node {node.Id}, {Starts} starts, {(Streak > 0 ? "at work" : "stopped")}:\n"
        + $"{string.Join('\n', _lines.TakeLast(20))}\n{_process?.Error}";

    public ValueTask DisposeAsync() => _process?.DisposeAsync() ?? ValueTask.CompletedTask;

    private static bool Matches(string line, string? pattern) => pattern is not null && Regex.IsMatch(line, pattern);

    private void ReadOutput()
    {
        while (_process?.TryReadLine() is { } line)
        {
            _lines.Add(line);
            _silentUpdates = Matches(line, recipe.WorkingLine) ? 0 : _silentUpdates;
            _saysWorking = Matches(line, recipe.WorkingLine) || (_saysWorking && !Matches(line, recipe.StoppedLine));
            if (line.Split(' ') is ["pid", string pid])
            {
                _command = int.Parse(pid, CultureInfo.InvariantCulture);
                Streak = 0;
            }

            Streak = _saysWorking ? Streak : 0;
        }
    }
}
