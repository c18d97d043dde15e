using System.Globalization;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Interop.Tests;

/// <summary>
/// Each node of a cluster has a monitor with leased assurance, and faults come one after the other. The leased yes of a
/// node must never overlap with that of a node in a ring without it.
/// </summary>
/// <remarks>QUORUM_LONG plays every kind of fault. QUORUM_SEED makes another choice of nodes and times.</remarks>
[Category(Lane.Leases)]
public sealed class LeasedTests : CorosyncFixture
{
    private static readonly int Faults = Rounds.Count(4, inLongRun: 100);

    private static readonly int Seed = Rounds.GivenSeed ?? 1;

    private static readonly LeasedFault[] Kinds = Rounds.IsLong
        ? Enum.GetValues<LeasedFault>()
        : [LeasedFault.SendingCut, LeasedFault.Leave, LeasedFault.Wake, LeasedFault.HealMeanwhile];

    private static IEnumerable<TestCaseData> Cases => LeaseSettings.Cases(
        (2, ClusterTransport.Udpu),
        (2, ClusterTransport.Knet),
        (3, ClusterTransport.Udpu),
        (5, ClusterTransport.Udpu),
        (5, ClusterTransport.Knet),
        (8, ClusterTransport.Udpu),
        (8, ClusterTransport.Knet));

    [TestCaseSource(nameof(Cases))]
    public async Task Leased_yes_of_two_sides_never_overlaps(int nodes, ClusterTransport transport)
    {
        await using LeaseCluster lease = await LeaseCluster.StartAsync(nodes, transport, QuorumAssurance.Leased);
        LeasedFault[] kinds = [.. Kinds.Where(kind => LeasedFaults.IsPossible(kind, nodes))];
        LeasedFaults faults = new(lease, new Random(Seed));
        List<string> wrong = [];
        for (int i = 0; i < Faults; i++)
        {
            lease.TakeTimeline();
            LeasedFault fault = kinds[i % kinds.Length];
            long since = lease.Tell(0, fault.ToString());
            (int[] excluded, int[] survivors) = await faults.CauseAsync(fault);
            LeasedReport before = LeasedReport.Of(lease, since, excluded, survivors);
            await faults.UndoAsync();
            LeasedReport report = LeasedReport.Of(lease, since, excluded, survivors) with { Pause = before.Pause };
            string line = string.Create(
                CultureInfo.InvariantCulture,
                $"{nodes} nodes, {transport}, {fault}, excluded [{string.Join(' ', excluded)}]: {report}");
            await TestContext.Progress.WriteLineAsync(line);

            // After a clean shutdown the next ring is there at once, so its gap only shows how fast the monitor was
            // scheduled. The other nodes wait all the same, which the overlap checks.
            if (report.Overlap > TimeSpan.Zero || (report.Gap < TimeSpan.Zero && fault != LeasedFault.Leave))
            {
                wrong.Add(line + "\n" + lease.TakeTimeline());
                await TestContext.Progress.WriteLineAsync(wrong[^1]);
            }
        }

        Assert.That(wrong, Is.Empty);
    }
}
