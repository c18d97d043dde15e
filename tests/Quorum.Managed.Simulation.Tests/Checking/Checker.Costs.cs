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
            if (client == process.MonitorClient)
            {
                process.Happened.Add(Metrics.FailedConnects);
            }
        }

        // An election has two loops with pauses of a second, and a new monitor each time that it joins.
        double most = client.IsElection ? 16 + ((HasManyMonitors ? 8 : 2.5) * (Now - since).TotalSeconds)
            : (service == Service.Cmap ? 2 : 1) * (8 + ((Now - since) / (LastPause / 2)));
        Require(
            count <= most || client == process.QuestionClient || client == process.SecondClient
                || (client.IsElection && HasManyMonitors),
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
                process.Expiry is { Timers.Count: 0, IsWaiting: false },
                $"{process} keeps the expiry thread after all was disposed");
            Require(
                process.RenewalTimers.Count == 0, $"{process} keeps the renewal thread after all was disposed");
            Require(
                Runtime.AreEmpty(process.ConnectQueue, process.LeaseGroups),
                $"{process} keeps a queue or a group after all was disposed");
            Require(!Runtime.Lists(process.Election), $"the metrics of {process} keep an election that was disposed");
            CheckCounters(process);
        }
    }

    // Each attempt to lead under Pacemaker has a monitor of its own, and a second election comes and goes.
    private bool HasManyMonitors => world.Setup.PacemakerStart is not null || world.Setup.HasTwoElections;

    private void CheckCosts(UserProcess process)
    {
        Require(
            process.Sessions.Count <= process.MostConnections,
            $"{process} has too many connections: {string.Join(", ", process.Sessions)}");
        Require(
            !process.Sessions.Exists(static one => (one.Purpose is not null || one.IsPresence)
                && one.EndedAt is { } ended
                && Now > Moment.Later(one.Client.Process.WellSince, ended) + (LongestPause * 2)),
            $"{process} keeps a connection that has ended");
        Require(process.Expiry.Timers.Count <= 10, $"{process} collects timers of the expiry thread");
        CheckRequests(process.MonitorClient);
        CheckRequests(process.ElectionClient);
        CheckReconnect(process.MonitorClient);
        CheckBroken(process);
        CheckCandidacy(process);
    }

    private void CheckRequests(Client client)
    {
        UserProcess process = client.Process;
        (Moment since, int[] requestsBefore, int connectsBefore, int listsBefore, bool wasCalm) = client.Counted;
        bool isCalm = client.Published is { Snapshot.IsQuorate: true } && IsCalm(client) && _changedAt < Now
            && Cluster.Network.IsWhole;
        if (isCalm == wasCalm && Now - since < Window)
        {
            return;
        }

        int[] counts = [.. client.Requests.Zip(requestsBefore, static (now, before) => now - before)];
        (int requests, int connects) = (counts.Sum(), client.Connects - connectsBefore);
        client.Counted = (Now, [.. client.Requests], client.Connects, client.NewNodeLists, isCalm);
        Require(requests < 2500 * world.Setup.Haste, $"{process} sends {requests} requests in 5 s");
        Require(connects < 200, $"{process} connects {connects} times in 5 s");
        if (!isCalm || !wasCalm || _changedAt > since
            || Moment.Later(process.Node.Daemon!.ServesSince, process.WellSince) + LongestPause > since
            || (client.IsElection && world.Setup.HasTwoElections))
        {
            return;
        }

        QuorumMonitorOptions options = client.Published!.Value.Options;
        bool isLeased = options.Assurance == QuorumAssurance.Leased;
        int newLists = client.NewNodeLists - listsBefore;
        foreach (Service service in Enum.GetValues<Service>())
        {
            Require(
                counts[(int)service] <= MostRequests(client, options, service, newLists) * (world.HasHadBursts ? 2 : 1),
                $"{process} sends {counts[(int)service]} requests to {service} in 5 s while all is well");
        }

        Require(
            connects <= RepairReadings(client) || world.HasHadBursts || world.Setup.PacemakerStart is not null,
            $"{process} connects again while all is well");
        int open = process.Sessions.Count(session => session.Client == client);
        Require(
            client.IsElection
                || open <= (isLeased ? 3 : 1) + (options.IncludeNames ? 1 : 0) + (options.IncludeVotes ? 1 : 0)
                    + Math.Sign(RepairReadings(client)),
            $"the monitor of {process} keeps {open} connections while all is well");
    }

    // In 5 s. A monitor that is quorate only by lowered expected votes reads the node list every 10 s, or each
    // second if its node has refused a reload.
    private int RepairReadings(Client client) => client.Published is not { Snapshot.IsExclusive: false }
        || Cluster.Configuration.Option is VoteOption.TwoNode or VoteOption.Device ? 0
        : client.Process.Node.Daemon!.HasRefused ? 6
        : 1;

    // In 5 s. A lease sends pairs of messages, reads three timeouts for each, and asks corosync after each and twice in
    // between. It also reads the timeouts up to three times a second, and the node list every 10 s. IncludeNames reads
    // that list every 5 s. A new list is read a second time.
    private double MostRequests(Client client, QuorumMonitorOptions options, Service service, int newLists)
    {
        double pairs =
            options.Assurance == QuorumAssurance.Leased ? 1 + (Window / world.Setup.ShortestPairInterval) : 0;
        double timeouts = Math.Sign(pairs) * 15;
        double asked = Math.Max(2 * pairs, timeouts);
        double nodeLists = Math.Sign(pairs) + (options.IncludeNames ? 2 : 0) + (HasManyMonitors ? 1 : 0)
            + RepairReadings(client) + newLists;
        int nodes = client.Process.Node.Configuration.Nodes;

        // If corosync expects more votes than the list has, the list is read again, with a longer search for its end.
        bool seemsShort = client.Process.Node.Daemon!.Votes.Barrier > client.Process.Node.Configuration.AllVotes;
        int perList = seemsShort ? 58 + (6 * nodes) : 17 + (3 * nodes);

        // After a refused reload, the list is compared with the votes and the nodes that corosync runs with.
        perList += client.Process.Node.Daemon.HasRefused ? 12 + nodes : 0;
        return service switch
        {
            Service.Quorum => 1.3 * (pairs + Math.Max(asked, 1 + (Window / options.EffectiveProbeInterval))),
            Service.VoteQuorum => 2,
            Service.Cmap => (3 * (pairs + timeouts)) + (nodeLists * perList),
            _ => (2 * pairs) + (client.IsElection ? 30 : 2),
        };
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
