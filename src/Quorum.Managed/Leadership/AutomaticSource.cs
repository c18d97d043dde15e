namespace Quorum.Managed;

// LeaderSource.Automatic without a LeaseDuration: the processes elect a leader, but not while they find Pacemaker. It
// never follows Pacemaker, because a process that starts while Pacemaker is stopped would elect a second leader. Nor
// does it elect beside Pacemaker, because that would ignore the node that a leader resource has chosen.
internal sealed class AutomaticSource(ILeaderSource election, PacemakerPresence pacemaker) : ILeaderSource
{
    public async Task<ILeaderTerm> LeadAsync(Candidacy candidacy, CancellationToken cancellationToken)
    {
        await pacemaker.LookAsync(candidacy.Reports.Fails, cancellationToken).ConfigureAwait(false);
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
