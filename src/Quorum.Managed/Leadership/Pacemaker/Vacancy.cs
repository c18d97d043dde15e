namespace Quorum.Managed;

// Finds out why no process leads while a candidate waits for Pacemaker's choice. It only explains, and decides nothing.
internal sealed class Vacancy(string name, GroupLookup groups, IElectionReports reports)
{
    private const string NotChosen = "Pacemaker has not chosen this node";

    private bool _hasPacemakerRun;
    private bool _wasVacant;

    // Why no process leads; null if one does, or may be about to.
    private string? _reason;

    private string NoPacemaker =>
        $"Pacemaker has to choose the leader of '{name}', and does not run on any node that this one reaches. Start "
        + "Pacemaker, or reconnect this node";

    private string NoProcess =>
        $"Pacemaker runs and has to choose the leader of '{name}', but no process leads on the nodes that this one "
        + "reaches. See in 'crm_mon -1r' whether a resource ocf:quorum:leader of this name exists and is started, and "
        + "run this program on its node";

    public async Task LookAndReportAsync(CancellationToken cancellationToken)
    {
        bool runs = await PacemakerPresence.RunsAsync(groups, cancellationToken).ConfigureAwait(false);
        bool isVacant = runs && await groups
            .GetMembersAsync(ElectionGroups.NamedByPacemaker(name), cancellationToken).ConfigureAwait(false) is [];

        // Nobody leads for a moment in each handover, so the group must be empty in two checks in a row.
        _reason = !runs ? NoPacemaker : isVacant && _wasVacant ? NoProcess : null;
        _wasVacant = isVacant;
        _hasPacemakerRun |= runs;
        Report();
    }

    // Reports the result of the last check. If Pacemaker has been missing from the start, that is a failure. If it has
    // run and then stopped, that is only a wait.
    public void Report()
    {
        reports.Waits(_hasPacemakerRun ? _reason ?? NotChosen : null, isOrdinary: _reason is null);
        reports.Fails(_hasPacemakerRun ? null : new InvalidOperationException(_reason + "."));
    }
}
