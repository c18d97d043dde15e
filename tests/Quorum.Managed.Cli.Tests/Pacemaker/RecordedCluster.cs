using System.Runtime.Versioning;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Cli.Tests;

// A simulated corosync of three nodes, beside tools of Pacemaker that repeat what the real ones have answered.
// tests/pacemaker/states.py records the files in Answers.
[UnsupportedOSPlatform("windows")]
internal sealed class RecordedCluster : IAsyncDisposable
{
    private readonly FakeCrmMon _pacemaker;
    private CpgConnection? _controller;

    // script: what crm_mon does in place of answering.
    public RecordedCluster(string? state = null, string? script = null)
    {
        _pacemaker = new FakeCrmMon(Folder, state is null ? "" : AnswerOf(state), script);
        Program("cibadmin", "exit 105");
        Program("crm_simulate", "exit 1");
    }

    public string Folder { get; } = Directory.CreateTempSubdirectory("recorded-").FullName;

    public QuorumSimulator Corosync { get; } = QuorumSimulator.Start();

    public static string AnswerOf(string state) => File.ReadAllText(
        Path.Combine(Repository.Root, "tests/Quorum.Managed.Cli.Tests/Pacemaker/Answers", state + ".xml"));

    public static PacemakerView ViewOf(string state) => PacemakerView.Parse(new StringReader(AnswerOf(state)))!;

    public void Program(string name, string script)
    {
        string path = Path.Combine(Folder, name);
        File.WriteAllText(path, $"#!/bin/sh\n{script}\n");
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    // Pacemaker's controller is in this group wherever it runs.
    public async Task StartControllerAsync()
    {
        _controller = await CpgConnection.ConnectAsync(new() { Endpoint = QuorumEndpoint.Parse(Corosync.Endpoint) });
        await _controller.JoinAsync("crmd\0");
    }

    public Task<CommandResult> RunAsync(string command) => CommandProcess.EndAsync(CommandProcess.StartUnder(
        ["env", $"PATH={_pacemaker.SearchPath.Value}"],
        [.. command.Split(' '), "--timeout", "120s", "--endpoint", Corosync.Endpoint]));

    public async ValueTask DisposeAsync()
    {
        _controller?.Dispose();
        await Corosync.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }
}
