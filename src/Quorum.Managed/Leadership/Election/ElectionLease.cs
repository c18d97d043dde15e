using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// The lease of quorum that a term rests on, and why there is none. All elections of this process that reach corosync in
// the same way share one monitor: each monitor costs corosync questions and connections. Thread-safe.
internal sealed class ElectionLease : IAsyncDisposable
{
    private const string UsePacemaker =
        "let Pacemaker choose the leader: add an ocf:quorum:leader resource, and set Source to Pacemaker "
        + "(quorum exec: --leader-source pacemaker)";

    private static readonly SharedObjects<Key, QuorumMonitor> Monitors = new();

    private readonly Key _key;
    private readonly QuorumMonitor _monitor;
    private int _isDisposed;

    public ElectionLease(
        CorosyncConnectionOptions connection, TimeProvider time, ConfigurationReader? configuration = null)
    {
        QuorumConnectionOptions options = ServiceOptions.Of<QuorumConnectionOptions>(connection);
        _key = new Key(
            options with { AdditionalTrustedUids = [] },
            string.Join(',', options.AdditionalTrustedUids.Distinct().Order()),
            MonitorClock.IsReal(time) ? null : time);
        _monitor = Monitors.Acquire(_key, () =>
        {
            QuorumMonitor monitor = new(
                new()
                {
                    Name = "election",
                    Assurance = QuorumAssurance.Leased,
                    Connection = options,
                    LeaseReserve = ElectionRule.MaxRemaining,
                },
                time,
                MonitorConnection.Connector(configuration));
            monitor.Start();
            return monitor;
        });
    }

    public QuorumLease? Current =>
        _monitor.Current is { LeasedUntil: { } end, IsExclusive: true, RingId: { } ring } now && !HasTwoNodes
            ? new QuorumLease(ring, now.Members, end, OutsideStartedBy(ring))
            : null;

    // Null while the timeouts are not known.
    public LeaseFacts? Facts => _monitor.LeaseFacts;

    // Null also with fewer than three nodes, where no duration lets a leader outlast another node.
    public NeededDuration? NeededDuration =>
        Facts is { } facts && _monitor.Votes is not { VotingNodes: 1 or 2 }
            ? new(facts.Timing, _monitor.Votes is { HasDevice: true })
            : null;

    public bool IsInquorate => _monitor.Current.State == QuorumState.Inquorate;

    // Whether corosync's own answers show that this node cannot lead. A long LeaseDuration only bridges a time without
    // answers, so the term is then no longer extended.
    public bool IsDenied =>
        IsInquorate || _monitor.Current.UnknownReason == QuorumUnknownReason.NotExclusive || HasTwoNodes;

    // The least time that a healthy lease has left, just before it is renewed; null while the timeouts are not known.
    public TimeSpan? MinRemaining => _monitor.MinLeaseRemaining;

    // A lasting reason why this node gets no lease; null if there is none.
    public QuorumException? Problem
    {
        get
        {
            if (_monitor.IsConfigurationLost)
            {
                return ConfigurationReader.RefusedReloadError("This process cannot lead: ");
            }

            if (_monitor.Votes is { IsTwoNode: true, Nodes.Count: 1 })
            {
                return Refuse(
                    "corosync.conf has 'two_node: 1' and only one node. The line is left over from a cluster of two "
                    + "nodes. Delete it, and run 'corosync-cfgtool -R'");
            }

            if (_monitor.Votes is { IsTwoNode: true, Nodes.Count: > 2 and var nodes })
            {
                return Refuse(
                    $"corosync.conf has {nodes} nodes, and 'two_node: 1' is left over. To elect a leader, delete that "
                    + "line on all nodes, and run 'corosync-cfgtool -R' on one node");
            }

            QuorumSnapshot now = _monitor.Current;
            if (now is { RingSequence: not null, RingId: null, UnknownReason: not QuorumUnknownReason.Disconnected })
            {
                return Refuse(
                    "An election needs the quorum model V1, which this corosync lacks. Upgrade it to 3.1.6 or newer");
            }

            return HasTwoNodes
                ? Refuse(
                    "An election needs at least three nodes with votes, and this cluster has two. "
                    + (_monitor.Votes is { HasDevice: true }
                        ? "The quorum device does not help: no node knows at once which side of a cut gets its vote. "
                        : "")
                    + $"Add a node with a vote, or {UsePacemaker}")
                : now.UnknownReason switch
                {
                    QuorumUnknownReason.NotExclusive
                        when _monitor.Votes is { IsCountable: true } votes && votes.Unlisted(now.Members).Count == 0 =>
                        Refuse($"There can be no elected leader now. {now.Error?.Message} To have one, {UsePacemaker}"),

                    // These errors end with their own remedy.
                    QuorumUnknownReason.NotExclusive or QuorumUnknownReason.LeaseUnavailable => Refuse(
                        $"There can be no elected leader now. {LeaseErrors.ForElection(now.Error)?.TrimEnd('.')}"),
                    QuorumUnknownReason.Disconnected or QuorumUnknownReason.NoQuorumProvider =>
                        now.Error as QuorumException,
                    _ => null,
                };
        }
    }

    // Whether the cluster has two_node, or two nodes with votes. It gets no elected leader then, because nobody could
    // lead once one of the two is gone.
    private bool HasTwoNodes => _monitor.Votes is { IsTwoNode: true } or { VotingNodes: 2 };

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 0 && Monitors.Release(_key))
        {
            await _monitor.DisposeAsync().ConfigureAwait(false);
        }
    }

    public static QuorumException Refuse(string why) =>
        new(CorosyncError.NotSupported, 0, Ipc.IpcStage.Request, $"{why}.");

    // The time by which every lease outside of this ring had started; null if no node is outside. If the monitor has
    // gone on to a newer ring, what it knows says nothing about this one. The answer is then the current time, which is
    // safe.
    private Moment? OutsideStartedBy(RingId ring) =>
        Facts?.Outside is { } outside && outside.RingSequence == ring.Sequence
            ? outside.StartedBy
            : _monitor.Time.Now();

    // Decides which elections share a monitor. The trusted uids are kept apart as text, because options compare lists
    // by reference, and each election has its own list.
    private readonly record struct Key(QuorumConnectionOptions Connection, string TrustedUids, TimeProvider? Time);
}
