using System.Diagnostics;

namespace Quorum.Managed.Cli;

// Asks Pacemaker while the caller asks corosync, so that Pacemaker costs hardly any time. Its answer has no part in
// that about quorum.
internal sealed class PacemakerQuestion : IAsyncDisposable
{
    // Pacemaker allows its group to use corosync when it starts, and the key stays until corosync ends.
    private const string AllowedGroups = "uidgid.gid.";

    private readonly long _start = Stopwatch.GetTimestamp();
    private readonly QuorumConnectionOptions _options;
    private readonly CancellationTokenSource _end;
    private readonly Task<PacemakerAnswer> _answer;

    public PacemakerQuestion(QuorumConnectionOptions options, CancellationToken cancellationToken)
    {
        _options = options;
        _end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _answer = CrmMon.AskAsync(CrmMon.TimeoutWithin(options.ConnectTimeout), _end.Token);
    }

    // view: corosync's, to tell whether the answer is about the same cluster. Never throws: if the time limit ends
    // first, the answer about quorum stands without Pacemaker.
    // needsReason: the nodes for which the command shows why they were fenced.
    public async Task<PacemakerAnswer> EndAsync(ClusterView view, Func<PacemakerNode, bool>? needsReason = null)
    {
        await ((Task)_answer).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        PacemakerAnswer answer =
            _answer.IsCompletedSuccessfully ? (await _answer).For(view) : new(PacemakerOutcome.Silent);
        if (answer.View is not { } known)
        {
            return answer with { IsInUse = await IsInUseAsync(answer.Outcome != PacemakerOutcome.NotInstalled) };
        }

        foreach (PacemakerNode node in known.AllNodes.Where(needsReason ?? (static _ => false)))
        {
            TimeSpan left = CrmMon.TimeoutWithin(_options.ConnectTimeout) - Stopwatch.GetElapsedTime(_start);
            PacemakerNode explained = await FencingReasons.AddAsync(node, known, view, left, _end.Token);
            known = known.WithEachNode(one => ReferenceEquals(one, node) ? explained : one);
        }

        return answer with { View = known, IsInUse = true };
    }

    // For commands that list problems. Never throws: if the time ends first, stopped services have no reason.
    public async Task<PacemakerAnswer> AddStopReasonsAsync(PacemakerAnswer answer)
    {
        try
        {
            return answer.View is { } view
                ? answer with { View = await StopReasons.AddAsync(view, _options.ConnectTimeout / 4, _end.Token) }
                : answer;
        }
        catch (OperationCanceledException)
        {
            return answer;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await ((Task)_answer).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _end.Dispose();
    }

    // An installed crm_mon proves nothing: the package may be unused, and the asked daemon may be a simulator. So this
    // asks corosync whether Pacemaker runs on any member, or has run on this node since corosync started. If that
    // stays open, an installed Pacemaker counts as used.
    private async Task<bool> IsInUseAsync(bool isInstalled)
    {
        QuorumConnectionOptions options = _options with
        {
            ConnectTimeout = _options.ConnectTimeout / 4,
            RequestTimeout = _options.RequestTimeout / 4,
        };
        try
        {
            string? group = OwnRights.Haclient();
            await using CmapConnection map = await CmapConnection.ConnectAsync(options, cancellationToken: _end.Token);
            if (isInstalled && (group is null
                ? await map.ListKeysAsync(AllowedGroups, _end.Token).AnyAsync(_end.Token)
                : await map.GetAsync(AllowedGroups + group, _end.Token) is not null))
            {
                return true;
            }

            await using CpgConnection groups =
                await CpgConnection.ConnectAsync(ServiceOptions.Of<CpgConnectionOptions>(options), _end.Token);
            return await PacemakerPresence.RunsAsync(groups, _end.Token);
        }
        catch (Exception e) when (e is QuorumException or OperationCanceledException or ObjectDisposedException)
        {
            return isInstalled;
        }
    }
}
