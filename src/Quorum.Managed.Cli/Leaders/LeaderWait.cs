namespace Quorum.Managed.Cli;

// wait --leader: returns when a process on this node leads, or Pacemaker chooses this node. It is not a candidate. The
// node must be quorate, too: one that is cut off hears of no other leader.
internal static class LeaderWait
{
    public static async Task<int> RunAsync(
        CommandHost host,
        LeaderElection election,
        QuorumMonitor monitor,
        TimeSpan? timeout,
        bool json,
        bool isQuiet,
        CancellationToken cancellationToken)
    {
        TaskCompletionSource leads = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using (election)
        {
            election.Changed += (_, _) => CompleteIfLeading();
            monitor.Changed += (_, _) => CompleteIfLeading();
            election.Start();
            monitor.Start();
            WaitingNotice notice = new("leadership of " + election.Name, isQuiet ? static _ => { } : host.WriteError);
            using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            limit.CancelAfter(timeout ?? Timeout.InfiniteTimeSpan);
            while (!leads.Task.IsCompleted && !limit.IsCancellationRequested)
            {
                await leads.Task.WaitAsync(TimeSpan.FromMilliseconds(WaitingNotice.Interval / 4), limit.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                notice.ReportIfDue(() => election.Error is null && WaitingReason.Of(monitor.Current) is { } noQuorum
                    ? noQuorum
                    : WaitingReason.Of(election.Error, election.Leader, State()));
            }

            cancellationToken.ThrowIfCancellationRequested();

            // The event of a change can still be on its way, and the message would then say that this node leads.
            CompleteIfLeading();
            bool isLeader = leads.Task.IsCompleted;
            bool isKnown = election.Error is null && monitor.Current.State != QuorumState.Unknown;
            if (!isLeader && !(isQuiet && isKnown))
            {
                host.WriteError($"not the leader of {election.Name} after {Durations.Format(timeout!.Value)}: "
                    + State());
            }

            if ((isLeader || json) && !isQuiet)
            {
                string line = json
                    ? LeaderText.JsonOf(election.Name, election.Leader)
                    : LeaderText.Of(election.Name, election.Leader);
                _ = host.TryWrite(writer => writer.WriteLine(line), CommandHost.NoLimit);
            }

            return isLeader ? ExitCodes.Done
                : isKnown ? ExitCodes.NotQuorate
                : ExitCodes.Unknown;
        }

        void CompleteIfLeading()
        {
            if (monitor.Current.IsQuorate && election.Leader is { IsThisNode: true })
            {
                _ = leads.TrySetResult();
            }
        }

        string State() => election.Error is null && !monitor.Current.IsQuorate
            ? monitor.Current.ToString()
            : StateOf(election);
    }

    // Why this node does not lead. Where Pacemaker chooses another node, this one hears of it from a program there.
    public static string StateOf(LeaderElection election) =>
        election.Error is { } error ? error.Message
        : election.Leader is { } leader ? LeaderText.NameOf(leader) + " leads"
        : "nobody leads, as far as this node knows";
}
