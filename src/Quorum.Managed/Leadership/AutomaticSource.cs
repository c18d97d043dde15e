namespace Quorum.Managed;

// LeaderSource.Automatic: Pacemaker chooses the leader if it runs, and otherwise the processes elect one. Once this
// process has seen Pacemaker it never elects again, because a restart of Pacemaker could otherwise cause a second
// leader.
internal sealed class AutomaticSource(
    string name, ILeaderSource pacemaker, ILeaderSource election, IPacemakerPresence presence, TimeProvider time)
    : ILeaderSource
{
    private bool _isPacemakers;
    private bool _hasWarned;

    public async Task<ILeaderTerm> LeadAsync(Candidacy candidacy, CancellationToken cancellationToken)
    {
        _isPacemakers = _isPacemakers
            || await presence.DecidesAsync(candidacy.Reports.Fails, cancellationToken).ConfigureAwait(false);
        if (!_isPacemakers)
        {
            using CancellationTokenSource stop =
                CancellationTokenSource.CreateLinkedTokenSource(presence.Appeared, cancellationToken);
            try
            {
                return await election.LeadAsync(candidacy, stop.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                // Pacemaker has appeared. Writes of an elected leader that has just been killed may be under way.
                await Task.Delay(ElectionRule.MaxRemaining, time, cancellationToken).ConfigureAwait(false);
                _isPacemakers = true;
            }
        }

        if (!_hasWarned)
        {
            _hasWarned = true;
            candidacy.Reports.Warns(
                $"Pacemaker was found, so it chooses the leader of '{name}'. If you want that, it is safer to set "
                + "Source to Pacemaker (quorum exec: --leader-source pacemaker). Otherwise a process that starts while "
                + "Pacemaker is stopped can elect a second leader.");
        }

        return await pacemaker.LeadAsync(candidacy, cancellationToken).ConfigureAwait(false);
    }
}
