using System.Diagnostics;
using Quorum.Managed.Protocol;
using Quorum.Managed.Testing;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Hosting.Tests;

/// <summary>
/// Ways in which work hangs, with ways in which a host ends. Each case is a process, so each way comes only once or
/// twice. QUORUM_LONG=1 plays all pairs for both kinds of service.
/// </summary>
[Parallelizable(ParallelScope.Children)]
[Category(Lane.Slow)]
public sealed class HungWorkTests
{
    private static readonly string[] Reasons =
        ["so the host stops", "a failing exit code", "The library ends this process"];

    public enum Ending
    {
        Cut,
        Sigterm,
        StopApplication,
        Dispose,
        Standby,
    }

    private static IEnumerable<TestCaseData> Cases => Rounds.IsLong ? AllCases : UsualCases;

    // Each hang once, and each ending twice. The last argument says whether the work needs the lead, or only quorum.
    private static IEnumerable<TestCaseData> UsualCases =>
    [
        new TestCaseData(Hang.BlocksItsThread, Ending.Cut, true),
        new TestCaseData(Hang.CatchesEveryException, Ending.Sigterm, false),
        new TestCaseData(Hang.IgnoresTheToken, Ending.StopApplication, true),
        new TestCaseData(Hang.BlocksBeforeItsFirstAwait, Ending.Dispose, false),
        new TestCaseData(Hang.BlocksInACallback, Ending.Standby, true),
        new TestCaseData(Hang.BlocksThePool, Ending.Dispose, false),
        new TestCaseData(Hang.BlocksInDispose, Ending.Standby, true),
        new TestCaseData(Hang.HasAForegroundThread, Ending.Cut, false),
        new TestCaseData(Hang.BlocksAnotherService, Ending.Sigterm, true),
        new TestCaseData(Hang.BlocksAHandlerOfTheExit, Ending.StopApplication, false),
    ];

    // Pacemaker's standby does not concern quorum.
    private static IEnumerable<TestCaseData> AllCases =>
        from hang in Enum.GetValues<Hang>()
        from ending in Enum.GetValues<Ending>()
        from leads in (bool[])[true, false]
        where leads || ending != Ending.Standby
        select new TestCaseData(hang, ending, leads);

    [TestCaseSource(nameof(Cases))]
    public async Task Process_ends_when_work_has_outlived_its_grace(Hang hang, Ending ending, bool leads)
    {
        string name = "hung-" + Guid.NewGuid().ToString("N");
        string key = "quorum_managed.leader." + name;
        await using SimulatorGroup nodes = SimulatorGroup.Start(3);
        nodes[1].SetKey(key, ending == Ending.Standby ? CmapValue.Of("version=1 token=7 since=1") : null);
        string kind = !leads ? "Quorate" : ending == Ending.Standby ? "Pacemaker" : "Election";
        await using NodeProcess host = NodeProcess.Start(
            ["dotnet", typeof(HungHost).Assembly.Location, nodes[1].Endpoint, $"{hang}", kind, name,
                "ShutdownTimeoutSeconds=2"]);
        try
        {
            Assert.That(await host.ReadLineAsync(Wait.Bound), Is.EqualTo("works"), host.Error);
            Stopwatch since = Stopwatch.StartNew();
            switch (ending)
            {
                case Ending.Cut:
                    nodes.Cluster.Partition([1]);
                    break;
                case Ending.Sigterm:
                    host.Signal(NodeProcess.Terminate);
                    break;
                case Ending.Standby:
                    nodes[1].SetKey(key, null);
                    break;
                default:
                    await host.WriteLineAsync(ending == Ending.Dispose ? "dispose" : "stop");
                    break;
            }

            CommandResult end = await host.WaitAsync(Wait.Bound);
            await TestContext.Out.WriteLineAsync($"exit code {end.ExitCode} after {since.Elapsed.TotalSeconds:F1} s");

            // A Main that only disposes its host can return before the library has a reason to end the process.
            Assert.That(end.ExitCode, ending == Ending.Dispose ? Is.AnyOf(0, 1) : Is.EqualTo(1), end.Error);
            Assert.That(end.ExitCode == 0 || Reasons.Any(end.Error.Contains), $"the log has no reason: {end.Error}");
        }
        finally
        {
            File.Delete("/dev/shm/quorum_managed.election." + name);
        }
    }
}
