using System.Diagnostics.CodeAnalysis;
using Quorum.Managed.Protocol;

namespace Quorum.Managed.Cli;

// Asks Pacemaker again and again what it has this node do.
[SuppressMessage("Design", "CA1001", Justification = "It lives as long as the process.")]
internal sealed class PacemakerWatch(CorosyncConnectionOptions corosync)
{
    // An answer takes some 30 ms of processor time.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private PacemakerDirective _latest = new();
    private NodeId? _node;

    // Kept while Pacemaker answers and this node is not online. That can last, and new connections cost corosync much.
    private ClusterViewReader? _reader;

    public PacemakerDirective Latest => Volatile.Read(ref _latest);

    // changed is called by another thread after each answer.
    public void Start(Action changed) =>
        new Thread(() => Run(changed)) { IsBackground = true, Name = "quorum pacemaker" }.Start();

    private void Run(Action changed)
    {
        while (true)
        {
            Volatile.Write(ref _latest, AskAsync().GetAwaiter().GetResult());
            changed();
            Thread.Sleep(Interval);
        }
    }

    private async Task<PacemakerDirective> AskAsync()
    {
        Moment asked = Libc.Now;
        PacemakerAnswer answer = await CrmMon.AskAsync(CrmMon.DefaultTimeout, CancellationToken.None);
        if (answer.Outcome == PacemakerOutcome.NotRunning
            || (_node is { } known && answer.View is { } view && view.Find(known) is not { IsOnline: true }))
        {
            // corosync may have been restarted with another id for this node.
            _node = null;
        }

        if (_node is null && answer.View is not null)
        {
            ClusterView cluster = await (_reader ??= new ClusterViewReader(corosync)).ReadAsync();
            answer = answer.For(cluster);
            _node = answer.View is null ? null : cluster.LocalNode;
        }
        else if (_reader is { } unused)
        {
            _reader = null;
            await unused.DisposeAsync();
        }

        return _node is { } id && answer.View?.Find(id) is { IsOnline: true } node
            ? PacemakerDirective.Of(node, answer.View, asked)
            : _latest with
            {
                IsAnswered = false,
                MayStart = false,
                WhyNot = answer.WhyNot ?? "this node is not online in Pacemaker's cluster",
                Refusal = answer.Outcome switch
                {
                    PacemakerOutcome.Refused or PacemakerOutcome.TooOld => answer.WhyNot + ".",
                    // These can pass. An upgrade removes crm_mon for a moment.
                    PacemakerOutcome.NotInstalled or PacemakerOutcome.NotRunning or PacemakerOutcome.Silent
                        or PacemakerOutcome.OtherCluster or PacemakerOutcome.Answered => null,
                },
            };
    }
}

// What Pacemaker has this node do. While the cluster stack is restarted nobody answers, and the last order holds.
internal sealed record PacemakerDirective
{
    // Whether the last question was answered.
    public bool IsAnswered { get; init; }

    // Whether that answer lets a service start here.
    public bool MayStart { get; init; }

    // Services have to end.
    public bool IsStandby { get; init; }

    // Services are neither started nor stopped.
    public bool IsInMaintenance { get; init; }

    // Why Pacemaker can't be asked here: this user may not, or crm_mon is too old.
    public string? Refusal { get; init; }

    public string WhyNot { get; init; } = "Pacemaker has not answered yet";

    public Moment AskedAt { get; init; }

    // stop-all-resources is a standby of every node. Maintenance mode goes before both, as it does for a resource.
    public static PacemakerDirective Of(PacemakerNode node, PacemakerView cluster, Moment asked)
    {
        bool isInMaintenance = node.IsInMaintenance || cluster.IsInMaintenance;
        return new()
        {
            IsAnswered = true,
            MayStart = node.IsInService && !isInMaintenance && !cluster.StopsAll,
            IsStandby = (node.IsStandby || cluster.StopsAll) && !isInMaintenance,
            IsInMaintenance = isInMaintenance,
            WhyNot = isInMaintenance ? "Pacemaker is in maintenance mode, and starts nothing"
                : cluster.StopsAll ? "Pacemaker keeps all services stopped (stop-all-resources)"
                : node.IsStandby ? "this node is in standby"
                : "Pacemaker does not use this node yet",
            AskedAt = asked,
        };
    }
}
