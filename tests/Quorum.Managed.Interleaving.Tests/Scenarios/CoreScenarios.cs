using Quorum.Managed.Protocol;
using Quorum.Managed.TestSupport;

namespace Quorum.Managed.Ipc.Interleavings.Core.Real;

// Reports and readers of a monitor's core, and the start of work.
internal static class CoreScenarios
{
    private static readonly RingId Ring = new(new NodeId(1), 0xd);
    private static readonly NodeList All = NodeList.Create([new(1), new(2), new(3)]);

    private static readonly ConfiguredVotes Votes =
        new(new Dictionary<NodeId, ulong> { [new(1)] = 1 }, HasDevice: true, 1, null, IsTwoNode: false);

    public static void Core(int seed)
    {
        SuspendableTimeProvider time = new();
        using MonitorIdentity identity = MonitorIdentity.Take("interleaving");
        QuorumMonitorOptions options = new() { Assurance = QuorumAssurance.None };
        List<QuorumSnapshot> changes = [];
        MonitorCore core = new(options, identity, time, changes.Add);
        Schedule.Run(seed, Report, Read, Read, Disturb);
        core.Dispose();
        Expect.That(
            changes.Zip(changes.Skip(1)).All(static pair => pair.First.Version < pair.Second.Version),
            "the changes are out of order");
        Expect.That(changes[^1].UnknownReason == QuorumUnknownReason.Stopped, "the last change was not raised");

        void Report()
        {
            core.Started();
            core.Connected(time.Now(), null);
            for (int i = 0; i < 4; i++)
            {
                core.Notified(new NodeListChanged(Ring, All, NodeList.Empty, NodeList.Empty), time.Now());
                core.Notified(new QuorumChanged(true, Ring, All), time.Now());
                core.Answered(true, time.Now(), core.Facts.Notifications, null, null);
                core.Notified(new QuorumChanged(false, Ring, All), time.Now());
            }

            Schedule.Start(core.Dispose);
        }

        void Read()
        {
            long version = -1;
            for (int i = 0; i < 40; i++)
            {
                System.Threading.CancellationToken period = core.QuorumLost;
                Schedule.Point();
                QuorumSnapshot snapshot = core.Current;
                Expect.That(snapshot.Version >= version, "an older snapshot came back");
                Expect.That(
                    snapshot.IsQuorate || period.IsCancellationRequested,
                    "the loss is published, and the token of the period is not cancelled");
                version = snapshot.Version;
                Schedule.Point();
            }
        }

        void Disturb()
        {
            for (int i = 0; i < 5; i++)
            {
                core.Expire();
                core.ConfigurationRead(new DaemonConfiguration(null, i % 2 == 0 ? Votes : null));
            }
        }
    }

    public static void Gate(int seed)
    {
        StartGate gate = new();
        bool started = false;
        bool seen = false;
        Schedule.Run(
            seed,
            () => started = gate.TryStart(static () =>
            {
                Schedule.Point();
                return true;
            }),
            () =>
            {
                gate.Close();
                seen = gate.HasStarted;
            });
        Expect.That(started == seen, "the work has started, and its owner was told that it never will");
    }
}
