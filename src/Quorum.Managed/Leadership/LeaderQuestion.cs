using Quorum.Managed.Ipc;
using Quorum.Managed.Protocol;

namespace Quorum.Managed;

// Reads the board of one election for LeaderList, on a connection that has just joined it. A leader answers each join.
internal sealed class LeaderQuestion : IDisposable
{
    private readonly string _name;
    private readonly CpgConnection _board;
    private readonly CpgMember _self;
    private readonly TimeProvider _time;
    private readonly CancellationToken _cancellationToken;
    private readonly HeardNotices _heard;

    // The processes that were on the board before this one, and have neither answered nor left.
    private List<CpgMember>? _silent;

    // The processes that were on the board before this one and have not left, with what each has said of itself.
    private Dictionary<CpgMember, ElectionProcess>? _processes;

    public LeaderQuestion(
        string name,
        CpgConnection board,
        IReadOnlyDictionary<NodeId, ConfiguredNode> nodes,
        TimeProvider time,
        CancellationToken cancellationToken)
    {
        _name = name;
        _board = board;
        _self = board.Self!.Value;
        _time = time;
        _cancellationToken = cancellationToken;
        _heard = new(name, _self, time, leader => Leader = leader, static () => { });
        _heard.SetNodes(nodes);
    }

    // Null until a leader has answered.
    public LeaderInfo? Leader { get; private set; }

    // Whether the leader's published value may still come. Each process on the node that Pacemaker has chosen names
    // that node, but only the leader has the value, and a process there has not answered yet.
    public bool MayLackValue => Leader is { Source: LeaderSource.Pacemaker, Value: null, NodeId: var node }
        && _silent?.Exists(one => one.NodeId == node) == true;

    public bool HaveAllAnswered => _processes?.Values.All(static one => one.HasAnswered) == true;

    public bool IsAnyBusy => _processes?.Values.Any(static one => one.Answer is { IsBusy: true }) == true;

    public void NameThisNode(LeaderKey key) => _heard.Read(
        new CpgMessage(_self, Notice.ToBytes(new Notice(LeaderSource.Pacemaker, key.Token, key.Since, null))));

    // Returns false if the answer does not come in this time, or before tooLate is cancelled.
    public Task<bool> ListenAsync(Func<bool> isAnswered, TimeSpan timeout, CancellationToken tooLate = default) =>
        ReadUntilAsync(_ => isAnswered(), timeout, tooLate);

    // Sends a message that names no leader, and reads until it has come back or a leader has answered.
    // asksRoles: the message also asks each process for its Standing.
    public async Task ProbeAsync(TimeSpan timeout, bool asksRoles = false)
    {
        await _board.SendAsync(asksRoles ? Standing.Question.ToArray() : Notice.ToBytes(null), _cancellationToken)
            .ConfigureAwait(false);
        if (!await ReadUntilAsync(last => Leader is not null || IsOwn(last), timeout).ConfigureAwait(false))
        {
            throw new QuorumException(
                CorosyncError.TryAgain,
                Errno.ETIMEDOUT,
                IpcStage.Request,
                $"Who leads '{_name}' is not known: corosync has delivered no message for "
                + $"{Durations.Format(timeout)}. It may be forming a ring, stopped or overloaded.");
        }
    }

    // Asks each process for its Standing, and does not wait for the answers.
    public ValueTask AskRolesAsync(CancellationToken cancellationToken) =>
        _board.SendAsync(Standing.Question.ToArray(), cancellationToken);

    // Lists the members of the election's other groups, and joins neither.
    public async Task<ElectionProcess[]> ListProcessesAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<CpgMember> electing =
            await _board.GetMembersAsync(ElectionGroups.Candidates(_name), cancellationToken).ConfigureAwait(false);
        IReadOnlyList<CpgMember> chosen = await _board
            .GetMembersAsync(ElectionGroups.NamedByPacemaker(_name), cancellationToken).ConfigureAwait(false);
        return ElectionProcess.Merge(_processes?.Values.AsEnumerable() ?? [], electing, chosen);
    }

    public void Dispose() => _heard.Dispose();

    // This question and others are members of the board too.
    private static bool IsOfElection(CpgMember member) => member.ProcessId < VisitorNumbers.First;

    private bool IsOwn(CpgNotification notification) => notification is CpgMessage { Sender: var sender }
        && sender.NodeId == _self.NodeId && sender.ProcessId == _self.ProcessId;

    // Returns false if the time is over before isLast has accepted a notification.
    private async Task<bool> ReadUntilAsync(
        Predicate<CpgNotification> isLast, TimeSpan timeout, CancellationToken tooLate = default)
    {
        using CancellationTokenSource late = new(timeout, _time);
        using CancellationTokenSource end =
            CancellationTokenSource.CreateLinkedTokenSource(_cancellationToken, late.Token, tooLate);
        try
        {
            await foreach (CpgNotification notification in
                _board.ReadNotificationsAsync(end.Token).ConfigureAwait(false))
            {
                if (notification is CpgMessage message)
                {
                    _heard.Read(message);
                    _ = _silent?.Remove(message.Sender);
                    if (_processes?.GetValueOrDefault(message.Sender) is { } sender)
                    {
                        Notice? notice = Notice.TryRead(message.Data.Span);
                        _processes[message.Sender] = sender with
                        {
                            Answer = notice is null ? Standing.TryRead(message.Data.Span) ?? sender.Answer : null,
                            NamesLeader = notice is not null,
                            IsIdle = notice is { IsIdle: true },
                        };
                    }
                }
                else if (notification is CpgGroupChanged change)
                {
                    _heard.Forget(change.Left);
                    _silent = [.. (_silent ?? change.Members.Where(IsOfElection)).Except(change.Left)];
                    _processes ??=
                        _silent.ToDictionary(static one => one, static one => new ElectionProcess(one, null));
                    foreach (CpgMember left in change.Left)
                    {
                        _ = _processes.Remove(left);
                    }
                }

                if (isLast(notification))
                {
                    return true;
                }
            }
        }
        catch (OperationCanceledException) when (!_cancellationToken.IsCancellationRequested)
        {
            // The time is over.
        }

        return false;
    }
}
