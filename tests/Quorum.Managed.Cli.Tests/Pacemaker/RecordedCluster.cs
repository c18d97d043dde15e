using System.Runtime.Versioning;
using System.Text;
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

    // The number of Pacemaker's group on this machine, or null.
    public static string? Haclient { get; } = File.ReadLines("/etc/group")
        .FirstOrDefault(static line => line.StartsWith("haclient:", StringComparison.Ordinal))?.Split(':')[2];

    // Whether commands run as on a machine without Pacemaker's tools.
    public bool HidesTools { get; set; }

    // The start of a command line. The variables would lead real tools away from the live cluster.
    public string[] Surroundings => HidesTools
        ? [.. FakeCrmMon.WithoutTools]
        : ["env", $"PATH={_pacemaker.SearchPath.Value}", "CIB_shadow=copy", "CIB_file=/copy", "PCMK_ipc_type=socket"];

    public string Folder { get; } = Directory.CreateTempSubdirectory("recorded-").FullName;

    public QuorumSimulator Corosync { get; } = QuorumSimulator.Start();

    public static string AnswerOf(string state) => File.ReadAllText(
        Path.Combine(Repository.Root, "tests/Quorum.Managed.Cli.Tests/Pacemaker/Answers", state + ".xml"));

    public static PacemakerView ViewOf(string state) => Parse(AnswerOf(state))!;

    public static PacemakerView? Parse(string answer) => PacemakerTool.Parse(
        new MemoryStream(Encoding.UTF8.GetBytes(answer)), static xml => CrmMonReader.Read(xml)).Answer?.View;

    public static PacemakerAnswer Answered(PacemakerView view) => new(PacemakerOutcome.Answered, view);

    public void Program(string name, string script)
    {
        string path = Path.Combine(Folder, name);
        File.WriteAllText(path, $"#!/bin/sh\n{script}\n");
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    // Pacemaker's controller is in this group wherever it runs.
    public async Task StartControllerAsync()
    {
        _controller = await CpgConnection.ConnectAsync(PatientOptions.At(Corosync.Endpoint));
        await _controller.JoinAsync("crmd\0");
    }

    public Task<CommandResult> RunAsync(string command, string timeout = "120s")
    {
        Requirement.Check(HidesTools ? Rights.WhyNoMounts : null, Assert.Ignore, Assert.Fail);
        return CommandProcess.EndAsync(CommandProcess.StartUnder(
            Surroundings, [.. command.Split(' '), "--timeout", timeout, "--endpoint", Corosync.Endpoint]));
    }

    public async ValueTask DisposeAsync()
    {
        _controller?.Dispose();
        await Corosync.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }
}
