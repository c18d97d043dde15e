namespace Quorum.Managed.Cli;

// What status, check --without, nodes and leaders have learned from Pacemaker. Without a view, and without one of the
// three reasons, this cluster has no Pacemaker.
internal sealed record PacemakerReport(PacemakerView? View = null)
{
    // Pacemaker is installed, but its crm_mon is too old to be asked.
    public bool IsTooOld { get; init; }

    // This cluster has Pacemaker, and this user may not ask it.
    public bool IsRefused { get; init; }

    // This cluster has Pacemaker, and it does not answer on this node.
    public bool IsSilent { get; init; }

    // Why there is no view, as the end of a sentence. Null with a view, and without Pacemaker.
    public string? WhyNot =>
        IsTooOld ? CrmMon.TooOld
        : IsRefused ? "only root and the group haclient may ask Pacemaker"
        : IsSilent ? "Pacemaker does not answer on this node. 'crm_mon -1' shows whether it is stopped or hangs. If "
            + "it is only slow, give a longer --timeout"
        : null;
}

// Asks Pacemaker while the caller asks corosync, so that Pacemaker costs hardly any time. Its answer has no part in
// that about quorum.
internal sealed class PacemakerQuestion : IAsyncDisposable
{
    // Pacemaker allows its group to use corosync when it starts. The key stays until corosync ends. Those of
    // corosync.conf begin with "uidgid.config.".
    private const string AllowedGroups = "uidgid.gid.";

    private readonly QuorumConnectionOptions _options;
    private readonly CancellationTokenSource _end;
    private readonly Task<PacemakerAnswer> _answer;

    public PacemakerQuestion(QuorumConnectionOptions options, CancellationToken cancellationToken)
    {
        _options = options;
        _end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _answer = CrmMon.ReadAsync(options.ConnectTimeout, _end.Token);
    }

    // Whether it is clear already that there will be no view.
    public bool HasFailed => _answer is { IsCompletedSuccessfully: true, Result.View: null };

    // view: corosync's, to tell whether the answer is of the same cluster. Never throws: if the time limit ends first,
    // the answer about quorum stands without Pacemaker.
    public async Task<PacemakerReport> EndAsync(ClusterView view)
    {
        await ((Task)_answer).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        PacemakerAnswer answer = _answer.IsCompletedSuccessfully ? await _answer : default;
        return answer switch
        {
            { View: { } known } => new PacemakerReport(known.IsOf(view) ? known : null),
            { IsTooOld: true } => new PacemakerReport { IsTooOld = true },
            _ when view.Nodes.Count == 0 || CrmMon.Find("crm_mon") is null || !await IsInUseAsync() => new(),
            _ => new PacemakerReport { IsRefused = answer.IsRefused, IsSilent = !answer.IsRefused },
        };
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await ((Task)_answer).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _end.Dispose();
    }

    // An installed crm_mon proves nothing: the package may be unused, and the asked daemon may be a simulator. So this
    // asks corosync whether Pacemaker runs on any member, or has run on this node since corosync started.
    private async Task<bool> IsInUseAsync()
    {
        QuorumConnectionOptions options = _options with
        {
            ConnectTimeout = _options.ConnectTimeout / 8,
            RequestTimeout = _options.RequestTimeout / 8,
        };
        try
        {
            await using CmapConnection map = await CmapConnection.ConnectAsync(options, cancellationToken: _end.Token);
            if (await map.ListKeysAsync(AllowedGroups, _end.Token).AnyAsync(_end.Token))
            {
                return true;
            }

            await using CpgConnection groups =
                await CpgConnection.ConnectAsync(ServiceOptions.Of<CpgConnectionOptions>(options), _end.Token);
            return await PacemakerPresence.RunsAsync(groups, _end.Token);
        }
        catch (Exception e) when (e is QuorumException or OperationCanceledException or ObjectDisposedException)
        {
            return false;
        }
    }
}
