namespace Quorum.Managed.Simulation.Tests;

// The promises that the library does not wear out the daemon, and is a good guest in its process: few requests and
// connections, growing pauses between attempts to connect, and nothing that outlives the disposal.
internal sealed partial class Checker
{
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(5);

    // ReconnectDelay and ReconnectMaxDelay. Each pause is shortened at random by up to a half.
    private static readonly TimeSpan FirstPause = Setup.DefaultMonitor.ReconnectDelay;
    private static readonly TimeSpan LastPause = Setup.DefaultMonitor.ReconnectMaxDelay;

    // corosync can log each attempt that it refuses.
    public void ConnectFailed(Client client, Service service)
    {
        UserProcess process = client.Process;
        (int count, Moment since) = client.Failures.GetValueOrDefault(service, (0, Now));
        client.Failures[service] = (++count, since);
        if (service == Service.Quorum)
        {
            (client.TriedAt, client.IsConnecting) = (Now, false);
        }

        // An election has two loops with pauses of a second, and a new monitor each time that it joins.
        double most = client.IsElection ? 16 + (8 * (Now - since).TotalSeconds)
            : (service == Service.Cmap ? 2 : 1) * (8 + ((Now - since) / (LastPause / 2)));
        Require(
            count <= most || client == process.QuestionClient || (client.IsElection && HasManyMonitors),
            $"{process} has tried {count} times in {Now - since} to connect to {service}");
    }

    // The process has lived on for a while after that. Work that has outlived its grace keeps its term.
    public void LivesOn(UserProcess process, Moment disposedAt)
    {
        if (QuietSince(process.MonitorClient) <= disposedAt && process.Node.Daemon!.Totem.Ring.WholeAt >= disposedAt
            && process.Jobs.TrueForAll(job => job.Last is not { } last || last.EndedAt <= disposedAt))
        {
            Require(process.Sessions.Count == 0, $"{process} keeps a connection after all was disposed");
            Require(
                process.Files.TrueForAll(static file => file.IsClosed),
                $"{process} keeps a file after all was disposed");
            Require(
                process.Expiry is { TimerCount: 0, IsRunning: false },
                $"{process} keeps the expiry thread after all was disposed");
        }
    }

    // Each attempt to lead under Pacemaker has a monitor of its own, and a second election comes and goes.
    private bool HasManyMonitors => world.Setup.PacemakerStart is not null || world.Setup.HasTwoElections;

    private void CheckCosts(UserProcess process)
    {
        Require(
            process.Sessions.Count <= process.MostConnections,
            $"{process} has too many connections: {string.Join(", ", process.Sessions)}");
        Require(process.Expiry.TimerCount <= 10, $"{process} collects timers of the expiry thread");
        CheckRequests(process.MonitorClient);
        CheckRequests(process.ElectionClient);
        CheckReconnect(process.MonitorClient);
    }

    private void CheckRequests(Client client)
    {
        UserProcess process = client.Process;
        (Moment since, int requestsBefore, int connectsBefore, bool wasCalm) = client.Counted;
        bool isCalm = client.Published is { Snapshot.IsQuorate: true } && IsCalm(client) && _changedAt < Now
            && Cluster.Network.IsWhole;
        if (isCalm == wasCalm && Now - since < Window)
        {
            return;
        }

        (int requests, int connects) = (client.Requests - requestsBefore, client.Connects - connectsBefore);
        client.Counted = (Now, client.Requests, client.Connects, isCalm);
        Require(requests < 2500 * world.Setup.Haste, $"{process} sends {requests} requests in 5 s");
        if (!isCalm || !wasCalm || _changedAt > since || process.Node.Daemon!.ServesSince + LongestPause > since
            || (client.IsElection && world.Setup.HasTwoElections))
        {
            return;
        }

        // A lease reads the node list every 10 s, and IncludeNames every 5 s.
        QuorumMonitorOptions options = client.Published!.Value.Options;
        bool isLeased = options.Assurance == QuorumAssurance.Leased;
        double most = (Window.TotalSeconds * (isLeased ? 11 * world.Setup.Haste : 6)) + (client.IsElection ? 15 : 0)
            + (((isLeased ? 1 : 0) + (options.IncludeNames ? 2 : 0)) * (20 + (6 * Cluster.Nodes.Length)));
        Require(
            requests < (world.HasHadBursts ? 2 * most : most),
            $"{process} sends {requests} requests in 5 s while all is well");
        Require(
            connects == 0 || world.HasHadBursts || world.Setup.PacemakerStart is not null,
            $"{process} connects again while all is well");
        int open = process.Sessions.Count(session => session.Client == client);
        Require(
            client.IsElection
                || open <= (isLeased ? 3 : 1) + (options.IncludeNames ? 1 : 0) + (options.IncludeVotes ? 1 : 0),
            $"the monitor of {process} keeps {open} connections while all is well");
    }

    // Each pause is twice as long as the one before. A connection that has had an answer begins them again.
    private static void CheckReconnect(Client client)
    {
        // The group of a lease may have to give up a join first, if its daemon still runs.
        if (client is { Tracker: { EndedAt: { } ended, HasConfirmed: true } last, Published.Options: { } options }
            && (options.Assurance != QuorumAssurance.Leased || last.Daemon != client.Process.Node.Daemon)
            && client.Process.WellSince < ended && client.Process.StoppingSince is null)
        {
            Moment tried = Moment.Later(client.TriedAt, ended);
            TimeSpan pause = ((tried - ended) * 2) + FirstPause;
            Require(
                client.IsConnecting || Now < tried + (pause < LastPause ? pause : LastPause) + (Slack * 2),
                $"{client.Process} has lost its connection {Now - ended} ago, and waits too long to connect again");
        }
    }
}
