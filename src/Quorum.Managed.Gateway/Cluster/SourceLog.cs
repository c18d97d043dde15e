using System.Diagnostics;

namespace Quorum.Managed.Gateway;

// Logs why something is missing from the metrics and the status while corosync itself answers: Pacemaker, one of
// corosync's other services, or an election. Each problem is logged once, and so is its end. Not thread-safe.
internal sealed class SourceLog(
    Leaders leaders, ClusterPoller poller, PacemakerPoller pacemaker, ILogger<SourceLog> logger)
{
    // After a restart of corosync, each connection needs a moment to come back.
    private static readonly TimeSpan ReconnectGrace = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, Stopwatch> _failing = new(StringComparer.Ordinal);
    private readonly HashSet<string> _logged = new(StringComparer.Ordinal);
    private string? _pacemaker;

    public void Write(QuorumSnapshot snapshot)
    {
        string? problem = pacemaker.ProblemOf(poller.Latest.View);
        if (!string.Equals(problem, _pacemaker, StringComparison.Ordinal))
        {
            _pacemaker = problem;
            Write("Pacemaker", problem);
        }

        // Otherwise the line about the state already says why.
        if (!snapshot.IsQuorate)
        {
            _failing.Clear();
            return;
        }

        foreach (ClusterPart part in poller.Latest.View.Parts)
        {
            Follow($"corosync's {Names.Of(part.Kind)}", part.Error);
        }

        foreach (ILeaderElection election in leaders.Elections)
        {
            Follow($"the election {election.Name}", election.Error);
        }
    }

    // The text of an error can differ from attempt to attempt, so only one is logged: the first that is seen after the
    // source has failed for longer than ReconnectGrace.
    private void Follow(string source, Exception? error)
    {
        if (error is null)
        {
            _failing.Remove(source);
            if (_logged.Remove(source))
            {
                Write(source, null);
            }
        }
        else if (!_failing.TryAdd(source, Stopwatch.StartNew())
            && _failing[source].Elapsed > ReconnectGrace
            && _logged.Add(source))
        {
            Write(source, error.Message);
        }
    }

    private void Write(string source, string? problem)
    {
        if (problem is null)
        {
            logger.SourceRead(source);
        }
        else
        {
            logger.SourceNotRead(source, problem);
        }
    }
}
