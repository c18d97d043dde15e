namespace Quorum.Managed;

// LeaderSource.Election: the processes elect one of them, over a group of corosync.
// pacemaker: for LeaderSource.Automatic, which stops electing when Pacemaker appears. Null otherwise.
internal sealed class ElectionSource(
    string name,
    LeaderElectionOptions options,
    ElectionConnector connector,
    TimeProvider time,
    PacemakerPresence? pacemaker = null) : ILeaderSource
{
    private readonly LeaseDurations _durations = new(options.LeaseDurationOrDefault);
    private ElectionMember? _member;
    private bool _isMemoryReported;

    // The fencing token of this process's last term. A new member knows it only from other candidates or from the file.
    private ulong _lastToken;

    public async Task<ILeaderTerm> LeadAsync(Candidacy candidacy, CancellationToken cancellationToken)
    {
        try
        {
            return await connector
                .RetryAsync(stop => JoinAndLeadAsync(candidacy, stop), candidacy.Reports.Fails, cancellationToken)
                .ConfigureAwait(false);
        }
        catch
        {
            if (_member is { } member)
            {
                await member.DisposeAsync().ConfigureAwait(false);
            }

            throw;
        }
    }

    private async Task<ILeaderTerm> JoinAndLeadAsync(Candidacy candidacy, CancellationToken cancellationToken)
    {
        while (true)
        {
            if (_member is not { IsRunning: true })
            {
                if (_member is { } ended)
                {
                    // Observes the error with which its connection ended, and waits until its resources are free.
                    await ended.DisposeAsync().ConfigureAwait(false);
                }

                candidacy.Reports.Waits(ElectionReasons.Joining, isOrdinary: true);
                _member = await ElectionMember.JoinAsync(
                    name, options, connector, time, pacemaker, _durations, candidacy.Reports.Fails, cancellationToken)
                    .ConfigureAwait(false);
                candidacy.Reports.Fails(null);

                // If the file of fencing tokens is usable now, its next problem is reported again.
                Volatile.Write(ref _isMemoryReported, _isMemoryReported && _member.MemoryProblem is not null);
                _member.ReportMemoryTo(ReportMemory);
            }

            Candidacy next = candidacy with { TokenAbove = Math.Max(candidacy.TokenAbove, _lastToken) };
            if (await _member.LeadAsync(next, cancellationToken).ConfigureAwait(false) is { } term)
            {
                _lastToken = term.Token;
                return term;
            }
        }
    }

    // Reports a problem with the file of fencing tokens. It does so only once, because the election works without the
    // file.
    private void ReportMemory(IOException problem)
    {
        if (!Interlocked.Exchange(ref _isMemoryReported, true))
        {
            UserCode.Report(options.UnobservedError, problem);
        }
    }
}
