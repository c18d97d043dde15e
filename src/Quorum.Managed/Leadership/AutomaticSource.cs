namespace Quorum.Managed;

// LeaderSource.Automatic: the processes elect a leader, but not while they find Pacemaker. It never follows Pacemaker,
// because a process that starts while Pacemaker is stopped would elect a second leader. Nor does it elect beside
// Pacemaker, because that would ignore the node that a leader resource has chosen.
//
// If the first look finds Pacemaker, each call fails. A candidate that only waited would look like a standby, and would
// lead when Pacemaker is stopped for an upgrade. If a later look finds it, the candidate waits until it has gone,
// because Pacemaker may have been started by mistake.
internal sealed class AutomaticSource(string name, ILeaderSource election, PacemakerPresence pacemaker) : ILeaderSource
{
    private bool _hasStarted;

    public async Task<ILeaderTerm> LeadAsync(Candidacy candidacy, CancellationToken cancellationToken)
    {
        await pacemaker.LookAsync(candidacy.Reports.Fails, cancellationToken).ConfigureAwait(false);
        if (!_hasStarted && pacemaker.Appeared.IsCancellationRequested)
        {
            throw new MissingSourceException(name);
        }

        _hasStarted = true;
        while (true)
        {
            using CancellationTokenSource stop =
                CancellationTokenSource.CreateLinkedTokenSource(pacemaker.Appeared, cancellationToken);
            try
            {
                // If Pacemaker has appeared already, this call only leaves the candidates' group.
                return await election.LeadAsync(candidacy, stop.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                candidacy.Reports.Waits(null);
            }

            await pacemaker.WaitUntilGoneAsync(candidacy.Reports.Fails, cancellationToken).ConfigureAwait(false);
        }
    }
}

// A mistake in the settings, which a host reports without an abort.
internal sealed class MissingSourceException(string election) : InvalidOperationException(
    $"This process cannot lead '{election}', because it has found Pacemaker at its start, and Source is not set. "
    + $"{ElectionReasons.ChooseSource}.");
